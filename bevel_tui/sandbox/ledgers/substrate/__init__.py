"""Substrate simulation for the sandbox."""
