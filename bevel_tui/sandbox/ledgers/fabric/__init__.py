"""Fabric simulation for the sandbox."""
