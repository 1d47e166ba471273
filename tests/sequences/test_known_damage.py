"""No command of ours hides that a peer has lost its state, or that a Tessera has lost its payloads."""

import contextlib
import copy
import json
from pathlib import Path
from unittest import mock

import pytest

from bevel_tui import api
from bevel_tui.records.labels import PEER_STATE
from bevel_tui.records.objects import KubeObject
from bevel_tui.sandbox.apiserver.logs import LogStore
from bevel_tui.sandbox.apiserver.rbac import AccessControl
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers
from bevel_tui.sandbox.ledgers.fabric.lost_state import drop_database
from tests.sequences.commands import list_offered_repairs
from tests.sequences.operator import PRESET
from tests.sequences.scenario_steps import (
    assert_succeeds,
    deploy_first_preset,
    operator_scenario,
    scenario_starting_from,
)

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(900)]

PEER = "fabric-peernode-peer0"
MARKED = {("beta-net", f"datadir-{PEER}-0"): "lost", ("beta-net", f"datadir-couchdb-{PEER}-0"): "lost"}
DESTROY = f"bevel-tui destroy {PRESET} --yes"


def read_marks(operator):
    claims = map(KubeObject, operator.objects("east", "PersistentVolumeClaim"))
    return {(one.namespace, one.name): one.annotations[PEER_STATE] for one in claims if PEER_STATE in one.annotations}


async def list_findings(operator):
    output = (await operator.run(f"bevel-tui diagnose {PRESET} -o json")).output
    findings = json.loads(output[output.index("{") : output.rindex("}") + 1])["findings"]
    return [one for one in findings if one["code"] in {"LEDGER-STATE", "LEDGER-DATA"}]


async def list_damage(operator):
    """Return the code and namespace of each finding about damage, which must also decide the exit code of `status`."""
    found = [(one["code"], one["namespace"]) for one in await list_findings(operator)]
    status = await operator.run(f"bevel-tui status {PRESET}")
    assert status.code == (7 if found else 0), status.output
    return found


@contextlib.contextmanager
def forbid(verb, resource, subresource=""):
    allowed = AccessControl.allowed

    def allow_others(self, user, wanted):
        is_forbidden = (wanted.verb, wanted.resource, wanted.subresource) == (verb, resource, subresource)
        return not is_forbidden and allowed(self, user, wanted)

    with mock.patch.object(AccessControl, "allowed", allow_others):
        yield


async def lose_state(operator):
    """Beta's peer loses a database. With only two peers, its crash is the only evidence of which is wrong."""
    drop_database(operator.world, operator.world.ledger(Ledgers).channels["goods"])
    await operator.wait(900)


@scenario_starting_from(deploy_first_preset, "fabric", 1)
async def test_stop_needs_the_evidence_and_the_mark_outlives_it(operator):
    await lose_state(operator)
    pods = {KubeObject(pod).uid for pod in operator.objects("east", "Pod")}
    for permission in (("get", "pods", "log"), ("patch", "persistentvolumeclaims")):
        with forbid(*permission):
            refused = await operator.run(DESTROY)
        assert refused.code == 1 and "did not stop" in " ".join(refused.output.split()), refused.output
    assert {KubeObject(pod).uid for pod in operator.objects("east", "Pod")} == pods

    assert "Peer beta/peer0 has lost a state database" in await assert_succeeds(operator, DESTROY)
    assert read_marks(operator) == MARKED
    await operator.deploy()
    await operator.wait(120)
    assert await list_damage(operator) == [("LEDGER-STATE", "beta-net")]


@pytest.mark.repeated
@scenario_starting_from(deploy_first_preset, "fabric", 1)
async def test_crash_whose_log_is_gone_and_missing_permissions_prevent_no_stop(operator):
    await lose_state(operator)
    logs = LogStore.get

    def get_current(self, *names, previous=False):
        return None if previous else logs(self, *names)

    with (
        mock.patch.object(LogStore, "get", get_current),
        forbid("patch", "persistentvolumeclaims"),
        forbid("get", "pods", "portforward"),
        forbid("create", "pods", "portforward"),
    ):
        await assert_succeeds(operator, DESTROY)


