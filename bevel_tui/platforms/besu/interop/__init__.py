"""Adopt Besu networks."""
