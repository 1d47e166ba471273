"""The reachability of each hostname, as rows, a table and a matrix."""
