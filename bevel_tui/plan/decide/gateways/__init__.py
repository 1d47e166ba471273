"""Fit the gateways to what the clusters have: addresses, listeners, node ports and other users."""
