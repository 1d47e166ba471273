"""Determine whether a ledger accepts transactions, from whom, and which link on their path is broken. Does no I/O."""
