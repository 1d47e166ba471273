"""What runs in the clusters, as one immutable value, and the stored formats that are read from it. Pure."""
