"""Helpers for reading user-written text, such as files and YAML, and for reporting mistakes in it."""
