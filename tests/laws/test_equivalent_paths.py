"""Every way to a state gets the same answer: lost records, `--as`, a purge, a rollback, and a yes that has aged."""

from __future__ import annotations

import json
from dataclasses import replace
from itertools import product

import pytest

from bevel_tui.interop.export.export_rules import list_differing_releases
from bevel_tui.network.ledger.services import list_ledger_nodes, list_services
from bevel_tui.network.ledger.stop_rule import find_shortfall_after_removal
from bevel_tui.network.ownership import seen_by
from bevel_tui.operations.deploy.confirm import merge_decisions
from bevel_tui.operations.deploy.recording.founding_record import build_initial_record
from bevel_tui.operations.deploy.run.network_records import find_outdated_records
from bevel_tui.plan.chart_manifests import manifests
from bevel_tui.plan.decide.consent import describe_shown, require_consent
from bevel_tui.plan.observed import fingerprints, stored_records
from bevel_tui.plan.observed.cluster_identities import SYSTEM
from bevel_tui.plan.observed.observed_state import (
    Forbidden,
    NoAnswer,
)
from bevel_tui.plan.removal_order import removal_needs, removal_order
from bevel_tui.plan.step_queries import put_needs_first
from bevel_tui.platforms.besu.genesis import build_additions
from bevel_tui.platforms.common.membership import list_nodes
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.labels import HOME, RESTORED
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import ObjectRef, ReleaseStep
from tests.laws import sample_networks
from tests.laws.cluster_model import ClusterModel
from tests.marks import repeat_except
from tests.platforms.networks import besu

LONDON = {"evm_version": "london", "block_period": 6}
NAMES = ("mint", "buyer", "seller", "carrier")


def chain(validators=(1, 1), rpc="public", **settings):
    organizations = [
        {"name": name, "cluster": "west" if index else "east", "besu": {"validators": count, "members": int(not count)}}
        for index, (name, count) in enumerate(zip(NAMES, validators, strict=False))
    ]
    return besu(platform=settings, organizations=organizations, exposure={"rpc": rpc}, access="public")


class Chain(ClusterModel):
    """A world whose nodes have their start scripts, and whose genesis has its rules."""

    def __init__(self, *networks):
        super().__init__()
        self.height = 700
        for network in networks:
            self.deploy(network).enforce()
            self.ledger_lists = {"validators": {name: "" for _, name in list_nodes(network, "validator")}}

    def evaluate(self, rule, network, clusters=None):
        return super().evaluate(lambda running: rule(replace(running, time=1_800_000_000)), network, clusters)

    def _install(self, proposal, step):
        super()._install(proposal, step)
        if not isinstance(step, ReleaseStep) or step.chart != "besu-node":
            return
        objects = self.objects_in(proposal.running.clusters[step.cluster].context)
        status = {"observedGeneration": 1, "replicas": 1, "readyReplicas": 1, "updatedReplicas": 1}
        for obj in manifests(step):
            if obj["kind"] == "StatefulSet":
                objects[ObjectRef("apps/v1", "StatefulSet", obj["metadata"]["name"], step.namespace)] = obj | {
                    "status": status
                }
        founded = proposal.new_record.founding.platform
        config = build_additions(founded).get("config", {})
        config |= {
            "chainId": founded.chain_id,
            "qbft": {**config.get("qbft", {}), "blockperiodseconds": founded.block_period},
        }
        genesis = {"config": config, "gasLimit": hex(founded.gas_limit or 0x1FFFFFFFFFFFFF)}
        ref = ObjectRef("v1", "ConfigMap", "besu-genesis", step.namespace)
        objects[ref] = {
            "apiVersion": "v1",
            "kind": "ConfigMap",
            "metadata": {"name": ref.name, "namespace": ref.namespace},
            "data": {"genesis.json": json.dumps(genesis)},
        }

    def delete_everywhere(self, is_lost):
        for context in list(self.objects):
            self.delete_objects(context, is_lost)

    def begin(self, network):
        """Store what a run stores before its first step, and return its proposal."""
        proposal = self.propose(network)
        record = self.evaluate(lambda running: build_initial_record(proposal, running, is_changing=True), network)
        for name, documents in find_outdated_records(proposal, record, None).items():
            self.objects_in(network.cluster(name).context).update({KubeObject(each).ref: each for each in documents})
        return proposal


def list_node_values(proposal):
    return {step.id: step.values for step in proposal.plan.steps if getattr(step, "chart", "") == "besu-node"}


def list_refused(proposal):
    return [each.effect.code or each.effect.action for each in proposal.refusals if each.row.outcome == "refuse"]


# ---------------------------------------------------------------- what runs outweighs the record

