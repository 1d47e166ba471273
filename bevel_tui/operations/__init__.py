"""Deploy and watch networks. `deploy` also checks and removes them, and `watch` takes the snapshots for the diagnosis.

`certificates` and `volumes` contain what a deployment shares with the parts `renewal` and `backup`. Operations emit
events or return values; they never print. `adopt`, `backup` and `ledger` only keep released import paths working.
"""
