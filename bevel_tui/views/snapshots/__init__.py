"""Look up and summarize the networks, clusters and objects in a snapshot."""