HISTORIES = {
    "fork": [{"evm_version": "prague"}],
    "blocks, then times": [
        {"block_period": 3},
        {"block_period": 4},
        {"evm_version": "osaka", "empty_block_period": 20},
    ],
    "gas": [{"gas_limit": 50_000_000}],
}


@pytest.mark.parametrize(
    ("history", "lost"),
    repeat_except(
        product(HISTORIES, ["all", "founding", "later"]),
        ("fork", "all"),
        ("gas", "founding"),
        ("blocks, then times", "later"),
    ),
)
def test_nodes_keep_their_rules_without_the_record(history, lost):
    model = Chain(chain(**LONDON))
    first_records = {uid: {r: o for r, o in each.items() if r.namespace == HOME} for uid, each in model.objects.items()}
    for edit in HISTORIES[history]:
        last = model.deploy(chain(**edit))
    if lost == "later":
        for uid, records in first_records.items():
            model.objects[uid] |= records
    else:
        model.delete_everywhere(lambda ref: ref.namespace == HOME and (lost == "all" or "founding" in ref.name))
    recovered = model.deploy(chain())
    assert recovered.error is None and list_node_values(recovered) == list_node_values(last)
    assert recovered.network.platform.model_dump() == last.network.platform.model_dump()
    assert list_node_values(model.propose(chain())) == list_node_values(last)


def test_lost_records_allow_no_other_genesis():
    model = Chain(chain(**LONDON), chain(evm_version="cancun"))
    model.delete_everywhere(lambda ref: ref.namespace == HOME)
    assert list_refused(model.propose(chain(**LONDON))) == ["rule-is-fixed"]
    assert list_refused(model.propose(chain(chain_id=99))) == ["set-field"]


@pytest.mark.parametrize("closed", [{"rpc": "token"}, {"node_allowlist": True}])
def test_lost_records_open_nothing_silently(closed):
    model = Chain(chain(**closed))
    model.delete_everywhere(lambda ref: ref.namespace == HOME)
    opened = model.propose(chain(rpc="public", node_allowlist=False))
    assert list_refused(opened) == ["access-widens"]
    assert model.propose(chain(**closed)).error is None


def test_lost_records_let_no_node_be_forgotten():
    model = Chain(chain((1, 1, 1)))
    model.delete_everywhere(lambda ref: ref.namespace == HOME)
    for objects in model.objects.values():
        for ref in objects:
            if ref.kind == "PersistentVolumeClaim":
                objects[ref]["metadata"]["annotations"] = {fingerprints.ANNOTATION: fingerprints.format_mark("net", {})}
    assert model.propose(chain((1, 1, 1))).error is None
    assert list_refused(model.propose(chain((1, 1)))) == ["forget-nodes"]
    assert model.propose(chain((1, 1)), allowed=("quorum",)).error is None
    founder_alone = chain((1,)).model_copy(update={"clusters": chain().clusters[:1]})
    model.ledger_lists = None
    assert model.propose(founder_alone).error is None  # no node answers
    model.ledger_lists = {"validators": dict.fromkeys(("0x1", "0x2", "0x3"), "")}
    assert list_refused(model.propose(founder_alone)) == ["forget-nodes"]
    assert model.propose(chain((1, 1, 1))).error is None


def test_an_export_names_what_it_lacks_or_is_refused():
    model = Chain(chain(**LONDON))
    assert list_differing_releases(model.propose(chain(), "read")) == []
    model.deploy(chain((1, 1, 0), block_period=2))
    with pytest.raises(BevelError) as raised:
        list_differing_releases(model.propose(chain((1, 1, 0)), "read"))
    assert raised.value.code is Code.DESTRUCTIVE
    grown = Chain(chain((1, 0)), chain((2, 0)))
    assert "east/mint-bes/genesis" in list_differing_releases(grown.propose(chain((2, 0)), "read"))


def test_a_stopped_chain_does_not_start_without_its_rules():
    model = Chain(chain(**LONDON), chain(evm_version="cancun"))
    stop = model.propose(chain(), "destroy")
    assert not [step for step in stop.removed if step.kind == "secret" and "rules" in step.name]
    model.stop(chain())
    assert model.propose(chain()).error is None
    model.delete_everywhere(lambda ref: ref.namespace == HOME)
    assert list_refused(model.propose(chain(evm_version="cancun"))) == ["rules-are-lost"]
    assert model.propose(chain(), "destroy", purge=True).error is None


def test_a_genesis_binds_keys_before_the_records_do():
    model, network = Chain(), chain(chain_id=41)
    begun = model.begin(network)
    for step in begun.plan.steps:
        if step.kind != "release" or step.id == "east/mint-bes/genesis":
            model._install(begun, step)
    assert model.propose(network).error is None
    model.delete_everywhere(lambda ref: "buyer-bes" in (ref.namespace, ref.name))
    assert [(each.effect.action, each.effect.name) for each in model.propose(network).refusals] == [
        ("create-keys", "genesis")
    ]
    assert model.propose(network, allowed=("genesis",)).error is None


