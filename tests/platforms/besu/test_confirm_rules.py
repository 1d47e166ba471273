"""The script of the Job that confirms a change of the chain's rules."""

import asyncio
import os
import shutil
import subprocess
import time
from pathlib import Path

import pytest
from aiohttp import web
from aiohttp.test_utils import TestServer

from bevel_tui.platforms import besu

pytestmark = pytest.mark.skipif(not all(map(shutil.which, ("jq", "curl", "timeout"))), reason="needs jq, curl, timeout")

#: As in a pod, where kubectl uses the service account only if no option changes its connection.
KUBECTL = """#!/bin/sh
case "$*" in
*--request-timeout*) echo 'dial tcp [::1]:8080: connect: connection refused' >&2; exit 1 ;;
get*) test -e "$3" ;;
create*) touch "$4"; echo "secret/$4 created" ;;
esac
"""


async def confirm(folder, *, seconds_left):
    async def answer(request):
        return web.json_response({"result": {"number": "0x9", "timestamp": "0x64"}})

    (folder / "kubectl").write_text(KUBECTL)
    (folder / "kubectl").chmod(0o755)
    application = web.Application()
    application.router.add_post("/", answer)
    async with TestServer(application) as node:
        environment = {
            "PATH": f"{folder}:{os.environ['PATH']}",
            "SECRET": "rules",
            "CONFIRM_BY": str(int(time.time()) + seconds_left),
            "CHANGE_TIME": "100",
            "CHANGE_BLOCK": "0",
            "URLS": str(node.make_url("/")),
        }
        script = Path(besu.__file__).with_name("confirm_rules.sh")
        job = await asyncio.create_subprocess_exec(
            "bash", script, cwd=folder, env=environment, stdout=subprocess.DEVNULL
        )
        return await job.wait()


async def test_the_job_confirms_with_its_service_account(tmp_path):
    assert await confirm(tmp_path, seconds_left=30) == 0
    assert (tmp_path / "rules").exists()


async def test_a_late_job_confirms_nothing(tmp_path):
    assert await confirm(tmp_path, seconds_left=0) == 1
    assert not (tmp_path / "rules").exists()
