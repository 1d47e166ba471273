"""What runs, read from the clusters: the rules judge these facts, and not what an earlier run was asked to do."""
