"""Creating, rotating and replacing signing keys, and the Secret and namespace in which they are kept."""

import pytest

from bevel_tui.clusters.exchange.signing_keys import claim_unused_key, read_key
from bevel_tui.clusters.options import RunOptions
from bevel_tui.network.consortium.signatures import SigningKey
from bevel_tui.operations.deploy.handoff.create_keys import OrganizationKey, create_keys
from bevel_tui.platforms.common.organizations import find_organization
from bevel_tui.records.consortium import Consortium
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.labels import NETWORK, SIGNING_KEY_SECRET, network_labels
from tests.clusters.exchange.memory_consortium import ID, KEYS, add_consortium, plan_for, see
from tests.clusters.exchange.patchable_cluster import PatchableCluster, route_connections
from tests.laws.sample_networks import SITES


@pytest.fixture
def clusters(monkeypatch):
    clusters = {name: PatchableCluster(name) for name in SITES}
    route_connections(monkeypatch, clusters)
    return clusters


def add_key(cluster, key=KEYS["beta"], network="trade", namespace_of=None):
    cluster.add("Namespace", None, "beta-ns", metadata={"labels": network_labels(namespace_of or network)})
    metadata = {"labels": network_labels(network), "managedFields": [{"manager": "kubectl"}]}
    cluster.add("Secret", "beta-ns", SIGNING_KEY_SECRET, metadata=metadata, data=key.to_data())


async def read_stored_key(clusters, name):
    organization = find_organization(see("corda"), name)
    return await read_key(clusters[organization.cluster], see("corda"), organization)


async def change_key(network, change, known_id=ID):
    (key,) = await create_keys(network, change, RunOptions(), known_id)
    return key


async def test_each_selected_organization_gets_a_key_and_only_the_founder_proposes_an_id(clusters):
    network = see("corda", "alpha", "beta")
    alpha, beta = await create_keys(network, "create", RunOptions(), "")
    stored = [(await read_stored_key(clusters, name)).public_keys[0] for name in ("alpha", "beta")]
    assert alpha == OrganizationKey("alpha", stored[0], True, False, Consortium(id=alpha.consortium_id).id)
    assert beta == OrganizationKey("beta", stored[1], True, False, "")
    assert clusters["south"].objects == {}

    again, _ = await create_keys(network, "create", RunOptions(), "")
    assert again == OrganizationKey("alpha", stored[0], False, False, alpha.consortium_id)


async def test_the_founder_keeps_an_id_that_is_already_known(clusters):
    assert (await change_key(see("corda", "alpha"), "create")).consortium_id == ID


async def test_the_namespace_is_created_as_a_deployment_would_create_it(clusters):
    await change_key(see("corda", "beta"), "create")
    step = next(step for step in plan_for("corda", "beta").steps if step.id == "west/beta-ns")
    assert clusters["west"].writes == [("create", "Namespace", "beta-ns"), ("create", "Secret", SIGNING_KEY_SECRET)]
    assert clusters["west"].find("Namespace", None, "beta-ns").labels == dict(step.labels) | network_labels("trade")


async def test_a_user_who_cannot_create_namespaces_can_use_an_existing_one(clusters):
    clusters["west"].add("Namespace", None, "beta-ns")
    clusters["west"].forbidden.add(("write", "Namespace"))
    assert (await change_key(see("corda", "beta"), "create")).is_new


async def test_nobody_creates_the_keys_of_all_organizations(clusters):
    with pytest.raises(BevelError) as refusal:
        await change_key(see("corda"), "create")
    assert (refusal.value.code, [cluster.writes for cluster in clusters.values()]) == (Code.USAGE, [[], [], []])


async def test_an_agreed_key_is_kept(clusters):
    add_key(clusters["west"])
    key = await change_key(add_consortium(see("corda", "beta")), "create")
    assert (key, clusters["west"].writes) == (OrganizationKey("beta", KEYS["beta"].public_keys[0], False, True, ID), [])


@pytest.mark.parametrize(("change", "predecessors"), [("rotate", KEYS["beta"].public_keys), ("replace", [])])
async def test_only_a_rotated_key_follows_the_agreed_one(clusters, change, predecessors):
    add_key(clusters["west"])
    key = await change_key(add_consortium(see("corda", "beta")), change)
    assert (await read_stored_key(clusters, "beta")).public_keys == [*predecessors, key.public_key]
    assert (key.is_new, key.is_agreed) == (True, change == "rotate")
    assert "managedFields" not in clusters["west"].find("Secret", "beta-ns", SIGNING_KEY_SECRET).meta


@pytest.mark.parametrize("lack", ["no key", "another key", "no consortium"])
async def test_only_an_agreed_key_can_vouch_for_a_successor(clusters, lack):
    network = add_consortium(see("corda", "beta"))
    if lack != "no key":
        add_key(clusters["west"], SigningKey.generate() if lack == "another key" else KEYS["beta"])
    if lack == "no consortium":
        network = network.model_copy(update={"consortium": None})
    with pytest.raises(BevelError) as refusal:
        await change_key(network, "rotate")
    assert (refusal.value.code, clusters["west"].writes) == (Code.SIGNING_KEY, [])


async def test_a_key_from_before_the_network_was_renamed_is_claimed_with_its_namespace(clusters):
    west = clusters["west"]
    add_key(west, network="draft")
    west.add_secret("beta-ns", "pull-secret", {})
    assert not (await change_key(see("corda", "beta"), "create")).is_new
    owners = [
        one.labels[NETWORK]
        for one in (west.find("Namespace", None, "beta-ns"), west.find("Secret", "beta-ns", SIGNING_KEY_SECRET))
    ]
    assert owners == ["trade", "trade"]


@pytest.mark.parametrize(
    ("situation", "patched"),
    [("another network runs there", []), ("no labels", []), ("a third network's namespace", ["Secret"])],
)
async def test_what_another_network_uses_is_not_claimed(clusters, situation, patched):
    west, network = clusters["west"], see("corda", "beta")
    add_key(west, network="draft", namespace_of="third" if situation == "a third network's namespace" else None)
    if situation == "another network runs there":
        west.add_secret("beta-ns", "sh.helm.release.v1.init.v1", {}, labels={"owner": "helm"})
    elif situation == "no labels":
        west.edit("Secret", "beta-ns", SIGNING_KEY_SECRET, {"metadata": {"labels": {NETWORK: None}}})

    await claim_unused_key(west, network, find_organization(network, "beta"))
    assert [kind for _, kind, _ in west.writes] == patched
