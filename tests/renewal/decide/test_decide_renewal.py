"""When due certificates cannot be renewed yet: stopped nodes, orphaned pods, doomed volumes and changes of orderers."""

import functools
from dataclasses import replace

import pytest

from bevel_tui.records.errors import BevelError, Code
from bevel_tui.renewal.decide.decide_renewal import decide_renewal, require_kept_volumes
from tests.renewal.memory_ledger import (
    MONTH,
    FabricLedger,
    build_network,
    deploy_model,
    describe_fabric,
    load_network,
    summarize,
)

BETAS_PEER = "west/beta-net/peer0"


@pytest.fixture
def ledger():
    return FabricLedger()


async def decide(ledger, scope=MONTH, now=None):
    """Return the reports, or the refusal."""
    try:
        return summarize((await ledger.decide(functools.partial(decide_renewal, scope=scope), now)).list_reports())
    except BevelError as error:
        return error.code, error.message, *error.details


def stop_gamma(ledger):
    ledger.remove("StatefulSet", "gamma/fabric-peernode-peer0")
    ledger.remove("Pod", "gamma/fabric-peernode-peer0-0")


async def test_a_stopped_organization_only_blocks_a_renewal_of_its_own_certificates(ledger):
    stop_gamma(ledger)
    ledger.issue("beta", clerk=10)
    assert await decide(ledger) == ["due beta/clerk"]

    ledger.issue("gamma", clerk=10)
    message = "gamma is stopped: namespace gamma-net has its keys, but none of its nodes."
    assert await decide(ledger) == (Code.STEP_FAILED, message)


async def test_an_orphaned_pod_only_blocks_an_organization_with_due_certificates(ledger):
    ledger.remove("StatefulSet", "beta/fabric-peernode-peer1")
    ledger.issue("beta", former=10)
    ledger.issue("gamma", clerk=10)
    assert [line.partition(":")[0] for line in await decide(ledger)] == ["left beta/former", "due gamma/clerk"]

    ledger.issue("beta", clerk=10)
    assert await decide(ledger) == (
        Code.STEP_FAILED,
        "Some pods in cluster west are running without a controller, so bevel-tui cannot restart them.",
        "StatefulSet beta-net/fabric-peernode-peer1 was deleted",
    )


@functools.cache
def propose_during(uses_new_preset, **edit):
    """Return the proposal for an operation after the deployment of an edit has been killed."""
    model = deploy_model("fabric").copy()
    edited = build_network(describe_fabric(**edit))
    model.store_first_record(model.propose(edited))
    return model.propose(edited if uses_new_preset else load_network("fabric"), "operate")


def interrupt_deployment(ledger, uses_new_preset=True, **edit):
    ledger.proposal = propose_during(uses_new_preset, **edit)
    ledger.network = ledger.proposal.network


UNFINISHED_CHANGE = (
    Code.DESTRUCTIVE,
    "Certificates cannot be renewed while a change of the orderers of trade is unfinished. Nothing was changed.",
)


@pytest.mark.parametrize("uses_new_preset", [True, False])
async def test_an_unfinished_change_of_orderers_blocks_a_renewal_with_either_preset(ledger, uses_new_preset):
    interrupt_deployment(ledger, uses_new_preset, orderers=4)
    assert await decide(ledger) == []

    ledger.issue("beta", peer0=10)
    assert await decide(ledger) == UNFINISHED_CHANGE


async def test_one_expired_certificate_lifts_that_block_because_the_change_could_never_finish(ledger):
    interrupt_deployment(ledger, orderers=4)
    ledger.issue("beta", peer0=10, peer1=20)
    end = min(report.ends for report in (await ledger.propose()).list_reports())
    assert await decide(ledger, now=end - 1) == UNFINISHED_CHANGE
    assert await decide(ledger, now=end) == ["due beta/peer0", "due beta/peer1"]


async def test_another_unfinished_change_does_not_block_a_renewal(ledger):
    interrupt_deployment(ledger, peers=3)
    ledger.issue("beta", peer0=10)
    assert await decide(ledger) == ["due beta/peer0"]


async def test_a_change_of_orderers_that_has_not_begun_does_not_block_a_renewal(ledger):
    ledger.network = build_network(describe_fabric(orderers=4))
    ledger.issue("beta", peer0=10)
    assert await decide(ledger) == ["due beta/peer0"]


@pytest.mark.parametrize(
    ("holder", "authorities", "allowed", "is_refused"),
    [
        pytest.param("fabric-peernode-peer0", False, (), True, id="a restarting node"),
        pytest.param(
            "fabric-peernode-peer0", False, ("volume/beta-net/data-fabric-peernode-peer0-0",), False, id="with consent"
        ),
        pytest.param("fabric-peernode-peer1", False, (), False, id="a node that keeps running"),
        pytest.param("fabric-ca-server-beta-ca", True, (), True, id="a CA that is due"),
        pytest.param("fabric-ca-server-beta-ca", False, (), False, id="a CA that keeps running"),
    ],
)
async def test_a_pod_that_holds_a_deleted_claim_is_not_restarted(ledger, holder, authorities, allowed, is_refused):
    ledger.delete_claim(f"beta/{holder}")
    renewal = await ledger.propose(replace(MONTH, authorities=authorities))

    def find_refusal(proposal):
        try:
            return require_kept_volumes(renewal, {BETAS_PEER}, allowed, proposal.running)
        except BevelError as error:
            return error.code

    assert await ledger.decide(find_refusal) == (Code.DESTRUCTIVE if is_refused else None)
