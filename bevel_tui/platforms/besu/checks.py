"""Health checks for Besu networks, where they differ from those that it shares with GoQuorum."""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.platforms.ethereum import checks

CHECKS = replace(checks.CHECKS, peer_protocol="rlpx-open")
