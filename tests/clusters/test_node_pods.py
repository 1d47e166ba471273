"""Whether a pod of a node has started, by its readiness and its log."""

from datetime import UTC, datetime, timedelta
from types import SimpleNamespace

import pytest

from bevel_tui.clusters.nodes.node_pods import NodePods, has_started
from bevel_tui.records.steps import ObjectRef

PEER = ObjectRef("apps/v1", "StatefulSet", "fabric-peernode-peer0", "net")
TOOL = ObjectRef("apps/v1", "Deployment", "peer0-cli", "net")
STARTED = "Started peer with ID=peer0"


def make_peer(*log):
    async def logs(*_, **__):
        return log

    access = SimpleNamespace(client=SimpleNamespace(logs=logs))
    return NodePods(access, "net", "peer0", {PEER: 1, TOOL: 1}, "fabric-peernode")


def make_pod(kind=PEER.kind, owner=PEER.name, ready="True", age=1):
    since = f"{datetime.now(UTC) - timedelta(seconds=age):%Y-%m-%dT%H:%M:%SZ}"
    return {
        "metadata": {"name": f"{owner}-0", "namespace": "net", "ownerReferences": [{"kind": kind, "name": owner}]},
        "spec": {"containers": [{"name": "main"}]},
        "status": {"conditions": [{"type": "Ready", "status": ready, "lastTransitionTime": since}]},
    }


@pytest.mark.parametrize("waited", [None, 1.0])
async def test_new_peer_works_after_it_reports_its_start(waited):
    assert not await has_started(make_peer(STARTED), make_pod(ready="False"), waited)
    assert not await has_started(make_peer(), make_pod(), waited)
    assert await has_started(make_peer(STARTED), make_pod(), waited)


async def test_peer_with_a_quiet_log_works_after_some_minutes():
    assert await has_started(make_peer(), make_pod(age=600))
    assert await has_started(make_peer(), make_pod(), 600.0)


async def test_tool_beside_a_peer_only_has_to_be_ready():
    assert await has_started(make_peer(), make_pod("ReplicaSet", "peer0-cli-5d8"), 1.0)