def test_a_sole_validator_with_a_restored_volume_needs_consent():
    model = Chain(chain((1, 0)))
    model.delete_everywhere(lambda ref: "v1.validator" in ref.name)
    model.delete_everywhere(lambda ref: ref.kind == "StatefulSet" and "validator" in ref.name)
    assert model.propose(chain((1, 0))).error is None
    for objects in model.objects.values():
        for ref in objects:
            if ref.kind == "PersistentVolumeClaim" and "validator" in ref.name:
                objects[ref]["metadata"]["annotations"] = {RESTORED: "2026-03-01T00:00:00Z"}
    assert [each.effect.name for each in model.propose(chain((1, 0))).refusals] == ["older-volume"]
    assert model.propose(chain((1, 0)), allowed=("older-volume",)).error is None


def test_an_omitted_setting_that_stays_is_named():
    model = Chain(chain())
    assert not model.propose(chain()).notices
    model.deploy(chain(gas_limit=7_000_000))
    assert [(each.code, "7000000" in each.text) for each in model.propose(chain()).notices] == [("setting-kept", True)]
    assert not model.propose(chain(gas_limit=7_000_000)).notices


# ---------------------------------------------------------------- a part of the network


@pytest.mark.parametrize(
    ("edit", "code"),
    [(chain(evm_version="cancun"), "change-part"), (chain((1, 0)), "organization-needed")],
    ids=["rules", "removal"],
)
def test_one_organization_cannot_finish_a_joint_change(edit, code):
    model, allowed = Chain(chain(**LONDON)), ("validator-buyer-1",)
    assert set(list_refused(model.propose(edit, allowed=allowed, left_alone=("buyer",)))) == {code}
    assert model.propose(edit, allowed=allowed).error is None


def purge(model, network, name, **options):
    return model.propose(seen_by(network, [name]), "destroy", purge=True, **options)


def test_a_purge_needs_consent_only_for_the_others_quorum():
    network = chain((1, 1, 1, 1))
    model = Chain(network)
    assert model.propose(network, "destroy", purge=True).error is None
    for name, expected in (("carrier", []), ("seller", ["quorum-lost"]), ("buyer", []), ("mint", [])):
        assert list_refused(purge(model, network, name)) == expected
        assert purge(model, network, name, allowed=("quorum",)).error is None
        model.delete_everywhere(lambda ref, name=name: f"{name}-bes" in (ref.namespace, ref.name))


@pytest.mark.parametrize(
    ("ledger", "needed", "spare"),
    [("fabric", "beta", "gamma"), ("quorum", "alpha", "beta"), ("indy", "beta", "gamma"), ("corda", "alpha", "beta")],
)
def test_every_ledger_keeps_its_quorum_in_a_purge(ledger, needed, spare):
    model, network = sample_networks.deploy_in_turn((ledger,)), sample_networks.make_network(ledger)
    assert list_refused(purge(model, network, needed)) == ["quorum-lost"]
    assert purge(model, network, spare).error is None


@pytest.mark.parametrize(("validators", "expected"), [((1, 1), ["ledger-stops"]), ((1, 0), [])])
def test_a_stop_that_halts_the_others_is_announced(validators, expected):
    proposal = Chain(chain(validators)).propose(seen_by(chain(validators), ["buyer"]), "destroy")
    assert proposal.error is None and [effect.code for effect in proposal.effects] == expected


@pytest.mark.parametrize("ledger", ["besu", "fabric"])
def test_lost_records_do_not_hide_a_lost_quorum(ledger):
    model, network = sample_networks.deploy_in_turn((ledger,)), sample_networks.make_network(ledger)
    for site in sample_networks.SITES:
        model.delete_records(site)
    assert list_refused(purge(model, network, "alpha" if ledger == "besu" else "beta")) == ["quorum-lost"]


@pytest.mark.parametrize(("validators", "expected"), [((1, 1), ["ledger-stops"]), ((1, 0), [])])
def test_a_resumption_without_a_quorum_is_announced(validators, expected):
    model = Chain(chain(validators))
    assert not model.propose(chain(validators), left_alone=("buyer",)).effects
    model.stop(chain(validators))
    assert [effect.code for effect in model.propose(chain(validators), left_alone=("buyer",)).effects] == expected


def test_a_chain_with_an_open_change_has_a_removal_order():
    model = Chain(chain(**LONDON))
    model.begin(chain(evm_version="cancun"))
    steps = model.propose(chain(), "destroy").all_steps
    assert len(put_needs_first(removal_needs(steps))) == len(removal_order(steps))


