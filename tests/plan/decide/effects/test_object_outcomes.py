"""The effects of object changes, word for word. A run refuses any effect that differs from those that the user saw."""

from dataclasses import replace

import pytest

from bevel_tui.kubernetes_objects.comparison import FieldChange
from bevel_tui.network.changes.node_effects import NodeChange
from bevel_tui.plan.decide.effects.lost_changes import advise_on_keeping
from bevel_tui.plan.decide.effects.object_effects import find_lost_change, list_object_effects, list_restart_effects
from bevel_tui.records.effects import Effect
from bevel_tui.records.gateways.routes import Backend
from bevel_tui.records.remedy import Remedy
from bevel_tui.records.steps import ObjectRef
from tests.plan.decide.effects.plain_objects import (
    add_results,
    make_change,
    make_object,
    make_policy,
    make_stateful_set,
)

STEP_ID = "east/alpha-bes/node"
NODE = make_stateful_set()
KEYS = make_object("Secret", "keys", data={"key": "old"})
CLAIM = make_object("PersistentVolumeClaim", "data")
NAMESPACE = make_object("Namespace", "alpha-bes", None)
ROUTE = make_object("Ingress", "rpc", spec={"rules": [{"host": "a.test"}]})
BALANCER = make_object("Service", "gateway", spec={"type": "LoadBalancer"})
NEW_NODE = NodeChange(STEP_ID, "alpha", "node", "peer", "add", workloads=("east/alpha-bes/StatefulSet/node",))


def expect(changes, code, kind, reason, result="", subject="east", **fields):
    objects = tuple(sorted(change.place for change in changes))
    return Effect(code=code, kind=kind, reason=reason, subject=subject, objects=objects, **fields), result


def describe(*changes, nodes=(), guarded=()):
    return add_results(list_object_effects(changes, nodes, guarded))


def list_sentences(*changes, nodes=(), guarded=()):
    return [effect.reason for effect in list_object_effects(changes, nodes, guarded)]


# ---------------------------------------------------------------- data


@pytest.mark.parametrize(
    ("is_certain", "verb", "past_verb"),
    [
        (True, "permanently deletes", "permanently deleted"),
        (False, "may permanently delete", "may have permanently deleted"),
    ],
)
def test_deleted_data_is_a_loss(is_certain, verb, past_verb):
    change = make_change(KEYS, None, is_data=True, is_certain=is_certain)
    place = "Secret alpha-bes/keys in east"
    sentences = (f"the run {verb} {place}", f"{past_verb} {place}")
    assert describe(change) == [expect([change], "data-deleted", "warning", *sentences, is_loss=True, steps=(STEP_ID,))]


def test_a_secret_that_can_be_recreated_is_no_loss_and_is_announced_once_for_all_clusters():
    changes = [make_change(KEYS, None), make_change(KEYS, None, cluster="west")]
    place = "Secret alpha-bes/keys in east and west, which a deployment can recreate"
    assert describe(*changes) == [
        expect(changes, "data-deleted", "note", f"the run deletes {place}", f"deleted {place}", "east and west")
    ]


def test_a_deleted_namespace_stands_for_its_objects_in_that_cluster_only():
    changes = [
        make_change(NAMESPACE, None, is_data=True),
        make_change(make_object("Secret", "other", "shop"), None, is_data=True),
        make_change(KEYS, None, is_data=True),
        make_change(KEYS, None, is_data=True, cluster="west"),
    ]
    assert [effect.result for effect in list_object_effects(changes)] == [
        "permanently deleted Namespace alpha-bes and Secret shop/other in east, including the ledger data and keys",
        "permanently deleted Secret alpha-bes/keys in west",
    ]


def test_a_namespace_without_data_does_not_mention_the_ledger():
    (effect,) = list_object_effects([make_change(NAMESPACE, None)])
    assert effect.result == "deleted Namespace alpha-bes in east, which a deployment can recreate"


