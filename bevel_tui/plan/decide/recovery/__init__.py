"""Bring back nodes that have lost their data, without starting a second ledger. `start_rules` has the verdicts."""
