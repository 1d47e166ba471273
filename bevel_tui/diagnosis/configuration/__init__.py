"""Evaluate what the ledgers report about their own configuration: recent changes, and differences from the preset."""
