"""Runs the script of a ledger reader pod in a local shell, and provides a real Ethereum block as test data."""

from __future__ import annotations

import asyncio
import json
from pathlib import Path

BLOCK = json.loads((Path(__file__).parent / "goerli_block.json").read_text())


class Shell:
    """Runs the pod's script on this machine."""

    clusters = ("east",)

    async def list_objects(self, cluster, kind, namespace, labels):
        return []

    async def lines(self, command):
        process = await asyncio.create_subprocess_exec(
            "sh", "-c", command.script, env={**command.environment, "PATH": "/usr/bin:/bin"}, stdout=asyncio.subprocess.PIPE
        )  # fmt: skip
        async for line in process.stdout:
            yield line.decode().rstrip("\n")
        assert await process.wait() == 0
