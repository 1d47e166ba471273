"""Simplified manifests of the charts that Besu and GoQuorum have in common."""
