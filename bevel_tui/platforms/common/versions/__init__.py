"""Facts about ledger versions: which are current, which can start, and which convert their data."""
