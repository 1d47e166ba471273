"""Corda Enterprise simulation for the sandbox."""
