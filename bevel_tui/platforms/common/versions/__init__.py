"""What is known about the versions of the ledgers: which are current, which start, and which convert data."""
