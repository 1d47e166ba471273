"""Faults of whole clusters are named by their cause: the program collects the decisive fact, and judges it."""

from __future__ import annotations

import asyncio
from functools import cache

import pytest

from bevel_tui.diagnosis.diagnose import diagnose
from tests.diagnosis.recorded_cluster import read_cluster
from tests.diagnosis.reported import RECORDED, ReportedFault, evaluate
from tests.diagnosis.reported.builders import cluster_component, merge, running_pod, unscheduled
from tests.diagnosis.reported.collection import collect
from tests.marks import repeat_except

#: every fifth fault, and those that need rules of their own
SAMPLE = {
    *(fault.name for fault in RECORDED[::5]),
    "init-containers-without-limits",
    "gateway-finds-its-ports-taken",
    "load-balancer-of-another-version",
    "gateway-needs-more-file-descriptors",
    "volumes-of-one-pod-in-two-zones",
    "flux-chart-path-wrong",
    "setup-script-of-a-volume-gets-no-folder",
    "load-balancer-without-nodes",
    "pod-behind-a-gate",
    "namespace-waits-for-an-api",
    "memory-limit-with-the-wrong-unit",
    "weave-does-not-answer",
    "pull-secret-missing",
    "name-service-without-its-role",
}


@cache
def read_faults(*, is_sampled: bool) -> dict[str, ReportedFault]:
    """Collect the faults of the default run, or all others. Collecting many at once is cheaper."""
    return {fault.name: fault for fault in collect(one for one in RECORDED if (one.name in SAMPLE) == is_sampled)}


@pytest.mark.parametrize("name", repeat_except([fault.name for fault in RECORDED], *SAMPLE))
def test_a_recorded_fault_is_named_exactly(name: str) -> None:
    judged = evaluate(read_faults(is_sampled=name in SAMPLE)[name])
    assert (judged.grade, judged.heals) == ("exact", True), judged.first


def test_errors_in_the_log_of_a_healthy_node_are_silent() -> None:
    """Load balancers test ports without a TLS handshake, and every component logs some warnings."""
    logs = {
        "org/node-0/node": (
            "2026-12-24 09:14:01.001 UTC 0a1 ERRO [core.comm] ServerHandshake -> TLS handshake failed with error EOF",
            "2026-12-24 09:14:02.001 UTC 0a2 WARN [gossip.gossip] Probe -> Could not reach a peer once",
        ),
        "kube-system/coredns-6d4b-1/coredns": ("[ERROR] plugin/errors: 2 example.com. A: read udp: i/o timeout",),
    }
    objects = merge(running_pod(), cluster_component("coredns", "kube-system", "coredns:1"))
    assert diagnose(asyncio.run(read_cluster(objects, logs))).findings == ()


def test_unready_programs_that_nobody_waits_for_are_silent() -> None:
    broken = cluster_component("kyverno-cleanup", "kyverno", "kyverno:1", fails=True)
    assert diagnose(asyncio.run(read_cluster(merge(running_pod(), broken), {}))).findings == ()


@pytest.mark.parametrize(
    ("line", "cause"),
    [
        (
            'ERROR Could not schedule, all types exceed limits for nodepool: "big" {"pod": "org/node-0"}',
            "exceed limits",
        ),
        ('ERROR Could not schedule, all types exceed limits for nodepool: "big" {"pod": "org/node-01"}', "free CPU."),
        ("ERROR cannot read the prices of the provider", "free CPU."),
    ],
)
def test_log_of_the_autoscaler_only_counts_for_its_pod(line: str, cause: str) -> None:
    refused = unscheduled("0/1 nodes are available: 1 Insufficient cpu.")
    objects = merge(refused, cluster_component("karpenter", "karpenter", "karpenter:1"))
    first = diagnose(asyncio.run(read_cluster(objects, {"karpenter/karpenter-6d4b-1/karpenter": (line,)}))).findings[0]
    assert first.code == "POD-SCHED-CPU" and cause in first.cause
