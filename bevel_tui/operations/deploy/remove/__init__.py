"""Remove a network or roll back a run. Both use the same removal steps, in the same order."""
