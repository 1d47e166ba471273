"""Reasons for ignoring network.yaml keys, for the cases where several keys share the same reason."""

from __future__ import annotations

PORTS = "Bevel's charts set the ports inside the cluster"
CHART = "Bevel's charts have no such setting, or bevel-tui keeps the default"
DERIVED = "bevel-tui derives this value from the organizations"
HANDED_OVER = "bevel-tui copies files between clusters automatically"