def test_an_object_with_the_name_of_its_namespace_hides_nothing():
    assert list_sentences(make_change(make_object("Secret", "alpha-bes"), None, is_data=True)) == [
        "the run permanently deletes Secret alpha-bes/alpha-bes in east"
    ]


@pytest.mark.parametrize(
    ("is_certain", "verb", "past_verb"), [(True, "replaces", "replaced"), (False, "may replace", "may have replaced")]
)
def test_other_content_replaces_a_secret(is_certain, verb, past_verb):
    change = make_change(KEYS, {**KEYS, "data": {"key": "new"}}, is_certain=is_certain)
    content = "the content of Secret alpha-bes/keys in east"
    assert describe(change) == [
        expect([change], "secret-replaced", "note", f"the run {verb} {content}", f"{past_verb} {content}")
    ]


@pytest.mark.parametrize(
    "change",
    [
        pytest.param(make_change(KEYS, KEYS), id="same content"),
        pytest.param(make_change(KEYS, {**KEYS, "data": {"key": "old", "more": "new"}}), id="key added"),
        pytest.param(make_change(CLAIM, CLAIM, is_data=True), id="claim stays"),
        pytest.param(make_change(None, None, installed=KEYS, is_data=True), id="already deleted"),
        pytest.param(make_change(make_object("ConfigMap", "settings"), None), id="holds no data"),
        pytest.param(make_change(NODE, None, installed=NODE, is_stopped=True), id="stopped"),
        pytest.param(make_change(None, make_policy(8545), is_first_policy=True), id="first policy"),
    ],
)
def test_a_change_that_loses_and_opens_nothing_has_no_effect(change):
    assert describe(change) == []


@pytest.mark.parametrize(
    ("gap", "kind", "cause"),
    [
        ("unreadable", "warning", "the read failed or was forbidden"),
        ("unrendered", "note", "the chart can't be rendered yet"),
    ],
)
def test_an_object_that_was_not_compared_is_named(gap, kind, cause):
    change = make_change(NODE, NODE, gap=gap)
    sentence = f"could not compare StatefulSet alpha-bes/node in east, because {cause}"
    assert describe(change) == [expect([change], "not-compared", kind, sentence)]


# ---------------------------------------------------------------- access


def test_wider_ranges_need_consent_in_each_cluster():
    restricted = {**BALANCER, "spec": {"type": "LoadBalancer", "loadBalancerSourceRanges": ["10.0.0.0/8"]}}
    changes = [make_change(restricted, BALANCER, cluster=cluster) for cluster in ("east", "west")]

    def expect_risk(change):
        sentence = f"the gateway in cluster {change.cluster} accepts connections from more addresses: all"
        return expect([change], "access-widens", "risk", sentence, sentence, "exposure.source_ranges", name="access")

    assert describe(*changes) == [expect_risk(change) for change in changes]


@pytest.mark.parametrize(
    ("change", "code", "kind", "sentence", "result"),
    [
        pytest.param(
            make_change(None, BALANCER, installed=BALANCER),
            "access-widens",
            "note",
            "the run restores Service alpha-bes/gateway in east, so that clients can connect again",
            "restored Service alpha-bes/gateway in east",
            id="Service",
        ),
        pytest.param(
            make_change(None, ROUTE, installed=ROUTE),
            "access-widens",
            "warning",
            "anyone who can reach the gateway may gain access, because the run recreates Ingress alpha-bes/rpc in east",
            "anyone who can reach the gateway may have gained access, because the run recreated Ingress alpha-bes/rpc in east",
            id="route of a new node",
        ),
        pytest.param(
            make_change(None, None, installed=ROUTE, is_stopped=True),
            "value-overwritten",
            "warning",
            "resuming the network will undo the manual deletion of Ingress alpha-bes/rpc in east",
            "the manual deletion of Ingress alpha-bes/rpc in east was undone",
            id="stopped network",
        ),
    ],
)
def test_undoing_a_manual_deletion_is_announced(change, code, kind, sentence, result):
    assert describe(change, nodes=[NEW_NODE]) == [expect([change], code, kind, sentence, result)]


