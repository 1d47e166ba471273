"""Edits of the shipped presets that replace their nodes' pods."""

from __future__ import annotations

from pathlib import Path

from bevel_tui.network.load import parse
from bevel_tui.network.model import Network

#: Fabric has one version without a system channel, so its nodes are replaced for another reason
NEW_TOLERATIONS = ("platform:\n", "placement:\n  tolerations: [{key: ledger, operator: Exists}]\nplatform:\n")


def parse_variants(preset: str, beginnings: tuple[str, str]) -> list[Network]:
    text = Path(f"presets/{preset}.yaml").read_text()
    return [parse(text.replace("platform:\n", beginning, 1), source=preset) for beginning in beginnings]
