"""Run the probe's script with this machine's shell."""

from __future__ import annotations

import asyncio
import shutil

import pytest

from bevel_tui.reachability.probe_pod.script import MARK, SCRIPT, HostProbe, ProbeLog, read

needs = [program for program in ("sh", "curl", "openssl", "getent") if shutil.which(program) is None]
runs = pytest.mark.skipif(bool(needs), reason=f"the script's programs are not here: {', '.join(needs)}")


async def run(*questions: HostProbe, timeout: str = "1", path: str = "/usr/bin:/bin") -> ProbeLog:
    process = await asyncio.create_subprocess_exec(
        "/bin/sh", "-c", SCRIPT, "probe", *(q.argument for q in questions),
        env={"PATH": path, "PROBE_TIMEOUT": timeout}, stdout=asyncio.subprocess.PIPE,
        stderr=asyncio.subprocess.PIPE,
    )  # fmt: skip
    out, err = await asyncio.wait_for(process.communicate(), 60)
    assert err == b"", "the log is in our format alone"
    lines = out.decode().splitlines()
    assert all(line.startswith(f"{MARK} ") for line in lines)
    return read(lines)
