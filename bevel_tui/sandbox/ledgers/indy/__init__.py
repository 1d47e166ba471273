"""Indy simulation for the sandbox."""
