"""Decide from the observed cluster state what a backup saves, and what a restore creates or refuses. Does no I/O."""