def test_a_forgotten_cluster_does_not_remain():
    model = Chain(chain())
    assert model.propose(chain(), "destroy", purge=True, forgotten=("west",)).error is None


def test_a_node_of_unknown_state_does_not_permit_a_removal():
    leaving = list_ledger_nodes(chain((1, 1, 1)))[-1]
    services = list_services(chain((1, 1)))
    first, second = list_ledger_nodes(chain((1, 1)))
    assert find_shortfall_after_removal(services, leaving, {first: "working", second: "working"}) is None
    for states in ({first: "working", second: "unknown"}, {first: "working"}):
        assert find_shortfall_after_removal(services, leaving, states).missing == {second: "unknown"}


# ---------------------------------------------------------------- the right clusters


@pytest.mark.parametrize("is_purge", [False, True])
def test_a_file_of_another_ledger_removes_nothing(is_purge):
    model = Chain(chain(chain_id=5))
    proposal = model.propose(chain(chain_id=6), "destroy", purge=is_purge)
    assert list_refused(proposal) == ["use-ledger"] and not proposal.permit.grants
    edited = model.propose(chain((1, 0), chain_id=5, block_period=3), "destroy", purge=is_purge)
    assert edited.error is None


class WithoutIdentity(dict):
    def __init__(self, answers, failure):
        self.answers, self.failure = answers, failure

    def __contains__(self, question):
        return question in self.answers

    def __missing__(self, question):
        return self.failure if getattr(question, "ref", None) == SYSTEM else self.answers[question]


def propose_without_identity(model, failure, name):
    evaluate = type(model).evaluate
    model.evaluate = lambda rule, network: evaluate(
        model, lambda running: rule(replace(running, answers=WithoutIdentity(running.answers, failure))), network
    )
    return model.propose(chain(), name, purge=name == "destroy")


def test_a_guard_without_an_answer_deletes_nothing():
    with pytest.raises(NoAnswer):
        propose_without_identity(Chain(chain()), NoAnswer(Code.CLUSTER_UNREACHABLE, "500"), "destroy")


def test_few_rights_allow_a_backup_but_no_swapped_contexts():
    model, forbidden = Chain(chain()), Forbidden(Code.ACCESS_DENIED, "403")
    assert propose_without_identity(model, forbidden, "operate").error is None
    east, west = (cluster.context for cluster in chain().clusters)
    model.cluster_by_context = {east: west, west: east}
    assert set(list_refused(propose_without_identity(model, forbidden, "destroy"))) == {"use-cluster"}


# ---------------------------------------------------------------- a yes


@pytest.mark.parametrize("colleague", [chain(rpc="token"), chain(node_allowlist=True), chain((1, 1, 0))])
def test_a_yes_holds_only_while_nothing_is_new(colleague):
    model, mine = Chain(chain()), chain((1, 1, 0, 0))
    shown = describe_shown(model.propose(mine))
    require_consent(model.propose(mine, shown=shown))
    model.deploy(colleague).enforce()
    with pytest.raises(BevelError) as raised:
        require_consent(model.propose(mine, shown=shown))
    assert raised.value.code is Code.CONFIRMATION


@pytest.mark.parametrize("typed", [(), ("quorum",), ("genesis",), ("mint",)])
def test_an_effect_that_was_not_shown_needs_a_new_yes(typed):
    model = Chain(chain(rpc="token"))
    shown = replace(describe_shown(model.propose(chain())), effects=frozenset())
    with pytest.raises(BevelError, match="has changed"):
        require_consent(model.propose(chain(), shown=shown, allowed=typed))


def test_a_refusal_under_the_lease_stops_the_run():
    model = Chain(chain())
    first = model.propose(chain())
    assert merge_decisions(first, model.propose(chain()), ["east", "west"]).permit.grants
    model.delete_everywhere(lambda ref: "buyer-bes" in (ref.namespace, ref.name))
    with pytest.raises(BevelError) as raised:
        merge_decisions(first, model.propose(chain()), ["east", "west"])
    assert raised.value.code is Code.DESTRUCTIVE


def test_another_stored_preset_under_the_lease_stops_the_run():
    model = Chain(chain())
    first, ref = model.propose(chain()), stored_records.inventory_ref(chain().name)
    objects = model.objects_in(chain().cluster("east").context)
    objects[ref] = {
        **objects[ref],
        "data": {**objects[ref]["data"], "network.yaml": objects[ref]["data"]["network.yaml"] + "\n"},
    }
    with pytest.raises(BevelError) as raised:
        merge_decisions(first, model.propose(chain()), ["east"])
    assert raised.value.code is Code.LEASE_HELD
