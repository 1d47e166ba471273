"""Backups of an organization's data that no other node can provide, in one encrypted file."""