def test_the_routes_of_a_new_node_are_announced_by_its_name():
    changes = [make_change(None, ROUTE), make_change(None, make_object("Ingress", "ws"))]
    sentence = "anyone who can reach the gateway can also connect to alpha/node"
    assert describe(*changes, nodes=[NEW_NODE]) == [expect(changes, "access-widens", "note", sentence)]


NEW_ROUTE = "anyone who can reach the gateway can also connect through Ingress alpha-bes/rpc in east"
NOT_RENDERED = "could not compare {} in east, because the chart can't be rendered yet"


@pytest.mark.parametrize(
    ("change", "action", "sentences"),
    [
        pytest.param(make_change(None, ROUTE), "resume", [NEW_ROUTE], id="the node is not new"),
        pytest.param(make_change(None, ROUTE, step_id="other"), "add", [NEW_ROUTE], id="another release"),
        pytest.param(make_change(ROUTE, ROUTE), "add", [], id="the route exists"),
        pytest.param(replace(make_change(None, ROUTE), after=None), "add", [], id="the route is not created"),
        pytest.param(make_change(None, NODE), "add", [], id="no route"),
        pytest.param(
            make_change(None, ROUTE, gap="unrendered"),
            "add",
            [NOT_RENDERED.format("Ingress alpha-bes/rpc"), NEW_ROUTE],
            id="a guess",
        ),
    ],
)
def test_other_objects_are_not_taken_for_the_routes_of_a_new_node(change, action, sentences):
    assert list_sentences(change, nodes=[replace(NEW_NODE, action=action)]) == sentences


MORE_PORTS = make_change(make_policy(8545), make_policy(8545, 8549))
POLICY = "NetworkPolicy alpha-bes/policy"
GAINS = f"10.0.0.0/8 can also connect to the network's pods in east ({POLICY})"
DISTANT_NODE = replace(NEW_NODE, step="west/alpha-bes/node", workloads=("west/alpha-bes/StatefulSet/node",))


@pytest.mark.parametrize(
    "cause",
    [{"nodes": [DISTANT_NODE, NEW_NODE]}, {"guarded": [Backend("alpha-bes", "node", 8549)]}],
    ids=["new node", "token"],
)
def test_ports_that_open_for_a_known_reason_are_only_a_note(cause):
    sentence = f"the network policies in east open more ports to their current clients ({POLICY})"
    result = "the network policies in east opened more ports to their current clients"
    assert describe(MORE_PORTS, **cause) == [expect([MORE_PORTS], "access-widens", "note", sentence, result)]


@pytest.mark.parametrize(
    "cause",
    [
        pytest.param({}, id="no reason"),
        pytest.param({"nodes": [DISTANT_NODE]}, id="node in another cluster"),
        pytest.param({"guarded": [Backend("shop", "node", 8549)]}, id="token in another namespace"),
        pytest.param({"guarded": [Backend("alpha-bes", "node", 8548)]}, id="token on another port"),
    ],
)
def test_other_ports_that_open_are_a_warning(cause):
    assert describe(MORE_PORTS, **cause) == [expect([MORE_PORTS], "access-widens", "warning", GAINS)]


@pytest.mark.parametrize(
    ("change", "sentences"),
    [
        pytest.param(replace(MORE_PORTS, gap="unrendered"), [NOT_RENDERED.format(POLICY), GAINS], id="a guess"),
        pytest.param(replace(MORE_PORTS, before=None), [GAINS], id="new policy"),
        pytest.param(replace(MORE_PORTS, before=make_policy(8545, source="192.0.2.0/24")), [GAINS], id="new client"),
        pytest.param(
            replace(MORE_PORTS, ref=replace(MORE_PORTS.ref, kind="CiliumNetworkPolicy")), [], id="another kind"
        ),
    ],
)
def test_a_new_node_excuses_nothing_but_ports(change, sentences):
    assert list_sentences(change, nodes=[NEW_NODE]) == sentences


