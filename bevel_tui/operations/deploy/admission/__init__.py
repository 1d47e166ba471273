"""Checks that run before the first change, to catch pods, quotas and volumes that would make a run fail halfway."""
