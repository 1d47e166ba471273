"""The check steps of a run. The `reachability` package implements the checks, and this one connects it to the clusters."""
