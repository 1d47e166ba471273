"""During an unfinished upgrade, a preset without a version keeps the one that the nodes run."""

from __future__ import annotations

import pytest

from bevel_tui.network.changes.history import RecordedState
from bevel_tui.network.changes.permanent_facts import resolve_network
from bevel_tui.plan.observed.running_version import mark_upgraded
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.records.objects import KubeObject
from tests.laws.cluster_model import ClusterModel
from tests.network.documents import FABRIC, build_network, with_values

OLD, NEW = "2.5.4", "2.5.16"


@pytest.mark.parametrize(
    ("nodes", "kept"),
    [
        ([(NEW, 1), (NEW, 1)], NEW),
        ([(f"{NEW}@sha256:abc", 1), (NEW, 0)], NEW),
        ([(NEW, 0)], OLD),
        ([(NEW, 1), (OLD, 1)], OLD),
        ([], OLD),
    ],
    ids=["upgraded", "one-node-waits", "does-not-start", "halfway", "no-nodes"],
)
def test_the_nodes_decide_which_version_is_kept(nodes, kept):
    old, new = (build_network(with_values(FABRIC, ("platform.version", version))) for version in (OLD, NEW))
    former = RecordedState.of(old)
    begun = former.after(new).as_begun(former)
    model = ClusterModel()
    owner = new.organizations[0]
    for number, (tag, ready) in enumerate(nodes):
        node = {
            "apiVersion": "apps/v1",
            "kind": "StatefulSet",
            "metadata": {"name": f"peer{number}", "namespace": namespace_of(new, owner)},
            "spec": {"template": {"spec": {"containers": [{"image": f"registry.test:5000/fabric-peer:{tag}"}]}}},
            "status": {"readyReplicas": ready, "updatedReplicas": 1},
        }
        model.objects_in(new.cluster(owner.cluster).context)[KubeObject(node).ref] = node
    state = model.evaluate(lambda running: mark_upgraded(begun, running), new)
    assert resolve_network(build_network(FABRIC), state).platform.version == kept
    assert resolve_network(old, state).platform.version == OLD
