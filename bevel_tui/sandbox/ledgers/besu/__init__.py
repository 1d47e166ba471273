"""Besu simulation for the sandbox."""
