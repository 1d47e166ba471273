"""Adopt networks that were deployed without bevel-tui: read the clusters, and write a preset. The clusters are not
changed."""
