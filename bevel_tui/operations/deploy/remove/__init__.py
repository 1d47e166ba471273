"""Removing a network and rolling back a run, which share the same steps and order."""
