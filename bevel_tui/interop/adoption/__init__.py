"""Adopt networks that were deployed without bevel-tui by reading the clusters and writing a preset.

The clusters are not changed.
"""
