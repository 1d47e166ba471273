"""`handoff import`: the plan is the allowlist for an unsigned bundle, and only the clusters that need one store it."""

from dataclasses import replace

import pytest

from bevel_tui.clusters.options import RunOptions
from bevel_tui.clusters.state import received_bundles
from bevel_tui.clusters.state.bundle_file import Item
from bevel_tui.operations.deploy.backends import Backends
from bevel_tui.operations.deploy.handoff.bundle_import import Taken, check_against_plan, store_bundle
from bevel_tui.platforms.common.chain_id import with_chain_id
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.steps import ClusterFact
from tests.clusters.exchange.memory_consortium import (
    ADDRESS,
    CERTIFICATES,
    CHAIN_ID,
    DNS,
    add_consortium,
    alter,
    change_organization,
    list_handoffs,
    make_bundle_of,
    plan_for,
    see,
    sign,
)
from tests.operations.deploy.handoff.memory_operator import make_clusters

DOORMAN, NMS = CERTIFICATES["beta"]
NOT_FOR_YOU = "The handoff bundle is not intended for you."
NOT_NEEDED = "The handoff bundle contains material that this operator's plan does not need."


def export_for_beta(**changes):
    return alter(make_bundle_of(receivers=("beta",)), **changes)


def check(bundle, own=("beta",), ledger="corda", network=None):
    """Return the clusters that need a bundle, or the refusal's message and reasons."""
    try:
        return check_against_plan(network or see(ledger, *own), plan_for(ledger, *own), bundle).clusters
    except BevelError as error:
        assert error.code is Code.HANDOFF_REFUSED
        return error.message, *error.details


@pytest.mark.parametrize(
    ("changes", "reason"),
    [
        ({"network": "test"}, "it belongs to network test, not to trade"),
        ({"platform": "besu"}, "it belongs to a besu network, not to a corda network"),
        ({"receivers": ("gamma",)}, "it is for gamma; you are beta (see --as)"),
        ({"senders": ("beta",)}, "it comes from beta, which you deploy yourself (see --as)"),
        ({"senders": ("alpha", "delta")}, "it comes from delta, which is not an organization in the network"),
    ],
)
def test_a_bundle_must_be_addressed_to_this_operator_by_another(changes, reason):
    assert check(export_for_beta(**changes)) == (NOT_FOR_YOU, reason)


def test_an_operator_without_organizations_is_told_so():
    network = change_organization(see("corda", "beta"), "beta", managed=False)
    reason = "it is for beta; you do not deploy any organizations (see --as)"
    assert check(export_for_beta(), network=network) == (NOT_FOR_YOU, reason)


def test_a_bundle_that_was_edited_is_refused():
    message = "the handoff bundle has been modified: its digest does not match its content."
    assert check(export_for_beta().model_copy(update={"done": ()})) == (message,)


def change_item(handoff=DOORMAN, **values):
    item = export_for_beta().items[0]
    return export_for_beta(items=(Item.of(handoff, item.source.ref, item.values() | values),), done=())


REFUSALS = {
    "another's handoff": (
        lambda: change_item("handoff/doorman/alpha->gamma"),
        "handoff/doorman/alpha->gamma: the plan does not need this material from other operators",
    ),
    "another sender": (lambda: alter(change_item(), senders=("gamma",)), f"{DOORMAN}: this material cannot come from gamma"),
    "another source": (lambda: change_item(NMS), f"{NMS}: it comes from Secret alpha-ns/doorman-tls-certs"),
    "an extra entry": (
        lambda: change_item(extra=b"text"),
        f"{DOORMAN}: it contains data that is not allowed in a handoff bundle, or has the wrong format",
    ),
    "another's step": (lambda: export_for_beta(done=("south/dns",)), "south/dns: alpha has no such step in your plan"),
    "a handoff of another": (
        lambda: export_for_beta(items=(), senders=("gamma",), done=(DOORMAN,)),
        f"{DOORMAN}: gamma has no such step in your plan",
    ),
    "another's unplanned step": (
        lambda: export_for_beta(done=("south/gamma-ns/update",)),
        "south/gamma-ns/update: alpha has no such step in your plan",
    ),
    "another's address": (
        lambda: export_for_beta(addresses={"south": ADDRESS}),
        "address of cluster south: it is not the sender's cluster, or the address is not valid",
    ),
    "no IPv4 address": (
        lambda: export_for_beta(addresses={"east": "300.0.2.1"}),
        "address of cluster east: it is not the sender's cluster, or the address is not valid",
    ),
}  # fmt: skip


