"""Query, stop and restart the ledger nodes in a cluster."""
