"""The output of `bevel-tui dns -o nsupdate` creates the records that a deployment is waiting for."""

from __future__ import annotations

import asyncio
import json

import pytest

from tests.faults.first_runs import start_clusters
from tests.reachability.dns_servers import require_program
from tests.virtual_clock import in_virtual_time


@pytest.mark.sandbox
@pytest.mark.outside
@in_virtual_time
async def test_the_name_server_accepts_the_update(tmp_path):
    nsupdate = require_program("nsupdate")
    async with start_clusters(tmp_path, "small-fabric", "record-missing") as user:
        assert ": waiting for the deployment of " in (await user.run("dns -o nsupdate")).output
        waiting = await user.deploy("--yes --timeout 40s")
        assert waiting.output.count("the sandbox will create these records") == 1, waiting.output
        (domain,) = json.loads((await user.run("dns -o json")).output)["domains"]
        host, port = next(iter(domain["servers"])).split(":")
        update = (await user.run("dns -o nsupdate")).output
        assert update.startswith(f"zone {domain['domain']}.\n")
        (tmp_path / "update").write_text(f"server {host} {port}\n{update}")
        process = await asyncio.create_subprocess_exec(nsupdate, tmp_path / "update")
        assert await process.wait() == 0
        assert (await user.run("dns")).code == 0
