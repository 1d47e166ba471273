"""The shared networks really have the past that `tests/past.py` describes, and it does not disturb their operators."""

import base64
import json
import shutil

import pytest
from cryptography import x509

from bevel_tui import api
from bevel_tui.records.objects import KubeObject
from bevel_tui.sandbox.ledgers.ethereum.chain import Ledger
from bevel_tui.sandbox.ledgers.fabric import blocks
from bevel_tui.sandbox.workloads.service_backends import find_pod_component
from bevel_tui.system import locations
from tests.consortium.operators import MEMBERS
from tests.past import mark_past, with_past

pytestmark = pytest.mark.sandbox

on_both_ledgers = pytest.mark.parametrize(
    "ledger", [pytest.param(ledger, marks=mark_past(ledger)) for ledger in ("fabric", "besu")]
)


def read_current_value(past, entry):
    return past.consortium.read_secret(entry.organization, entry.secret)[entry.key]


def read_expiry(pem):
    return x509.load_pem_x509_certificate(pem).not_valid_after_utc


def read_json(result):
    assert result.code == 0, str(result)
    return json.loads(result.output)


@with_past("fabric")
async def test_the_channel_shows_the_past(past):
    orders = past.consortium.channels["orders"]
    assert set(orders.read_at(0).members) - set(orders.members) == {f"{past.removed_member}MSP"}
    assert (orders.committed["assets"].version, orders.committed["assets"].sequence) == ("2", 2)

    (encoded_list,) = orders.revocations[f"{past.revoked.organization}MSP"]
    revoked_serials = {one.serial_number for one in x509.load_pem_x509_crl(base64.b64decode(encoded_list))}
    assert x509.load_pem_x509_certificate(past.revoked.old_value).serial_number in revoked_serials

    world = past.consortium.sandbox.runtime.world
    peers = {
        node.pod["metadata"]["namespace"]: find_pod_component(world, node.site, node.pod, blocks.PEER_PORT)
        for node in blocks.running_nodes(world, blocks.PEER_PORT).values()
    }
    assert read_expiry(peers["bank-net"].certificate) > read_expiry(past.renewed.old_value)
    assert past.repaired.namespace in peers


@with_past("besu")
async def test_the_chain_shows_the_past(past):
    chain = past.consortium.sandbox.runtime.world.ledger(Ledger)
    nodes = {node.pod["metadata"]["namespace"]: node for node in chain.nodes()}
    removed_node = nodes.pop(f"{past.removed_member}-bes")
    assert chain.peers(removed_node) == []

    assert set(chain.validators(nodes[past.repaired.namespace])) == {f"0x{node.key.address}" for node in nodes.values()}
    versions = [node.pod["spec"]["containers"][0]["image"].rpartition(":")[2] for node in nodes.values()]
    assert versions == [past.presets["upgraded"]["platform"]["version"]] * len(MEMBERS)

    # The simulated gateway and token proxy serve whatever these Secrets hold.
    assert read_current_value(past, past.revoked) != past.revoked.old_value
    assert read_current_value(past, past.renewed) != past.renewed.old_value


@on_both_ledgers
def test_the_old_backup_still_has_what_was_revoked(ledger):
    @with_past(ledger)
    async def open_backup(past):
        entry = past.revoked
        backup = api.unseal_backup(past.backups[entry.organization].read_bytes(), [past.backup_key.read_bytes()])
        (secret,) = (one for one in backup.objects if (one["kind"], KubeObject(one).name) == ("Secret", entry.secret))
        assert base64.b64decode(secret["data"][entry.key]) == entry.old_value

    open_backup()


@on_both_ledgers
def test_an_unchanged_preset_restarts_nothing(ledger):
    @with_past(ledger)
    async def deploy_again(past):
        consortium = past.consortium
        pods = consortium.list_pods()
        for name in MEMBERS:
            assert (await consortium.deploy(name)).exit_code == 0, name
            assert consortium.list_applied() == [], name
            if ledger == "besu":  # on Fabric, this run may pass on what `renew` or a chaincode's commit has changed
                assert consortium.list_notices("bundle-published") == [], name
        assert consortium.list_pods() == pods

    deploy_again()


@on_both_ledgers
def test_every_operator_sees_a_healthy_network(ledger):
    @with_past(ledger)
    async def read_status(past):
        for name in MEMBERS:
            status = read_json(await past.consortium.run(name, "status PRESET -o json"))
            assert status["network_states"] == {"trade": "running"}, name

    read_status()


@on_both_ledgers
def test_the_history_has_a_revision_for_each_preset(ledger):
    @with_past(ledger)
    async def read_history(past):
        revisions = read_json(await past.consortium.run("carrier", "history PRESET -o json"))["revisions"]
        assert [one["outcome"] for one in revisions] == ["succeeded"] * len(past.presets)
        changes = {name: "; ".join(one["changes"]) for name, one in zip(past.presets, revisions, strict=True)}
        assert past.removed_member in changes["shrunk"]
        assert "version" in changes["upgraded"]
        if past.revoked_user:
            assert past.revoked_user in changes["revoked"]

    read_history()


@with_past("fabric")
async def test_the_removed_member_is_told_so(past):
    finished = await past.consortium.deploy(past.removed_member, past.presets["founded"])
    assert [(wait.organizations, wait.source) for wait in finished.waits] == [(tuple(sorted(MEMBERS)), "preset")]
    assert past.consortium.list_notices("terms-outdated")[-1] == (
        "The newer preset of bank, carrier and maker removes insurer, whose nodes then lose access to the ledger."
    )


@mark_past("fabric")
def test_the_next_copy_has_what_a_test_has_destroyed():
    @with_past("fabric")
    async def destroy_things(past):
        """Each deletion fails if an earlier copy has made it."""
        await past.consortium.delete_object("bank", "v1", "Secret", past.renewed.secret)
        past.consortium.locate_bundle("maker").unlink()
        past.backups["maker"].unlink()
        shutil.rmtree(locations.deployed_ledgers())
        del past.presets["founded"]

    destroy_things()
    destroy_things()
