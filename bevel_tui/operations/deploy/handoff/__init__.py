"""Bundles of public material for operators who have no access to each other's clusters (see docs/partners.md)."""
