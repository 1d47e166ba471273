"""Read Fabric blocks. This is done in a pod, because the administrator's key must not leave its cluster."""
