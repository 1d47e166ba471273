"""Renew certificates while keeping their keys, restarting one node at a time."""
