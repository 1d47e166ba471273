"""Lay out findings and other problems in the same way for every screen and command."""
