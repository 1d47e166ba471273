"""The protocols that the ledgers' `interop` folders implement, and their helpers for network.yaml and adoption.

The rules for planning an adopted release are in the core (`ExistingReleases`), because every deployment applies them.
"""
