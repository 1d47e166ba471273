"""Calls of chaincodes through the Gateway service of a peer, and the client program that does the same."""
