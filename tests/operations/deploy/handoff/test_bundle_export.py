"""`handoff export`: who may receive a bundle, which material is final, and what the clusters note about the export."""

from dataclasses import replace
from datetime import timedelta

import pytest

from bevel_tui.clusters.options import RunOptions
from bevel_tui.clusters.state import received_bundles
from bevel_tui.network.changes.history import OWN_KEYS, RecordedState, to_data
from bevel_tui.network.consortium.shared_record import RUNNING_PRESET
from bevel_tui.operations.deploy.backends import Backends
from bevel_tui.operations.deploy.handoff.bundle_content import NeededMaterial
from bevel_tui.operations.deploy.handoff.bundle_export import is_record_needed, make_bundle, share_record
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.labels import SIGNING_KEY_SECRET
from bevel_tui.records.operator_waits import OpenWork
from tests.clusters.exchange.memory_consortium import (
    ADDRESS,
    CERTIFICATES,
    DNS,
    NOTARY,
    REPORTED,
    SERVICES,
    START,
    add_consortium,
    change_organization,
    list_handoffs,
    make_bundle_of,
    plan_for,
    see,
    sign,
)
from tests.laws.sample_networks import make_network
from tests.operations.deploy.conftest import MemoryReachability
from tests.operations.deploy.handoff.memory_operator import complete_steps, make_clusters, make_network_for

DOORMAN, NMS = CERTIFICATES["beta"]


class Exporter:
    def __init__(self, ledger="corda", names=("alpha",), bundles="unsigned"):
        self.network = make_network_for(ledger, names, bundles)
        self.plan = plan_for(ledger, *names)
        self.clusters = make_clusters(self.network)
        self.reach = MemoryReachability()
        self.kubeconfigs = []

    def complete(self, *step_ids):
        complete_steps(self.clusters, self.plan, *step_ids)
        return self

    def change_step(self, step_id, **fields):
        steps = tuple(replace(step, **fields) if step.id == step_id else step for step in self.plan.steps)
        self.plan = replace(self.plan, steps=steps)

    async def export(self, *receivers, options=None, state=None):
        async def connect(context, kubeconfig):
            self.kubeconfigs.append(kubeconfig)
            return self.clusters[context]

        parts = Backends(connect=connect, reach=lambda network, options: self.reach)
        return await make_bundle(self.network, self.plan, receivers, options, recorded_state=state, parts=parts)

    async def find_refusal(self, *receivers):
        with pytest.raises(BevelError) as refusal:
            await self.export(*receivers)
        return refusal.value

    async def update_record(self, change, cluster="east"):
        await received_bundles.update(self.clusters[cluster], "trade", change)

    async def read_record(self):
        return await received_bundles.read(self.clusters.values(), "trade")


@pytest.fixture
def alpha():
    """Its network services run, but its notary and its domain are not ready."""
    return Exporter().complete(DOORMAN, NMS, SERVICES)


@pytest.mark.parametrize(
    ("own", "receivers", "message"),
    [
        ("alpha", (), "The handoff bundle needs a receiving organization."),
        ("alpha", ("beta", "delta"), "Network trade has no organization delta."),
        ("alpha", ("beta", "alpha"), "You deploy alpha yourself, so it does not need a handoff bundle."),
        ("beta", ("gamma",), "gamma needs no material from you."),
    ],
)
async def test_a_bundle_needs_a_receiver_of_another_operator_that_waits_for_something(own, receivers, message):
    refusal = await Exporter(names=(own,)).find_refusal(*receivers)
    assert (refusal.code, refusal.message) == (Code.USAGE, message)


async def test_a_bundle_has_what_is_ready_and_names_the_rest(alpha, tmp_path):
    kubeconfig = str(tmp_path / "config")
    bundle = await alpha.export("beta", options=RunOptions(kubeconfig=kubeconfig))
    assert (list_handoffs(bundle), bundle.done, set(bundle.pending)) == ([DOORMAN, NMS], (SERVICES,), {DNS, NOTARY})
    assert (bundle.signatures, bundle.memory, alpha.kubeconfigs) == ({}, {}, [kubeconfig])