@pytest.mark.parametrize("case", REFUSALS)
def test_what_the_plan_does_not_allow_is_refused(case):
    make_bundle, reason = REFUSALS[case]
    assert check(make_bundle()) == (NOT_NEEDED, reason)


def test_an_operator_does_not_import_what_it_exports():
    item = make_bundle_of("indy", "alpha", ("beta",)).items[0]
    bundle = alter(make_bundle_of("indy", "beta", ("alpha",)), items=(item,))
    reason = f"{item.handoff}: the plan does not need this material from other operators"
    assert check(bundle, ("alpha",), "indy") == (NOT_NEEDED, reason)


def test_only_the_clusters_that_wait_for_its_content_need_a_bundle():
    own = ("beta", "gamma")
    assert check(export_for_beta(done=()), own) == ("west",)
    assert check(export_for_beta(items=(), done=(DNS,)), own) == ("south", "west")
    # only the sender's records explain the update, and the handoff's ID does not say in which cluster it is
    unneeded = export_for_beta(items=(), done=("east/alpha-ns/update", DOORMAN), addresses={"east": ADDRESS})
    assert check(unneeded, own) == ("The handoff bundle contains nothing that you need.",)


def test_an_address_is_needed_where_an_own_release_refers_to_it():
    bundle = alter(make_bundle_of("indy", "beta", ("alpha",)), items=(), done=())
    assert check(bundle, ("alpha", "gamma"), "indy") == ("east",)
    assert check(alter(bundle, receivers=("gamma",)), ("gamma",), "indy") == (
        "The handoff bundle contains nothing that you need.",
    )


def test_the_address_of_one_sender_is_not_needed_where_only_anothers_is():
    network, plan = see("indy", "alpha"), plan_for("indy", "alpha")
    genesis = next(step for step in plan.steps if step.id == "east/alpha-ns/genesis")
    fact = ClusterFact("gateway-address", cluster="south")
    plan = replace(
        plan, steps=tuple(replace(step, values={"address": fact}) if step is genesis else step for step in plan.steps)
    )
    bundle = alter(make_bundle_of("indy", "beta", ("alpha",)), items=(), done=(), senders=("beta", "gamma"))
    with pytest.raises(BevelError, match="nothing that you need"):
        check_against_plan(network, plan, bundle)


def test_in_a_consortium_all_own_clusters_keep_a_bundle_and_it_must_be_signed():
    own = ("beta", "gamma")
    network = add_consortium(see("corda", *own))
    assert check(sign(export_for_beta(items=(), done=())), own, network=network) == ("south", "west")
    assert check(export_for_beta(), own, network=network) == ("The bundle is rejected, because it is not signed.",)
    assert check(sign(), own) == ("The bundle is signed, but your preset has no `consortium` section.",)


def test_the_genesis_of_another_chain_is_refused_without_any_cluster():
    network = with_chain_id(see("besu", "beta"), 99)
    assert (
        check(make_bundle_of("besu"), ledger="besu", network=network)[0] == "The handoff bundle is for another chain."
    )


class Importer:
    def __init__(self, network, plan):
        self.network, self.plan = network, plan
        self.clusters = make_clusters(network)

    async def take(self, bundle, options=None):
        async def connect(context, kubeconfig):
            return self.clusters[context]

        return await store_bundle(self.network, self.plan, bundle, options, parts=Backends(connect=connect))


async def test_an_import_tells_which_clusters_did_not_have_the_bundle():
    importer = Importer(see("corda", "beta", "gamma"), plan_for("corda", "beta", "gamma"))
    assert await importer.take(make_bundle_of()) == Taken(("south", "west"), ("south", "west"))
    await received_bundles.forget(importer.clusters["west"], "trade")
    assert await importer.take(make_bundle_of()) == Taken(("south", "west"), ("west",))

    stored = await received_bundles.read([importer.clusters["west"]], "trade")
    assert sorted(stored.items) == list_handoffs(make_bundle_of().select_for(["beta", "gamma"]))


async def test_another_genesis_replaces_the_imported_one_only_with_consent():
    importer = Importer(with_chain_id(see("besu", "beta"), CHAIN_ID), plan_for("besu", "beta"))
    await importer.take(make_bundle_of("besu"))
    other = make_bundle_of("besu", text="other")
    with pytest.raises(BevelError, match="the genesis of a different ledger"):
        await importer.take(other)
    assert (await importer.take(other, RunOptions(allow_destructive=("genesis",)))).changed == ("west",)


async def test_a_signed_bundle_is_compared_with_the_one_in_the_clusters():
    importer = Importer(add_consortium(see("corda", "beta")), plan_for("corda", "beta"))
    await importer.take(sign(seconds=1))
    with pytest.raises(BevelError, match="it is older than"):
        await importer.take(sign())
