"""What a platform gets to read its ledger and to call contracts."""