async def test_an_empty_bundle_is_refused_with_everything_that_is_not_ready():
    refusal = await Exporter().complete(DOORMAN, NMS).find_refusal("beta")
    assert (refusal.code, refusal.message) == (Code.HANDOFF_EMPTY, "Nothing is ready for beta yet.")
    assert set(refusal.details) == {f"not ready: {step_id}" for step_id in (DOORMAN, NMS, *REPORTED)}


@pytest.mark.parametrize(
    ("kind", "name", "change"),
    [
        ("Secret", "sh.helm.release.v1.alpha.v1", {"metadata": {"labels": {"status": "failed"}}}),
        ("StatefulSet", "corda-network-service-alpha-nms", {"status": {"readyReplicas": 0}}),
    ],
    ids=["the release has failed", "a pod is not ready"],
)
async def test_material_is_not_final_before_its_release_works(alpha, kind, name, change):
    alpha.complete(NOTARY).clusters["east"].edit(kind, "alpha-ns", name, change)
    bundle = await alpha.export("beta")
    assert (bundle.items, bundle.done) == ((), (NOTARY,))


async def test_a_handoff_whose_source_is_missing_stays_pending(alpha):
    alpha.change_step(SERVICES, produces=())
    alpha.clusters["east"].remove("v1", "Secret", "alpha-ns", "nms-tls-certs")
    assert list_handoffs(await alpha.export("beta")) == [DOORMAN]


@pytest.mark.parametrize(
    ("need", "place"),
    [
        ("east/alpha-ns", ("Namespace", None, "alpha-ns")),
        ("east/alpha-ns/secret/corda-passwords", ("Secret", "alpha-ns", "corda-passwords")),
    ],
)
async def test_a_handoff_waits_for_each_own_step_that_it_needs(alpha, need, place):
    # The receiver's namespace is not ours to check, and a check leaves nothing that could be looked at.
    alpha.change_step(NMS, needs=(SERVICES, need, "west/beta-ns", "east/check"))
    assert list_handoffs(await alpha.export("beta")) == [DOORMAN]
    alpha.clusters["east"].add(*place)
    assert list_handoffs(await alpha.export("beta")) == [DOORMAN, NMS]


@pytest.mark.parametrize(("delay", "done"), [(0, {SERVICES, DNS}), (60, {SERVICES})], ids=["resolves", "no records"])
async def test_a_domain_is_done_once_it_leads_to_the_gateway(alpha, delay, done):
    alpha.complete("east/address").reach.delay = delay
    assert set((await alpha.export("beta")).done) == done


async def test_an_address_is_exported_once_the_gateway_has_one():
    beta = Exporter("indy", ("beta",))
    assert {"not ready: west/address", "not ready: address of cluster west"} < set(
        (await beta.find_refusal("alpha")).details
    )
    bundle = await beta.complete("west/address").export("alpha")
    assert (bundle.addresses, bundle.done) == ({"west": ADDRESS}, ("west/address",))


@pytest.mark.parametrize("kind", ["handoffs", "reports", "addresses", "past steps"])
async def test_any_one_kind_of_material_is_worth_a_bundle(kind):
    exporter = Exporter("indy", ("beta",))
    steps = [step for step in exporter.plan.steps if kind == "handoffs" or not hasattr(step, "crossing")]
    if kind != "reports":
        steps = [replace(step, needs=()) for step in steps]
    if kind != "addresses":
        steps = [replace(step, values={}) if hasattr(step, "values") else step for step in steps]
    if kind == "past steps":
        steps = [
            replace(step, once=True, origin="own") if step.id == "west/beta-ns/genesis" else step for step in steps
        ]
    exporter.plan = replace(exporter.plan, steps=tuple(steps))
    assert (await exporter.find_refusal("alpha")).code is Code.HANDOFF_EMPTY


async def test_an_export_settles_only_what_it_has_delivered_to_its_receivers(alpha):
    def note_work(content):
        content.unexported |= {"beta": [DOORMAN, NOTARY], "gamma": [SERVICES]}
        content.open_work |= dict.fromkeys(("alpha", "neighbour"), OpenWork(unsent=("beta", "gamma")))

    await alpha.update_record(note_work)
    await alpha.export("beta")
    record = await alpha.read_record()
    assert (record.unexported, record.items) == ({"beta": [NOTARY], "gamma": [SERVICES]}, {})
    assert {name: work.unsent for name, work in record.open_work.items()} == {
        "alpha": ("gamma",),
        "neighbour": ("beta", "gamma"),
    }
    assert record.done == {}


