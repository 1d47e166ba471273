"""Sample network.yaml files for Besu and Fabric, and functions that import them and list the obstacles."""

from __future__ import annotations

from typing import Any

import pytest
import yaml

from bevel_tui.interop.network_yaml.read import read_network_yaml
from bevel_tui.network.model import Network
from bevel_tui.platforms.common.interop.network_yaml import Options
from bevel_tui.records.errors import BevelError


def besu(**more: Any) -> dict[str, Any]:
    validators = [{"name": f"validator-{i}"} for i in range(1, 5)]
    return {
        "type": "besu",
        "env": {"type": "dev", "proxy": "none"},
        "config": {"consensus": "qbft"},
        "organizations": [{"name": "mill", "k8s": {"context": "north"}, "services": {"validators": validators}}],
        **more,
    }


def fabric(peer: dict[str, Any] | None = None, **more: Any) -> dict[str, Any]:
    services = {"orderers": [{"name": "orderer1"}], "peers": [{"name": "peer0", **(peer or {})}]}
    return {
        "type": "fabric",
        "version": "2.5.4",
        "env": {"type": "dev", "proxy": "none"},
        "channels": [{"channel_name": "trade", "participants": [{"name": "mill", "type": "creator"}]}],
        "organizations": [{"name": "mill", "k8s": {"context": "north"}, "services": services}],
        **more,
    }


def import_document(document: dict[str, Any], **options: Any) -> tuple[Network, dict[str, list[str]]]:
    found = read_network_yaml(yaml.safe_dump({"network": document}, sort_keys=False), options=Options(**options))
    notes: dict[str, list[str]] = {}
    for note in found.notes:
        notes.setdefault(note.kind, []).append(str(note))
    return found.network, notes


def list_obstacles(document: dict[str, Any], **options: Any) -> tuple[str, ...]:
    with pytest.raises(BevelError) as refused:
        import_document(document, **options)
    return refused.value.details
