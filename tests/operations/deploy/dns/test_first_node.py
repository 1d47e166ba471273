"""A gateway that is a DaemonSet gets a Kubernetes node, and keeps it while the run waits."""

from __future__ import annotations

import asyncio

import pytest

from bevel_tui.operations.deploy.dns.first_node import NO_NODES, ROLE_IDLE
from bevel_tui.reachability.probe_pod.job import ROLE
from bevel_tui.records.errors import ExitCode
from bevel_tui.sandbox.imitations.autopilot import scale_to_zero
from tests.faults.first_runs import start_clusters
from tests.virtual_clock import run_in_virtual_time

pytestmark = pytest.mark.sandbox


def list_idle_objects(site, kind):
    return [obj for obj in site.view.read_all(kind) if obj.labels.get(ROLE) == ROLE_IDLE]


async def remove_nodes(user):
    """Leave east without nodes until a pod needs one, and return its site."""
    world = user.sandbox.runtime.world
    await scale_to_zero(world, world.sites["east"], user.sandbox.clusters["east"])
    return world.sites["east"]


def list_warnings(events):
    return [event.text for event in events if event.type == "notice" and event.code == NO_NODES]


def test_gateway_waits_for_the_first_node(tmp_path):
    async def deploy():
        async with start_clusters(tmp_path, "gateway") as user:
            user.edit_preset(clusters=[{"name": "east", "context": "east", "domain": "auto"}])
            east = await remove_nodes(user)
            events = await user.follow_deployment(timeout=200)
            await asyncio.sleep(1)
            assert list_idle_objects(east, "Job") == []
            return events

    events = run_in_virtual_time(deploy())
    assert events[-1].exit_code == ExitCode.OK, events[-1]
    assert len(list_warnings(events)) == 1
    waits = [reason for event in events if event.type == "step-waiting" for reason in event.waiting_for]
    assert "DaemonSet haproxy-ingress: no Kubernetes node can run its pods yet" in waits
