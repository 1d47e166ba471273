"""What the ledgers' `explorer` folders share."""
