"""Reads the blocks and transactions of a running ledger, and deploys and calls the user's contracts."""
