"""Decide which clusters belong to a network, and guard a move to another cluster and the cleanup after it."""
