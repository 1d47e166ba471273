"""Corda simulation for the sandbox."""
