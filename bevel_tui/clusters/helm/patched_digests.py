"""Remember the digests of patched charts on disk, so that a deployment that installs nothing patches nothing.

Patches are code, and they may use any other file of the package. An entry is therefore only valid for the very
installation of bevel-tui that wrote it. Its seal covers that installation and the entry itself, so an entry that is
outdated or corrupt is treated like a missing one.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Iterator, Sequence
from functools import cache
from pathlib import Path

import yaml

from bevel_tui import __version__
from bevel_tui.charts.chart_files import digest
from bevel_tui.clusters.helm.download import Cache, sha256
from bevel_tui.clusters.helm.private_copy import build_patched_tree
from bevel_tui.clusters.helm.source_chart import SourceChart


def find_patched_digest(chart: SourceChart, patches: Sequence[str]) -> str:
    """Return the digest of a patched chart. Blocks, and raises the errors of `build_patched_tree`."""
    name = f"patched-{sha256(repr((chart.digest, *patches)).encode())}"
    entry = Cache().read(name) or b""
    patched = entry.decode(errors="replace").partition(" ")[0]
    if entry != _seal_entry(name, patched):
        patched = digest(build_patched_tree(chart, patches))
        Cache().write(name, _seal_entry(name, patched))
    return patched


def _seal_entry(name: str, patched: str) -> bytes:
    seal = sha256(f"{_identify_installation()} {name} {patched}".encode())
    return f"{patched} {seal}".encode()


@cache
def _identify_installation() -> str:
    """Return a value that changes with every file of the package, and with what else the patches run on.

    The version is the one that this process has loaded, which differs from the files' after an upgrade during a run.
    """
    files = sorted(_describe_files(str(Path(__file__).parents[2])))
    return sha256(repr((__version__, sys.version, yaml.__version__, files)).encode())


def _describe_files(folder: str) -> Iterator[tuple[str, int, int, int]]:
    with os.scandir(folder) as entries:
        for entry in entries:
            if entry.is_file():
                status = entry.stat()
                yield entry.path, status.st_size, status.st_mtime_ns, status.st_ctime_ns
            elif entry.is_dir() and entry.name != "__pycache__":
                yield from _describe_files(entry.path)
