"""Survey before a deployment: contexts, clusters, permissions, and the local machine."""
