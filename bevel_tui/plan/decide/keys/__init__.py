"""Detect lost keys and certificates, and find the ways forward that keep the ledger."""
