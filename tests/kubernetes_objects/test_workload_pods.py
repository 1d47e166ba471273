"""Which workload a pod belongs to, also after `kubectl delete --cascade=orphan`."""

import pytest

from bevel_tui.kubernetes_objects.workload_pods import build_stop_commands, is_pod_of, list_deleted_sets
from bevel_tui.records.objects import POD_NAME_LABEL, TEMPLATE_HASH_LABEL, Pod, Workload
from bevel_tui.records.steps import ObjectRef

NODE = ObjectRef("apps/v1", "StatefulSet", "validator-1", "org")
SERVER = ObjectRef("apps/v1", "Deployment", "cc", "org")
OF_SERVER = {"labels": {TEMPLATE_HASH_LABEL: "6d4b"}, "generateName": "cc-6d4b-"}


def make_pod(name, *, owner=None, phase="Running", **metadata):
    owners = [{"kind": owner[0], "name": owner[1]}] if owner else []
    metadata = {"name": name, "namespace": "org", "ownerReferences": owners, **metadata}
    status = {"phase": phase, "conditions": [{"type": "Ready", "status": "True"}]}
    return Pod({"metadata": metadata, "status": status})


def make_node_pod(name="validator-1-0", **fields):
    return make_pod(name, labels={POD_NAME_LABEL: name}, **fields)


@pytest.mark.parametrize(
    ("pod", "workload", "is_orphaned"),
    [
        pytest.param(make_node_pod(owner=("StatefulSet", "validator-1")), NODE, False, id="owned"),
        pytest.param(make_node_pod(), NODE, True, id="orphaned"),
        pytest.param(make_node_pod(owner=("Keeper", "all")), NODE, False, id="another-owner"),
        pytest.param(make_node_pod("validator-1-1-0"), None, True, id="set-with-a-longer-name"),
        pytest.param(make_node_pod(namespace="tenant"), None, True, id="another-tenant"),
        pytest.param(make_pod("validator-1-debug", labels={POD_NAME_LABEL: "validator-1-0"}), None, False, id="copy"),
        pytest.param(make_pod("validator-1-0"), None, False, id="only-the-name"),
        pytest.param(make_pod("cc-6d4b-x", owner=("ReplicaSet", "cc-6d4b"), **OF_SERVER), SERVER, False, id="replica"),
        pytest.param(make_pod("cc-6d4b-x", **OF_SERVER), SERVER, True, id="orphaned-replica"),
        pytest.param(make_pod("cc-debug", labels=OF_SERVER["labels"]), None, False, id="copy-of-a-replica"),
    ],
)
def test_pod_belongs_to_the_workload_that_it_was_created_for(pod, workload, is_orphaned):
    assert [ref for ref in (NODE, SERVER) if is_pod_of(ref, pod)] == ([workload] if workload else [])
    assert pod.is_orphaned == is_orphaned


def test_only_a_running_pod_stands_for_its_deleted_stateful_set():
    kept = Workload({"metadata": {"name": "kept"}})
    pods = [
        make_node_pod(),
        make_node_pod("kept-0"),
        make_node_pod("terminating-0", deletionTimestamp="2027-01-01T00:00:00Z"),
        make_node_pod("evicted-0", phase="Failed"),
        make_pod("cc-6d4b-x", **OF_SERVER),
    ]
    (deleted,) = list_deleted_sets([kept], pods)
    assert (deleted.ref, deleted.replicas, deleted.ready_replicas) == (NODE, 1, 1)
    assert [command.for_context("east").spell() for command in build_stop_commands("org", [kept, deleted])] == [
        "kubectl --context east -n org scale --replicas=0 statefulset kept",
        "kubectl --context east -n org delete pod validator-1-0",
    ]
