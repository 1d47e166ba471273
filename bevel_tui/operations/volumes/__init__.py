"""Read and write the volumes of stopped nodes, for backups, restores and deployments."""
