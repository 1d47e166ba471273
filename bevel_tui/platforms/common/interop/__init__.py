"""What the ledgers' `interop` folders share."""
