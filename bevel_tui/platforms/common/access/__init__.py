"""The interfaces that a platform uses to read its ledger and call contracts."""
