"""A minimal Go chaincode, and a preset that builds it from a source folder."""

from __future__ import annotations

from pathlib import Path

PRESET = """
apiVersion: bevel-tui/v1
kind: Network
name: shop
platform:
  type: fabric
  chaincodes: [{name: assets, source: code, registry: registry.example.test/team}]
gateway: {type: none}
clusters: [{name: east, context: east}]
organizations: [{name: one, cluster: east, fabric: {orderers: 1}}]
"""
GO = {"go.mod": "module assets\n", "main.go": "package main\n"}


def write_preset(folder: Path, files: dict[str, str], preset: str = PRESET) -> str:
    for name, text in files.items():
        (folder / "code" / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / "code" / name).write_text(text)
    (folder / "net.yaml").write_text(preset)
    return str(folder / "net.yaml")
