"""Simulated gateways, which listen on loopback and route traffic based only on the objects in the cluster's API."""