@pytest.mark.repeated
@operator_scenario("fabric", 1)
async def test_marked_peer_is_no_substitute_for_a_healthy_one(operator):
    document = copy.deepcopy(operator.preset)
    document["organizations"][1]["fabric"]["peers"] = 2
    operator.write_preset(document, "a second peer for beta")
    await assert_succeeds(operator)
    backup = f"bevel-tui backup {PRESET} --as beta --to {operator.public_key} --volumes copy --release peer1 --yes"
    await assert_succeeds(operator, f"{backup} --folder before")

    claim = f"datadir-{PEER}-0"
    await assert_succeeds(operator, f"kubectl --context east -n beta-net annotate pvc {claim} {PEER_STATE}=lost")
    refused = await operator.run(f"{backup} --folder after")
    assert refused.code == 1, refused.output
    assert "peer1: skipping its volumes, because the ledger needs the node" in " ".join(refused.output.split())


@pytest.mark.repeated
@scenario_starting_from(deploy_first_preset, "fabric", 1)
async def test_mark_travels_with_a_backup_and_goes_with_the_claims(operator):
    await lose_state(operator)
    saved = await operator.run(f"bevel-tui backup {PRESET} --to {operator.public_key} --volumes copy --yes")
    assert saved.code == 1 and "Backed up the keys and" in saved.output, saved.output
    assert read_marks(operator) == MARKED
    options = f"--to {operator.public_key} --volumes copy --release peer0 --folder peers --yes"
    without_orderer = " ".join((await operator.run(f"bevel-tui backup {PRESET} {options}")).output.split())
    assert "The keys are saved, but this backup is not enough to recover from the loss of a cluster." in without_orderer
    assert "The volumes were saved, but the state of a peer in them cannot be trusted." in without_orderer

    kubectl = "kubectl --context east -n beta-net"
    await assert_succeeds(operator, f"{kubectl} scale statefulset {PEER} --replicas=0")
    await operator.wait(60)
    assert await list_damage(operator) == [("LEDGER-STATE", "beta-net")]
    await assert_succeeds(operator, f"{kubectl} delete pvc datadir-{PEER}-0 datadir-couchdb-{PEER}-0")
    assert not read_marks(operator)
    (file,) = Path().glob("trade.beta.*Z.age")
    await assert_succeeds(operator, f"bevel-tui restore {file} --key key.txt --context east --yes")
    assert read_marks(operator) == MARKED


@pytest.mark.repeated
@scenario_starting_from(deploy_first_preset, "fabric", 1)
async def test_dashboard_stores_the_evidence_before_it_restarts_the_pod(operator):
    await lose_state(operator)
    offered = list_offered_repairs(operator, await api.snapshot([operator.network]), "restart-pod")
    (restart,) = (one for one in offered if (one.namespace, one.name) == ("beta-net", f"{PEER}-0"))
    assert restart.command.startswith("kubectl --context east -n beta-net annotate pvc datadir-")
    result = await operator.act(restart)
    assert result.code == 0, result.output
    assert read_marks(operator) == MARKED


@pytest.mark.repeated
@operator_scenario("quorum", 1)
async def test_empty_tessera_is_reported_until_that_is_acknowledged(operator):
    document = copy.deepcopy(operator.preset)
    document["platform"]["transaction_manager"] = "tessera"
    operator.write_preset(document, "Tessera")
    await assert_succeeds(operator)
    await operator.wait(120)
    assert not await list_damage(operator)
    claims = map(KubeObject, operator.objects("east", "PersistentVolumeClaim"))
    (claim,) = (one for one in claims if one.name.startswith("data-mysql-"))
    kubectl = f"kubectl --context east -n {claim.namespace}"
    scale = f"{kubectl} scale statefulset {claim.name.removeprefix('data-mysql-').removesuffix('-0')} --replicas="

    for is_started_by_hand, is_deployed in ((True, False), (True, True), (False, True)):
        await assert_succeeds(operator, f"{scale}0")
        await operator.wait(60)
        await assert_succeeds(operator, f"{kubectl} delete pvc {claim.name}")
        if is_started_by_hand:
            await assert_succeeds(operator, f"{scale}1")
            await operator.wait(120)
        if is_deployed:
            deployed = await operator.deploy("--allow-destructive lost-data/beta")
            assert deployed.code == 1 and "private data is missing" in deployed.output, deployed.output
        assert await list_damage(operator) == [("LEDGER-DATA", claim.namespace)]
        (finding,) = await list_findings(operator)
        await assert_succeeds(operator, finding["command"])
        await assert_succeeds(operator)
        assert not await list_damage(operator)
