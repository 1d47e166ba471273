"""Keep snapshots of clusters up to date, using one list-and-watch per kind and cluster.

Only repairs change a cluster.
"""
