"""The default list of changes says each thing once, and hides nothing that no row names."""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.network.changes.node_effects import NodeChange
from bevel_tui.network.ledger.stop_rule import PAUSES
from bevel_tui.plan.change_list.brief_list import drop_shared_restarts, merge_effects
from bevel_tui.plan.chart_manifests import manifests
from bevel_tui.plan.decide.effects.object_change import ObjectChange
from bevel_tui.plan.decide.effects.object_effects import list_object_effects
from bevel_tui.records.change_rows import ChangeRow
from bevel_tui.records.effects import make_effect
from bevel_tui.records.steps import ObjectRef
from tests.laws.cluster_model import plan_network
from tests.network.documents import FABRIC, build_network


def test_restarts_that_rows_share_are_left_to_the_effect():
    rows = [ChangeRow(sign="+", subject=name, restarts=(node,)) for name, node in ("ax", "bx", "cy")]
    restarts = make_effect("nodes-restart", "peer", "x and y restart")
    assert [row.restarts for row in drop_shared_restarts(rows, [restarts])] == [None, None, ("y",)]
    assert drop_shared_restarts(rows, []) == tuple(rows)


def test_only_deletions_that_a_row_names_are_merged():
    row = ChangeRow(sign="-", subject="shop/peer1", data="deleted", steps=("a", "b"))
    deletions = [
        replace(make_effect("data-deleted", "east", f"{step} is deleted", "warning"), is_loss=True, steps=(step,))
        for step in "abc"
    ]
    merged = merge_effects([row], deletions)
    assert list(map(str, merged)) == ["the run permanently deletes these keys and data", "c is deleted"]


def test_the_pauses_of_single_organizations_share_the_line_of_the_restarts():
    pauses = [make_effect(PAUSES, name, f"{name} pauses") for name in ("bank", "shop")]
    everyone = make_effect(PAUSES, "ledger", "the ledger pauses", "warning")
    restarts = make_effect("nodes-restart", "peer", "2 peers restart one at a time")
    assert list(map(str, merge_effects([], [everyone, restarts, *pauses]))) == [
        "the ledger pauses",
        "2 peers restart one at a time; 2 organizations each lose access while their own node restarts",
    ]


def list_policy_effects(*edits):
    before, after = (
        next(
            obj
            for obj in manifests(plan_network(preset, None).step("west/carrier-net/ledger-policies"))
            if obj["kind"] == "NetworkPolicy"
        )
        for preset in (build_network(FABRIC), build_network(FABRIC, ("organizations.1.fabric.orderers", 1), *edits))
    )
    ref = ObjectRef("networking.k8s.io/v1", "NetworkPolicy", "ledger-policies", "carrier-net")
    change = ObjectChange(step_id="policies", cluster="west", ref=ref, before=before, after=after)
    node = NodeChange("node", "carrier", "orderer", "orderer", "add", workloads=("west/carrier-net/StatefulSet/o",))
    return [(effect.code, effect.kind) for effect in list_object_effects([change], [node])]


def test_the_ports_of_a_new_node_are_a_note_but_a_new_client_is_a_warning():
    assert list_policy_effects() == [("access-widens", "note")]
    assert list_policy_effects(("pods.client_namespaces", ["shop"])) == [("access-widens", "warning")]


def test_the_host_of_a_new_node_is_announced_with_its_routes():
    node = NodeChange("node", "carrier", "member-2", "member", "add")
    refs = [ObjectRef("getambassador.io/v3alpha1", kind, "member-2-rpc", "carrier-bes") for kind in ("Host", "Mapping")]
    changes = [ObjectChange(step_id="node", cluster="west", ref=ref, after={"kind": ref.kind}) for ref in refs]
    (effect,) = list_object_effects(changes, [node])
    assert (str(effect).endswith("can also connect to carrier/member-2"), len(effect.objects)) == (True, 2)
