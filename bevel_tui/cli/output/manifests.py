"""Format a node's manifests for reading, preserving the line breaks in scripts and configuration files."""

from __future__ import annotations

import json
import sys
from collections.abc import Sequence
from typing import TYPE_CHECKING

import yaml

from bevel_tui.api.manifests import find_release, render_manifests
from bevel_tui.cli.output.text_stream import print_text
from bevel_tui.text.yaml_documents import PlainDumper

if TYPE_CHECKING:
    from bevel_tui.clusters.options import RunOptions
    from bevel_tui.network.model import Network
    from bevel_tui.records.objects import Object


class _ManifestDumper(PlainDumper):
    def choose_scalar_style(self) -> str:
        """Use block style for multi-line text, which PyYAML would put on one line if it has tabs or trailing spaces."""
        text = str(getattr(self.event, "value", ""))
        if "\n" in text.strip() and text.replace("\n", "").replace("\t", "").isprintable():
            return "|"
        return str(super().choose_scalar_style())


def format_manifests(manifests: Sequence[Object]) -> str:
    """Format the manifests as YAML documents, each starting with ``---``."""
    return str(
        yaml.dump_all(
            manifests, Dumper=_ManifestDumper, sort_keys=False, allow_unicode=True, explicit_start=True, width=1 << 16
        )
    )


async def print_manifests(network: Network, name: str, options: RunOptions, *, as_json: bool) -> None:
    """Print the objects of a node or release as YAML, or as a Kubernetes List. Notes go to stderr. Raises BevelError."""
    manifests = await render_manifests(network, find_release(network, name), options, progress=_write_note)
    if as_json:
        sys.stdout.write(json.dumps({"apiVersion": "v1", "kind": "List", "items": manifests}, indent=2) + "\n")
    else:
        sys.stdout.write(format_manifests(manifests))
    _write_note("note: secrets are masked, and values from clusters are `unknown` or empty. Do not apply this output.")
    if network.defaults is None:
        _write_note(
            "note: these manifests are for a new network. For a running one, set its `platform.version` and "
            "`defaults` (docs/upgrade.md)."
        )


def _write_note(text: str) -> None:
    print_text(text, err=True)
