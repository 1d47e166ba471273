"""Removal of a network, and rollback of a run. Both use the same order and the same steps."""
