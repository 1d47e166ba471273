"""Commands of a platform in pods of a cluster."""

from __future__ import annotations

import asyncio
from dataclasses import replace
from typing import Any

import pytest

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.pod_commands import ClusterPods
from bevel_tui.kubernetes_objects.restricted_job import JobVolume
from bevel_tui.network.load import load
from bevel_tui.platforms.common.pod_commands import PodCommand, report_pod_problem
from bevel_tui.records.steps import ObjectRef

pytestmark = pytest.mark.sandbox

COMMAND = PodCommand(
    cluster="east",
    namespace="test",
    role="greeting",
    image="ghcr.io/hyperledger/bevel-alpine:latest",
    script="echo hello",
    mounts=(JobVolume("key", "/keys", {"secret": {"secretName": "greeting", "optional": True}}),),
)


def pods(box: Any) -> ClusterPods:
    return ClusterPods(
        load("besu-one-cluster"), {"east": ConnectedCluster("east", "east", box.kubeconfig, box.clients["east"])}
    )


async def test_a_command_answers_with_its_log_and_leaves_no_job(box: Any) -> None:
    answer = await pods(box).run(COMMAND)
    assert (answer.refused, answer.lines) == ("", ("simulated: nothing runs here",))
    assert await box.clients["east"].list("batch/v1", "Job", "test") == []


async def test_a_quota_that_forbids_the_pod_is_the_answer(box: Any) -> None:
    quota = {"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "none", "namespace": "test"}}
    await box.apply("east", {**quota, "spec": {"hard": {"pods": "0"}}})
    answer = await pods(box).run(COMMAND)
    assert "exceeded quota: none" in answer.refused
    assert await box.clients["east"].get(ObjectRef("v1", "Pod", COMMAND.role, "test")) is None


async def test_a_sender_that_never_ends_is_a_failure(box: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("bevel_tui.clusters.pod_commands.START", 10.0)
    monkeypatch.setitem(box.world.programs, "role greeting", lambda context: asyncio.Event().wait())
    network, unwanted = load("besu-one-cluster"), await ClusterPods(None, {}, "no pods").run(COMMAND)
    unfinished = await pods(box).run(replace(COMMAND, seconds=1))
    results = [report_pod_problem(network, "east", answer.problem) for answer in (unfinished, unwanted)]
    assert [(result.status, result.code) for result in results] == [
        ("failed", "ledger-lost-transaction"),
        ("skipped", None),
    ]
