"""No command of ours hides that a peer has lost its state, or that a Tessera has lost its payloads."""

import contextlib
import copy
import json
from unittest import mock

import pytest

from bevel_tui.records.labels import PEER_STATE
from bevel_tui.records.objects import KubeObject
from bevel_tui.sandbox.apiserver.rbac import AccessControl
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers
from bevel_tui.sandbox.ledgers.fabric.lost_state import drop_database
from tests.sequences.operator import PRESET
from tests.sequences.scenario_steps import (
    assert_succeeds,
    deploy_three_orderers,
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


@scenario_starting_from(deploy_three_orderers, "fabric", 1)
async def test_stop_needs_the_evidence_and_marks_the_claims(operator):
    await lose_state(operator)
    pods = {KubeObject(pod).uid for pod in operator.objects("east", "Pod")}
    for permission in (("get", "pods", "log"), ("patch", "persistentvolumeclaims")):
        with forbid(*permission):
            refused = await operator.run(DESTROY)
        assert refused.code == 1 and "did not stop" in " ".join(refused.output.split()), refused.output
    assert {KubeObject(pod).uid for pod in operator.objects("east", "Pod")} == pods

    assert "Peer beta/peer0 has lost a state database" in await assert_succeeds(operator, DESTROY)
    assert read_marks(operator) == MARKED


@operator_scenario("besu", 1)
async def test_empty_tessera_is_reported_until_that_is_acknowledged(operator):
    document = copy.deepcopy(operator.preset)
    document["platform"]["transaction_manager"] = "tessera"
    operator.write_preset(document, "Tessera")
    await assert_succeeds(operator)
    await operator.wait(120)
    claims = map(KubeObject, operator.objects("east", "PersistentVolumeClaim"))
    (claim,) = (one for one in claims if one.name.startswith("data-mysql-"))
    kubectl = f"kubectl --context east -n {claim.namespace}"
    scale = f"{kubectl} scale statefulset {claim.name.removeprefix('data-mysql-').removesuffix('-0')} --replicas="

    await assert_succeeds(operator, f"{scale}0")
    await operator.wait(60)
    await assert_succeeds(operator, f"{kubectl} delete pvc {claim.name}")
    deployed = await operator.deploy("--allow-destructive lost-data/beta")
    assert deployed.code == 1 and "private data is missing" in deployed.output, deployed.output
    (finding,) = await list_findings(operator)
    assert (finding["code"], finding["namespace"]) == ("LEDGER-DATA", claim.namespace)

    await assert_succeeds(operator, finding["command"])
    assert not await list_findings(operator)
