"""Read the blocks and transactions of a running ledger, and deploy and call the user's contracts."""