# ---------------------------------------------------------------- restarts


def test_restarts_are_grouped_by_certainty_and_gateways_by_cluster():
    def restart(name, **fields):
        return make_change(make_stateful_set(name), make_stateful_set(name, "node:2"), **fields)

    certain, possible = restart("cli"), restart("proxy", is_certain=False)
    gateway = restart("haproxy", step_id="east/gateway")
    effects = list_restart_effects([certain, possible, gateway, make_change(NODE, NODE)], {"east/gateway"})
    cli, proxy = (f"the pods of StatefulSet alpha-bes/{name} in east" for name in ("cli", "proxy"))
    update = "the gateway in cluster east is updated; open connections may drop"
    assert add_results(effects) == [
        expect([certain], "pods-restart", "note", f"{cli} restart", f"{cli} restarted"),
        expect([possible], "pods-restart", "note", f"{proxy} may restart", f"{proxy} may have restarted"),
        expect([gateway], "gateway-changes", "note", update, "the gateway in cluster east was updated"),
    ]


# ---------------------------------------------------------------- manual changes

REPLICAS_EDIT = FieldChange(("spec", "replicas"), 1, 2)
CONTAINER = ("spec", "template", "spec", "containers", "[node]")
IGNORE = "To keep it, add this to ignore_drift in the preset: "
KEEP_REPLICAS = IGNORE + '{kind: StatefulSet, namespace: alpha-bes, name: node, field: "spec.replicas"}'


@pytest.mark.parametrize(
    ("fields", "verb", "past_verb", "advice"),
    [
        pytest.param({}, "is", "was", KEEP_REPLICAS, id="undone"),
        pytest.param({"is_certain": False}, "may be", "may have been", KEEP_REPLICAS, id="possibly undone"),
        pytest.param({"after": None}, "is", "was", "", id="object deleted"),
        pytest.param({"is_stopped": True}, "is", "was", "", id="network stopped"),
        pytest.param({"manual": [replace(REPLICAS_EDIT, is_drift=False)]}, "is", "was", "", id="no drift"),
    ],
)
def test_a_lost_manual_change_has_advice_if_a_setting_would_keep_it(fields, verb, past_verb, advice):
    change = replace(make_change(NODE, NODE, installed=NODE, manual=[REPLICAS_EDIT]), **fields)
    sentence, result = (
        f"a manual change to StatefulSet alpha-bes/node in east {form} lost: replicas was set to 2"
        for form in (verb, past_verb)
    )
    assert describe(change) == [
        expect([change], "value-overwritten", "warning", sentence, result, change.place, postscript=Remedy(advice))
    ]


@pytest.mark.parametrize(
    ("path", "value", "advice"),
    [
        pytest.param(
            (*CONTAINER, "resources", "limits"), {}, "To keep it, set pods.roles.ROLE.resources in the preset", id="set"
        ),
        pytest.param(
            (*CONTAINER, "resources"),
            None,
            IGNORE + '{kind: Example, name: a, field: "spec.template.spec.containers[node].resources"}',
            id="no setting removes a field",
        ),
        pytest.param(
            ("spec", "selector", "app"), "b", IGNORE + '{kind: Example, name: a, field: "spec.selector"}', id="selector"
        ),
    ],
)
def test_the_advice_prefers_a_setting_to_an_ignored_field(path, value, advice):
    assert advise_on_keeping(ObjectRef("v1", "Example", "a"), FieldChange(path, "a", value)) == advice


@pytest.mark.parametrize(("namespace", "recorded"), [("alpha-bes", "alpha-bes"), (None, "")])
def test_a_lost_change_is_recorded_with_its_object(namespace, recorded):
    change = make_change(make_object("Example", "a", namespace), None)
    lost = find_lost_change(replace(change, manual=[REPLICAS_EDIT]))
    assert (lost.kind, lost.namespace, lost.name, lost.fields) == ("Example", recorded, "a", ("replicas",))
    assert find_lost_change(change) is None
