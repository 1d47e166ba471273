"""Pre-deployment checks of contexts, clusters, permissions and the local machine."""