async def test_a_user_who_may_only_read_can_export(alpha):
    await alpha.update_record(lambda content: content.unexported.update(beta=[DOORMAN]))
    alpha.clusters["east"].forbidden.add(("write", "ConfigMap"))
    assert list_handoffs(await alpha.export("beta")) == [DOORMAN, NMS]


def state_terms(sender, **options):
    return lambda content: content.add(
        sign(make_bundle_of("corda", sender, ("gamma",)), **options).select_for([sender])
    )


async def test_a_signed_bundle_is_worth_sending_for_its_terms_and_follows_the_operators_newest_one():
    operator = Exporter(names=("beta", "gamma"), bundles="signed")
    await operator.update_record(state_terms("beta", seconds=7200, number=3), "west")
    await operator.update_record(lambda content: content.add(sign(senders=("gamma",), items=(), done=())), "west")

    bundle = await operator.export("alpha")
    assert (list(bundle.signatures), bundle.revision.number) == (["beta", "gamma"], 3)
    assert bundle.created == START + timedelta(seconds=7201)
    assert (await operator.export("alpha")).created == START + timedelta(seconds=7202)


@pytest.mark.parametrize("deployed", ["nothing", "another preset", "a statement without terms"])
async def test_only_the_deployed_preset_is_signed(deployed):
    beta = Exporter(names=("beta",), bundles="signed")
    if deployed == "another preset":
        await beta.update_record(state_terms("beta"), "west")
        beta.network = change_organization(beta.network, "gamma", namespace="moved")
    elif deployed == "a statement without terms":
        statement = sign(senders=("beta",)).model_copy(update={"revision": None})
        await beta.update_record(lambda content: content.add(statement), "west")
    refusal = await beta.find_refusal("alpha")
    assert (refusal.code, refusal.message) == (Code.HANDOFF_EMPTY, "You have not deployed this preset yet.")


async def test_a_lost_signing_key_is_named():
    beta = Exporter(names=("beta",), bundles="signed")
    await beta.update_record(state_terms("beta"), "west")
    beta.clusters["west"].remove("v1", "Secret", "beta-ns", SIGNING_KEY_SECRET)
    refusal = await beta.find_refusal("alpha")
    assert (refusal.code, refusal.message) == (Code.SIGNING_KEY, "beta has no signing key in cluster west.")


def record_growth():
    """Return the record of a network that gamma has joined later."""
    return RecordedState.of(make_network("corda", members=("alpha", "beta"))).after(make_network("corda"))


async def test_the_record_is_sent_only_to_a_receiver_that_needs_it(alpha):
    assert (await alpha.export("gamma", state=record_growth())).memory == share_record(record_growth())
    assert (await alpha.export("gamma", state=RecordedState.of(alpha.network))).memory == {}


def test_a_receiver_needs_the_record_unless_the_preset_explains_everything():
    network = see("corda", "alpha")
    needed = NeededMaterial.find(network, plan_for("corda", "alpha"), ["alpha"], ["gamma"])
    founded = RecordedState.of(network)
    unexplained = replace(needed, reported=(*needed.reported, replace(needed.reported[0], id="east/alpha-ns/update")))

    assert not is_record_needed(add_consortium(network), needed, None)
    assert not is_record_needed(network, needed, founded)
    assert is_record_needed(add_consortium(network), needed, founded)
    assert is_record_needed(network, needed, record_growth())
    assert is_record_needed(network, unexplained, founded)
    assert is_record_needed(change_organization(network, "beta", cluster="nowhere"), needed, founded)


def test_a_shared_record_has_the_running_preset_but_not_this_operators_progress():
    state = record_growth()
    assert share_record(None) == {}
    assert to_data(state).keys() & OWN_KEYS
    assert share_record(state).keys() == (to_data(state).keys() - OWN_KEYS) | {RUNNING_PRESET}
