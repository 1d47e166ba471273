"""Checks as steps of a run. `reachability` judges them; this package gives it the clusters."""
