"""Backups and restores over connections that lose data."""

import asyncio
from pathlib import Path

import pytest

from bevel_tui.records.objects import Workload
from bevel_tui.sandbox.apiserver.errors import ApiRefusal
from tests.sequences.backup_steps import (
    back_up,
    cut_streams,
    lose_east,
    restore,
)
from tests.sequences.operator import PRESET, SPARE
from tests.sequences.scenario_steps import deploy_first_preset, scenario_starting_from

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(600)]


def break_link_during_copy(server, seconds):
    """Break the first archive's connection, and refuse all requests for some time."""

    def refuse(request):
        raise ApiRefusal(503, "the link is down")

    def break_link(command):
        if "tar" not in command:
            return None
        server.faults.append(refuse)
        asyncio.get_running_loop().call_later(seconds, server.faults.remove, refuse)
        return "break"

    server.stream_fault = break_link


@scenario_starting_from(deploy_first_preset, "besu", 1, has_spare=True)
async def test_cut_copies_are_repeated_or_fail_the_command(operator):
    options = f"--to {operator.public_key} --volumes copy --release validator-1 --as alpha --yes"
    with cut_streams(operator.servers["east"], {"tar": ["lose-end", "break", "lose-end", "break"]}):
        failed = await operator.run(f"bevel-tui backup {PRESET} --folder failed {options}")
    assert failed.code == 1, failed.output
    assert not [path for path in Path("failed").iterdir() if ".tar.gz" in path.name]
    assert all(Workload(node).replicas for node in operator.objects("east", "StatefulSet"))

    break_link_during_copy(operator.servers["east"], 40)
    failed = await operator.run(f"bevel-tui backup {PRESET} --folder failed {options}")
    assert failed.code == 3, failed.output
    assert all(Workload(node).replicas for node in operator.objects("east", "StatefulSet"))

    with cut_streams(operator.servers["east"], {"tar": ["break", "lose-end"]}):
        await back_up(operator, "nightly")
    await lose_east(operator)
    with cut_streams(operator.servers[SPARE], {"unpack": ["lose-end", "break"], "gzip": ["lose-end", "stall"]}):
        assert ": ends at block " in await restore(operator, "nightly", "alpha")
