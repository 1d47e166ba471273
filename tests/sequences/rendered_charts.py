"""Run `helm template` once for each chart and values, for all tests of this process and its copies.

It contacts no cluster, so its output only depends on its files and arguments. Commands render the same few releases
again and again, and starting Helm costs more than the rest of a preview.
"""

from __future__ import annotations

import atexit
import contextlib
import hashlib
import shutil
import tempfile
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any
from unittest import mock

from bevel_tui.clusters.helm import cli_driver
from bevel_tui.clusters.helm.child_process import run_child

#: a folder, because copies of the process share no memory
_CACHE = Path(tempfile.mkdtemp(prefix="bevel-tui-rendered-"))
atexit.register(shutil.rmtree, _CACHE, ignore_errors=True)


def cache_rendered_charts() -> contextlib.AbstractContextManager[object]:
    """Reuse the output of successful `helm template` commands during the block."""
    return mock.patch.object(cli_driver, "run_child", _run_helm)


async def _run_helm(command: Sequence[str], environ: Mapping[str, str], **options: Any) -> tuple[int, str, str]:
    if command[1] != "template":
        return await run_child(command, environ, **options)
    cached = _CACHE / _hash_inputs(command)
    if cached.exists():
        return 0, cached.read_bytes().decode(), ""
    code, output, errors = await run_child(command, environ, **options)
    if code == 0:
        cached.write_bytes(output.encode())
    return code, output, errors


def _hash_inputs(command: Sequence[str]) -> str:
    """The chart and the values are in new temporary folders each time, so their contents replace their paths."""
    program, *arguments = command
    inputs = [_read_files(Path(word)) if Path(word).is_absolute() else word for word in arguments]
    return hashlib.sha256(repr((program, inputs)).encode()).hexdigest()


def _read_files(root: Path) -> dict[str, bytes]:
    paths = sorted(root.rglob("*")) if root.is_dir() else [root]
    return {str(path.relative_to(root)): path.read_bytes() for path in paths if path.is_file()}
