"""`cleanup` empties a retired cluster or a drill, and nothing that the live network or another network still needs."""

from __future__ import annotations

import pytest

from bevel_tui.plan.decide.command import Command
from bevel_tui.plan.decide.moves.decide_cleanup import decide_cleanup
from bevel_tui.plan.observed.cluster_identities import Home
from bevel_tui.plan.observed.data_origins import RESTORED_FOR
from bevel_tui.plan.observed.observed_state import UnknownKind
from bevel_tui.plan.observed.site_search import SiteSearch
from bevel_tui.plan.observed.stored_records import founding_ref
from bevel_tui.records.errors import Code
from bevel_tui.records.labels import PREPARED, RESTORED, network_labels
from tests.laws.cluster_model import plan_network
from tests.plan.decide.move_model import find_refusal
from tests.plan.decide.moves.editable_model import (
    CLAIM,
    DENIED,
    deploy,
    make_network,
    make_object,
    make_release_record,
    mark_for,
    shared_state,
)
from tests.plan.decide.moves.move_stages import (
    BACKUP_COMMAND,
    MEMBER,
    MEMBER_CLAIM,
    MEMBER_KEYS,
    after_drill,
    after_move,
    after_recovery,
    before_move,
)

GATEWAY = {"west/ingress-controller", "west/gateway", "west/ingress-controller/bevel-gateway-admission"}
NAMESPACE = "west/bank-bes"
#: the bank's objects that no Helm release deletes
BANK_DATA = {
    MEMBER_CLAIM,
    MEMBER_KEYS,
    f"{MEMBER}-address",
    "bevel-rpc-tls",
    "bevel-rpc-token",
    "besu-own-nodes",
    "besu-known-nodes",
}
LOST_KEYS = f"the keys in these Secrets of namespace bank-bes: {MEMBER_KEYS}"
NOT_REPLACED = "neither this cluster nor any other reachable one has a record of it being replaced"
GATEWAY_KEPT = (
    "The gateway is kept because external-dns could delete its DNS records. Once external-dns no longer runs in this "
    "cluster, uninstall these Helm releases: ingress-controller/haproxy."
)
#: skips the checks of whether the cluster is live
NOT_LIVE = ("cluster/west",)


def list_removed(cleanup):
    return {step.id for step in cleanup.proposal.removed}


def outline(cleanup):
    """Return what a cleanup after a move of the member spares, why it does, and which objects it deletes one by one."""
    spared = list_removed(after_move().clean_up()) - list_removed(cleanup)
    return spared, cleanup.proposal.staying, {ref.name for ref in cleanup.leftovers}


def is_taken_for_live(model, context="old"):
    error = find_refusal(model.clean_up, context, allowed=("bank",))
    assert error is None or error.details[0] == NOT_REPLACED
    return error is not None


def test_a_retired_cluster_loses_all_of_its_releases_and_namespaces():
    cleanup = after_move().clean_up()
    proposal = cleanup.proposal
    releases = ("genesis", "haproxy-access", "ledger-policies", "announce-nodes", "admit-nodes")
    parts = (*releases, "member-bank-1", "member-bank-1-haproxy", "secret/bevel-rpc-tls", "secret/bevel-rpc-token")
    removed = {NAMESPACE, *GATEWAY, *(f"{NAMESPACE}/{part}" for part in parts)}
    assert list_removed(cleanup) == removed
    assert all(proposal.permit.allows("delete", step_id) for step_id in (*removed, "west/records", "leftovers"))
    assert {step.cluster for step in proposal.plan.steps if step.kind != "handoff"} == {"west"}
    assert (cleanup.leftovers, proposal.staying, proposal.notices) == ((), (), ())


@pytest.mark.parametrize(
    ("stage", "context", "successor"),
    [(after_move, "old", Home("new", 1)), (after_recovery, "old", Home("new", 1)), (after_drill, "new", None)],
    ids=["marked", "retired-by-the-other-clusters", "drill"],
)
def test_a_replaced_cluster_remembers_its_successor(stage, context, successor):
    model = stage()
    model.scale("old", 0)
    assert model.clean_up(context).successor == successor


def test_a_retired_cluster_with_restored_records_keeps_its_mark():
    model = after_move()
    model.annotate_records("old", {RESTORED: "2027-01-01T00:00:00Z"})
    assert model.clean_up().successor == Home("new", 1)


def test_the_presets_kubeconfigs_are_searched_too():
    model = after_move()
    east, west = model.network.clusters
    network = model.network.model_copy(update={"clusters": (east.model_copy(update={"kubeconfig": "/east"}), west)})
    observed = model.observe("pay", "west", "old")
    plan = plan_network(model.network)
    decide_cleanup(network, Command("destroy", purge=True, planner=lambda *_: plan), observed)
    assert [each for each in observed.answers if isinstance(each, SiteSearch)] == [SiteSearch("pay", ("/east",))]


