"""The `clusters` section of a preset that uses one simulated cluster."""

from __future__ import annotations

CLUSTERS = [{"name": "east", "context": "east", "domain": "east.example.test"}]
