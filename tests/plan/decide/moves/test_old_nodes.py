"""A node in an old cluster is stopped only if it has no pod and nothing will create one."""

from __future__ import annotations

import pytest

from bevel_tui.plan.decide.moves.old_nodes import OldCluster, check_old_cluster, list_scaled_up, list_unstopped_nodes
from bevel_tui.records.labels import STOPPED
from bevel_tui.records.objects import KubeObject
from tests.plan.decide.moves.editable_model import CLAIM, DENIED, TERMINATING, EditableModel, make_object, make_pod

NAMESPACES = ("mint", "bank")
RUNNING = "these nodes have the network's keys, and are running or can start again: "
REMAINING = "these pods may still be running with the network's keys: "
SAME_KEYS = "Two nodes must never run with the same keys. "
SCALE_DOWN = "kubectl --context old -n bank scale --replicas=0 statefulset node"


def make_node(namespace, name, replicas, labels=None):
    return make_object("StatefulSet", namespace, name, {"labels": labels or {}}, spec={"replicas": replicas})


def make_cluster(*objects):
    model = EditableModel()
    model.add("old", *objects)
    return model


def list_effects(model, foreign=()):
    observed = model.observe("pay", "west", "old")
    return list_unstopped_nodes(observed, model.search("pay", "old").site, NAMESPACES, foreign)


def outline(effects):
    return [(effect.cluster, effect.consents, effect.subject, effect.remedy.text) for effect in effects]


def test_nodes_that_are_scaled_down_and_pods_of_other_kinds_are_harmless():
    assert list_effects(make_cluster(make_node("bank", "node", 0), make_object("Pod", "bank", "job"))) == []


def test_running_and_paused_nodes_get_one_command_for_each_namespace_and_no_consent():
    model = make_cluster(
        make_node("mint", "running", 1),
        make_node("mint", "stopped", 0),
        make_node("mint", "paused", 0, {STOPPED: "1"}),
        make_node("bank", "node", 1),
    )
    commands = (
        "kubectl --context old -n mint scale --replicas=0 statefulset running",
        f"kubectl --context old -n mint label statefulset paused {STOPPED}-",
        SCALE_DOWN,
    )
    reason = f"{RUNNING}mint/running, mint/paused and bank/node"
    assert outline(list_effects(model)) == [
        ("west", set(), reason, f"{SAME_KEYS}Stop the old ones: {' && '.join(commands)}")
    ]


@pytest.mark.parametrize(
    ("claims", "is_safe"),
    [
        pytest.param({"data-node-0": {}}, True, id="intact-claim"),
        pytest.param({"data-node-0": {}, "scratch": TERMINATING}, True, id="another-claim-is-being-deleted"),
        pytest.param({"data-node-0": TERMINATING, "scratch": {}}, False, id="its-claim-is-being-deleted"),
    ],
)
def test_a_stop_is_not_advised_if_it_would_delete_a_volume(claims, is_safe):
    objects = (make_object(CLAIM, "bank", name, metadata) for name, metadata in claims.items())
    (effect,) = list_effects(make_cluster(make_node("bank", "node", 1), *objects))
    postponement = (
        "Do not stop these nodes yet, because that would delete volumes whose claims are being deleted. "
        "First run the fix from: bevel-tui status pay --context old"
    )
    assert effect.remedy.text == SAME_KEYS + (f"Stop the old ones: {SCALE_DOWN}" if is_safe else postponement)


def test_the_advice_has_a_condition_if_the_claims_cannot_be_read():
    model = make_cluster(make_node("bank", "node", 1))
    model.failures["old", CLAIM] = DENIED
    (effect,) = list_effects(model)
    assert effect.remedy.text == (
        f"{SAME_KEYS}Make sure that none of their claims is Terminating, then stop the old ones: {SCALE_DOWN}"
    )


@pytest.mark.parametrize("nodes", [[make_node("bank", "node", 0)], []], ids=["scaled-down", "deleted"])
def test_a_remaining_pod_can_be_accepted_as_dead(nodes):
    remedy = (
        "Wait until the pods are gone: kubectl --context old -n bank delete pod --ignore-not-found --timeout=2m node-0\n"
        "If they remain because their Kubernetes nodes are dead, and will stay dead, add: --allow-destructive old-nodes"
    )
    effects = list_effects(make_cluster(*nodes, make_pod("bank", "node")))
    assert outline(effects) == [("west", {"old-nodes"}, f"{REMAINING}bank/node-0", remedy)]


def test_another_networks_node_is_ignored_only_in_its_own_namespace():
    foreign = make_node("mint", "node", 1)
    model = make_cluster(foreign, make_pod("mint", "node"), make_pod("bank", "node"))
    assert [effect.subject for effect in list_effects(model, [KubeObject(foreign).ref])] == [f"{REMAINING}bank/node-0"]


def test_no_workloads_have_no_effect():
    model = make_cluster()
    assert list_scaled_up(model.observe("pay", "west", "old"), model.search("pay", "old").site, []) == []


@pytest.mark.parametrize("kind", ["ConfigMap", "StatefulSet"], ids=["records", "nodes"])
def test_a_cluster_that_cannot_be_read_needs_consent(kind):
    model = make_cluster()
    observed = model.observe("pay", "west", "new")
    assert check_old_cluster(observed, OldCluster("west", model.search("pay", "old"), NAMESPACES)) == []

    model.failures["old", kind] = DENIED
    observed = model.observe("pay", "west", "new")
    effects = check_old_cluster(observed, OldCluster("west", model.search("pay", "old"), NAMESPACES))
    remedy = (
        "Get read access to context old, then run the command again. If you have made sure that its nodes are stopped "
        "and will stay stopped, add: --allow-destructive old-nodes"
    )
    assert outline(effects) == [("west", {"old-nodes"}, "Denied.", remedy)]