def test_a_cleanup_needs_no_founding_record_but_refuses_an_unreadable_one():
    model = after_drill()
    expected = list_removed(model.clean_up("new"))
    model.rewrite_records("new", {"ports.json": "{"})
    assert find_refusal(model.clean_up, "new").code is Code.STEP_FAILED
    del model.objects_in("new")[founding_ref("pay")]
    assert list_removed(model.clean_up("new")) == expected


def test_a_live_cluster_is_refused_with_what_it_would_lose():
    error = find_refusal(before_move().clean_up)
    assert error.message == "Context old may be the live cluster west of network pay. Nothing was changed."
    assert error.details == (NOT_REPLACED, f"bank would lose {LOST_KEYS}")


def test_a_live_cluster_that_is_emptied_anyway_announces_the_losses():
    notices = before_move().clean_up(allowed=NOT_LIVE).proposal.notices
    assert [(one.code, one.text, one.result) for one in notices] == [
        ("last-copy-deleted", f"bank loses {LOST_KEYS}.", f"bank lost {LOST_KEYS}.")
    ]


@pytest.mark.parametrize("stage", [before_move, after_move], ids=["live", "replaced"])
def test_only_a_live_clusters_validators_are_missed(stage):
    notices = stage("half-of-the-validators").clean_up(allowed=NOT_LIVE).proposal.notices
    warning = "Afterwards, 2 of 4 validators run and the quorum is 3, so the ledger stops."
    expected = [warning] if stage is before_move else []
    assert [one.text for one in notices if one.code == "voters-afterwards"] == expected


def test_only_the_voters_of_the_emptied_cluster_are_missed():
    notices = before_move().clean_up(allowed=NOT_LIVE).proposal.notices
    assert "voters-afterwards" not in [one.code for one in notices]


@pytest.mark.parametrize(
    ("has_uid", "responding", "has_homes", "is_refused"),
    [
        pytest.param(True, ("new",), True, False, id="its-uid-shows-a-copy"),
        pytest.param(False, ("new", "old", "east"), True, False, id="the-original-responds"),
        pytest.param(False, ("new",), False, False, id="no-uid-is-recorded"),
        pytest.param(False, ("new", "east"), True, True, id="it-may-be-the-original"),
    ],
)
def test_restored_records_only_show_a_copy_if_the_cluster_cannot_be_the_original(
    has_uid, responding, has_homes, is_refused
):
    model = after_drill()
    model.responding = responding
    if not has_uid:
        model.hide_uid("new")
    if not has_homes:
        model.record_homes("new")
    assert is_taken_for_live(model, "new") is is_refused


def test_a_disputed_cluster_is_only_emptied_if_its_rival_responds():
    model = before_move()
    model.scale("old", 0)
    model.record_homes("east", east=Home("east"), west=Home("new"))
    assert model.clean_up(allowed=("bank",)).successor == Home("new")
    model.responding = ("old", "east")
    assert is_taken_for_live(model)


def test_an_unconfirmed_move_may_be_the_live_cluster():
    assert is_taken_for_live(after_recovery("whole-besu"), "new")


def test_a_cluster_that_the_network_has_dropped_is_emptied():
    model = before_move()
    model.scale("old", 0)
    smaller = make_network("besu", {"mint": ("east", {"validators": 1, "members": 0})})
    model.deploy(smaller, forgotten=("west",)).enforce()
    model.record_homes("east", east=Home("east"))
    assert not is_taken_for_live(model)


def test_a_retired_cluster_is_refused_while_its_nodes_run():
    model = after_move()
    model.scale("old", 1)
    error = find_refusal(model.clean_up, allowed=("bank",))
    assert error.message == "Nodes of network pay are still running in context old. Nothing was changed."


MAY_HAVE_MOVED = "If cluster west has moved, use a kubeconfig that can also read the new cluster."
BACK_UP = f"Back up this data, and restore any organization that has not moved yet: {BACKUP_COMMAND}"


@pytest.mark.parametrize(
    ("is_deployed", "is_live_seen", "advice"),
    [
        (True, True, BACK_UP),
        (True, False, f"{MAY_HAVE_MOVED}\n{BACK_UP}"),
        (False, False, MAY_HAVE_MOVED),
        (False, True, "Keep this cluster until the live network has the data."),
    ],
    ids=["retired", "retired-and-alone", "copy-and-alone", "copy"],
)
def test_the_advice_about_a_last_copy_fits_the_cluster(is_deployed, is_live_seen, advice):
    model, context = (after_move(), "old") if is_deployed else (after_drill(), "new")
    if not is_live_seen:
        model.responding = (context, "east")
    model.add(context, make_object(CLAIM, "bank-bes", "wallet"))
    error = find_refusal(model.clean_up, context)
    assert (
        error.details[0] == "bank would lose volume bank-bes/wallet, which may hold data that bevel-tui does not manage"
    )
    assert error.remedy.splitlines()[:-1] == advice.splitlines()  # the last line offers the consent
    assert find_refusal(model.clean_up, context, allowed=("bank",)) is None


