"""Bundles of public material, exchanged between operators without access to each other's clusters (docs/handoff.md)."""
