"""`renew` and its preview as a whole: the checks before the first change, and clusters that don't respond."""

from dataclasses import replace

import pytest

from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.labels import HOME
from bevel_tui.renewal.renew import find_due_renewals, renew
from tests.laws.sample_networks import make_network
from tests.renewal.memory_ledger import (
    MONTH,
    FabricLedger,
    MemoryLedger,
    collect,
    load_network,
    make_corda_pair,
    summarize,
)

pytestmark = pytest.mark.looptime

NEW_KEY = replace(MONTH, new_keys=("gamma/clerk",))
UNCHECKED = "The certificates of alpha were not checked or renewed. The others need no further renewal."


@pytest.fixture
def fabric(monkeypatch):
    return FabricLedger().attach(monkeypatch)


@pytest.fixture
def corda(monkeypatch):
    return MemoryLedger("corda").attach(monkeypatch)


async def test_a_ledger_without_certificates_needs_no_cluster():
    network = make_network("indy")
    assert (await find_due_renewals(network, MONTH), await collect(renew(network, MONTH))) == ((), ([], None))


async def test_new_keys_are_refused_on_a_ledger_without_users():
    with pytest.raises(BevelError) as refusal:
        await find_due_renewals(load_network("corda"), NEW_KEY)
    message = "R3 Corda networks have no users whose keys bevel-tui can replace."
    assert (refusal.value.code, refusal.value.message) == (Code.USAGE, message)


async def test_the_preview_lists_a_silent_cluster_after_what_is_due_and_changes_nothing(fabric):
    fabric.issue("beta", peer0=10, former=10)
    fabric.clusters["east"].down = True
    lines = summarize(await find_due_renewals(fabric.network, MONTH))
    assert [line.partition(":")[0] for line in lines] == ["due beta/peer0", "left beta/former", "left alpha/alpha"]
    assert (fabric.clusters["west"].writes, fabric.clusters["west"].closed) == ([], True)


async def test_the_preview_does_not_say_that_nothing_is_due_while_a_cluster_is_silent(fabric):
    fabric.clusters["east"].down = True
    with pytest.raises(BevelError, match=UNCHECKED):
        await find_due_renewals(fabric.network, MONTH)


async def test_the_others_are_renewed_before_a_silent_cluster_fails_the_command(fabric):
    fabric.issue("beta", clerk=10)
    fabric.clusters["east"].down = True
    reports, error = await collect(renew(fabric.network, MONTH))
    assert (reports, error.message) == (["due beta/clerk", "renewed beta/clerk"], UNCHECKED)


async def test_a_silent_cluster_does_not_concern_the_new_keys_of_a_user_elsewhere(fabric):
    fabric.clusters["east"].down = True
    assert summarize(await find_due_renewals(fabric.network, NEW_KEY)) == ["due gamma/clerk"]
    reports, error = await collect(renew(fabric.network, NEW_KEY))
    assert ([line.partition(":")[0] for line in reports], error) == (["due gamma/clerk", "renewed gamma/clerk"], None)


async def test_a_user_in_a_silent_cluster_gets_no_new_keys(fabric):
    fabric.clusters["west"].down = True
    message = "Only the CA of gamma can replace the keys of gamma/clerk. Nothing was changed."
    with pytest.raises(BevelError, match=message):
        await find_due_renewals(fabric.network, NEW_KEY)
    _, error = await collect(renew(fabric.network, NEW_KEY))
    assert error.message == message


async def test_a_volume_that_a_restart_would_delete_is_refused_before_the_first_change(fabric):
    fabric.issue("beta", peer1=10)
    fabric.delete_claim("beta/fabric-peernode-peer1")
    reports, error = await collect(renew(fabric.network, MONTH))
    assert (reports, error.code, fabric.journal) == ([], Code.DESTRUCTIVE, [])


async def test_the_volumes_of_nodes_that_keep_running_do_not_matter(fabric):
    fabric.issue("beta", 20, lifetime=3650, clerk=10, peer0=25)  # the peer is left, because its CA is
    fabric.delete_claim("beta/fabric-peernode-peer0")
    fabric.delete_claim("beta/fabric-peernode-peer1")
    reports, error = await collect(renew(fabric.network, MONTH))
    assert (reports[-1], error) == ("renewed beta/clerk", None)


async def test_the_volume_of_a_reader_of_a_self_signed_certificate_is_protected_too(corda):
    corda.write("alpha/nms-tls-certs", make_corda_pair())
    corda.mount("beta/corda-node-node-beta-1", "nms-tls-certs")
    corda.delete_claim("beta/corda-node-node-beta-1")
    reports, error = await collect(renew(corda.network, MONTH))
    assert (reports, error.code, corda.journal) == ([], Code.DESTRUCTIVE, [])


async def test_a_crashed_peer_whose_log_cannot_be_read_is_not_restarted(fabric):
    async def refuse_logs(*arguments, **options):
        raise ApiError(403, "Forbidden", "you may not read logs")

    fabric.issue("beta", peer0=10)
    crashed = {"name": "peer", "state": {"terminated": {"exitCode": 2}}}
    fabric.set_ready("beta/fabric-peernode-peer0", False)
    fabric.edit("Pod", "beta/fabric-peernode-peer0-0", {"status": {"containerStatuses": [crashed]}})
    fabric.clusters["west"].logs = refuse_logs

    reports, error = await collect(renew(fabric.network, MONTH))
    assert (reports, error.code, fabric.journal) == ([], Code.EVIDENCE_AT_RISK, [])


def list_written_records(ledger):
    return {
        name
        for name, cluster in ledger.clusters.items()
        for _, kind, record in cluster.writes
        if kind == "ConfigMap" and cluster.find(kind, HOME, record)
    }


@pytest.mark.parametrize(("days", "clusters"), [(10, {"east", "west"}), (300, set())], ids=["renewed", "nothing due"])
async def test_the_clusters_store_the_material_that_a_renewal_has_changed(corda, days, clusters):
    corda.write("alpha/nms-tls-certs", make_corda_pair(days))
    corda.write("beta/node-beta-1-certs", {"nodekeystore.jks": make_corda_pair()["tls.crt"]})  # is always left
    _, error = await collect(renew(corda.network, MONTH))
    assert (error, list_written_records(corda)) == (None, clusters)


async def test_a_store_that_cannot_be_written_only_causes_a_warning(corda):
    corda.write("alpha/nms-tls-certs", make_corda_pair())
    corda.clusters["west"].forbidden.add(("write", "ConfigMap"))
    warnings = []
    reports, error = await collect(renew(corda.network, MONTH, warn=warnings.append))
    assert (reports[-1], error) == ("renewed alpha/nms-tls-certs", None)
    assert [warning.code for warning in warnings] == ["material-not-stored"]