def test_a_shared_namespace_is_kept_and_only_the_networks_objects_are_deleted():
    model = after_move()
    model.add("old", make_object(CLAIM, "bank-bes", "theirs", mark_for("staging")))
    note = "Namespace bank-bes is kept because another network uses it."
    assert outline(model.clean_up()) == ({NAMESPACE}, (note,), BANK_DATA)


def test_a_supplied_secret_is_kept_with_its_namespace():
    model = after_move()
    model.add("old", make_object("Secret", "bank-bes", "wallet", {"annotations": {PREPARED: "true"}}))
    spared, staying, leftovers = outline(model.clean_up())
    assert (spared, leftovers) == ({NAMESPACE}, BANK_DATA)
    assert [note.partition(" is kept")[2] for note in staying] == [
        " with its namespace, because bevel-tui did not generate its content."
    ]


def test_the_data_of_a_release_that_another_tool_installed_is_kept():
    model = after_move()
    model.change("old", "Namespace", "bank-bes", metadata={"labels": {}})
    assert outline(model.clean_up()) == ({NAMESPACE}, (), BANK_DATA)
    model.add("old", make_release_record("bank-bes", "member-bank-1", None))
    note = "Release bank-bes/member-bank-1 in west is kept because another tool installed it."
    assert outline(model.clean_up()) == ({NAMESPACE, f"{NAMESPACE}/member-bank-1"}, (note,), set())


def test_a_foreign_gateway_does_not_protect_an_organizations_data():
    model = after_move()
    model.change("old", "Namespace", "bank-bes", metadata={"labels": {}})
    model.add("old", make_release_record("ingress-controller", "haproxy", None))
    assert {ref.name for ref in model.clean_up().leftovers} == BANK_DATA


def test_a_namespace_that_another_network_plans_to_use_keeps_its_data():
    model = after_move()
    staging = make_network("besu", {"bank": ("west", {"validators": 1, "members": 0})}, name="staging")
    records = {ref: obj for ref, obj in deploy(staging).objects_in("west").items() if ref.namespace == "bevel-tui"}
    model.objects_in("old").update(records)
    model.add("old", make_object(CLAIM, "bank-bes", "wallet"))  # would need consent if the namespace were deleted
    cleanup = model.clean_up()
    assert not cleanup.proposal.permit.allows("delete", NAMESPACE)
    assert cleanup.leftovers == ()


def test_a_namespace_with_restored_data_is_removed_although_the_plan_lacks_it():
    model = after_drill()
    namespace = make_object("Namespace", None, "late", {"labels": network_labels("pay")})
    model.add("new", namespace, make_object("Secret", "late", "keys", {"labels": {RESTORED_FOR: "pay"}}))
    removed = model.clean_up("new").proposal.removed
    assert [step.id for step in removed if step.kind == "namespace"] == ["west/late", NAMESPACE]


SNAPSHOTS_KEPT = (
    {NAMESPACE},
    ("Namespace bank-bes is kept because deleting it could delete its volume snapshots.",),
    BANK_DATA,
)
NOTHING_KEPT = (set(), (), set())


@pytest.mark.parametrize(
    ("policies", "expected"),
    [(["Retain"], NOTHING_KEPT), ([None], NOTHING_KEPT), (["Retain", "Delete"], SNAPSHOTS_KEPT)],
    ids=["retained", "not-bound-yet", "one-would-be-deleted"],
)
def test_a_namespace_is_kept_if_deleting_it_would_delete_a_snapshot(policies, expected):
    model = after_move()
    for number, policy in enumerate(policies):
        status = {"boundVolumeSnapshotContentName": f"content-{number}"} if policy else {}
        model.add("old", make_object("VolumeSnapshot", "bank-bes", f"snapshot-{number}", status=status))
        if policy:
            model.add(
                "old", make_object("VolumeSnapshotContent", None, f"content-{number}", spec={"deletionPolicy": policy})
            )
    assert outline(model.clean_up()) == expected


@pytest.mark.parametrize(
    ("error", "expected"),
    [(DENIED, SNAPSHOTS_KEPT), (UnknownKind(Code.CLUSTER_UNREACHABLE, "No such kind."), NOTHING_KEPT)],
    ids=["forbidden", "no-snapshot-api"],
)
def test_snapshots_that_cannot_be_listed_only_count_if_they_may_exist(error, expected):
    model = after_move()
    model.forbid("old", "VolumeSnapshot", "bank-bes", error)
    assert outline(model.clean_up()) == expected


