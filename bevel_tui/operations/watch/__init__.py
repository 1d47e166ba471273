"""Snapshots of clusters, kept current by one list-and-watch per kind and cluster. Only `repair_actions` changes a cluster."""
