"""Reduced manifests of the charts that Besu and GoQuorum share."""
