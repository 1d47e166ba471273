"""Determine whether a ledger accepts transactions, and from which organizations. Does no I/O.

If transactions fail, this package also finds the broken link on the path from the client to the ledger.
"""
