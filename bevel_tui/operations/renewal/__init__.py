"""Renewal of certificates. Keys stay the same, and nodes are replaced one at a time."""