def make_dns_controller(*arguments, namespace="dns"):
    container = {"name": "dns", "image": "registry.k8s.io/external-dns/external-dns:v0.15.0", "args": list(arguments)}
    return make_object(
        "Deployment", namespace, "external-dns", spec={"template": {"spec": {"containers": [container]}}}
    )


@pytest.mark.parametrize(
    "arguments",
    [["--source=service"], ["--source=ingress", "--policy=upsert-only"]],
    ids=["ignores-routes", "never-deletes"],
)
def test_the_gateway_is_kept_while_external_dns_runs(arguments):
    model = after_move()
    model.add("old", make_dns_controller(*arguments))
    assert outline(model.clean_up()) == (GATEWAY, (GATEWAY_KEPT,), set())


def test_a_cleanup_is_refused_if_external_dns_would_delete_the_records_of_the_routes():
    model = after_move()
    model.add("old", make_dns_controller("--source=service", "--source=ingress"))
    error = find_refusal(model.clean_up)
    assert (error.message, error.remedy) == (
        "external-dns dns/external-dns would delete the DNS records of the routes that this command removes. "
        "Nothing was changed.",
        "Uninstall it, or run it with --policy=upsert-only: kubectl --context old -n dns edit deployment external-dns",
    )


def test_external_dns_that_cannot_be_looked_for_needs_consent_and_keeps_the_gateway():
    model = after_move()
    model.failures["old", "Deployment"] = DENIED
    error = find_refusal(model.clean_up)
    assert (error.code, error.details) == (Code.DESTRUCTIVE, ("Denied.",))
    assert outline(model.clean_up(allowed=("dns-records",))) == (GATEWAY, (GATEWAY_KEPT,), set())


@pytest.mark.parametrize("is_forbidden", [False, True], ids=["seen", "forbidden"])
@pytest.mark.parametrize("has_gateway", [False, True], ids=["nothing-installed", "only-the-gateway"])
def test_external_dns_refuses_nothing_if_no_route_is_installed(has_gateway, is_forbidden):
    model = after_move()
    model.delete("old", "Secret", "sh.helm.release", "bank-bes" if has_gateway else None)
    model.change("old", "StatefulSet", metadata={"annotations": {"meta.helm.sh/release-name": "member-bank-1"}})
    model.add("old", make_dns_controller("--source=ingress"))
    if is_forbidden:
        model.failures["old", "Deployment"] = DENIED
    assert (GATEWAY_KEPT in model.clean_up().proposal.staying) is has_gateway


@shared_state
def deploy_with(gateway="haproxy", provider=None):
    dns = {"mode": "external-dns", **({"external_dns": {"provider": provider}} if provider else {})}
    fields = {"dns": dns} if gateway != "none" else {"clusters": [{"name": "west", "context": "old"}]}
    nodes = {"bank": ("west", {"validators": 1, "members": 0})}
    return deploy(make_network("besu", nodes, {"west": "old"}, gateway={"type": gateway}, **fields))


def test_a_network_without_a_gateway_has_no_routes_to_protect():
    model = deploy_with(gateway="none")
    model.add("old", make_dns_controller("--source=ingress"))
    assert model.clean_up(allowed=NOT_LIVE).proposal.staying == ()


def test_the_gateway_is_kept_if_the_preset_relies_on_an_external_dns_that_runs_elsewhere():
    cleanup = deploy_with().clean_up(allowed=NOT_LIVE)
    assert (cleanup.proposal.staying, list_removed(cleanup) & GATEWAY) == ((GATEWAY_KEPT,), set())


def test_the_networks_own_external_dns_is_removed_with_the_gateway_but_its_records_stay():
    model = deploy_with(provider="aws")
    model.add("old", make_dns_controller("--source=ingress", namespace="external-dns"))
    cleanup = model.clean_up(allowed=NOT_LIVE)
    shared = {step.id for step in cleanup.proposal.removed if not step.organization}
    assert shared == GATEWAY | {"west/external-dns", "west/external-dns/external-dns"}
    assert cleanup.proposal.staying == ()


def test_the_networks_own_external_dns_is_removed_even_if_another_one_keeps_the_gateway():
    model = deploy_with(provider="aws")
    model.add("old", make_dns_controller("--source=service"))
    cleanup = model.clean_up(allowed=NOT_LIVE)
    shared = {step.id for step in cleanup.proposal.removed if not step.organization}
    assert (shared, cleanup.proposal.staying) == (
        {"west/external-dns", "west/external-dns/external-dns"},
        (GATEWAY_KEPT,),
    )
