"""Validate a Fabric preset, and refuse or announce the changes to a running network."""
