"""Describe a proposal as the list of changes that users see. Nothing here performs I/O or affects a decision."""
