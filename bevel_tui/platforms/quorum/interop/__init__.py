"""Adopt GoQuorum networks."""
