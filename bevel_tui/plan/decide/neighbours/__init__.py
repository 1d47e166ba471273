"""Rules for networks that share a cluster. docs/reference/shared-clusters.md lists what they share."""
