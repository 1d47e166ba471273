"""Claims that were deleted while their pods run: no command loses the volumes, and the advice keeps them."""

from __future__ import annotations

import asyncio
import contextlib
import copy
import json
from collections.abc import Iterator
from types import SimpleNamespace
from typing import Any
from unittest import mock

import pytest

from bevel_tui import api
from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.kubernetes_objects.deleted_claims import FIRST_CLAIMED, postpone_stop
from bevel_tui.operations.deploy.probe.hold_back_stops import hold_back_stops
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.commands import kubectl
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.apiserver.rbac import AccessControl
from tests.sequences.operator import PRESET, Operator
from tests.sequences.scenario_steps import assert_succeeds, deploy_first_preset, scenario_starting_from

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(900)]

STATUS = f"bevel-tui status --preset {PRESET}"
STOP = f"bevel-tui destroy --preset {PRESET} --yes"
CLAIM = "data-besu-node-validator-1-0"
POD = "besu-node-validator-1-0"
CONSENT = f"--allow-destructive volume/alpha-bes/{CLAIM}"


def read_claims(operator: Operator) -> dict[str, dict[str, Any]]:
    """By claim, its volume and what bevel-tui has recorded about it."""
    claims = {}
    for claim in operator.objects("east", "PersistentVolumeClaim"):
        meta = claim["metadata"]
        marks = {key for key in meta.get("annotations", {}) if key.startswith("bevel-tui.dev/")} - {FIRST_CLAIMED}
        claims[f"{meta['namespace']}/{meta['name']}"] = {"volume": claim["spec"]["volumeName"], "marks": marks}
    return claims


def list_deleted(operator: Operator) -> list[str]:
    metas = (claim["metadata"] for claim in operator.objects("east", "PersistentVolumeClaim"))
    return [meta["name"] for meta in metas if "deletionTimestamp" in meta]


async def delete_claims(operator: Operator) -> None:
    await assert_succeeds(operator, "kubectl --context east -n alpha-bes delete pvc --all --wait=false")


@contextlib.contextmanager
def forbid_volumes() -> Iterator[None]:
    """Deny the operator all access to PersistentVolumes. The cluster's controllers keep theirs."""
    allowed = AccessControl.allowed

    def allow_others(self: AccessControl, user: Any, wanted: Any) -> bool:
        is_forbidden = (user.name, wanted.resource) == ("kubernetes-admin", "persistentvolumes")
        return not is_forbidden and allowed(self, user, wanted)

    with mock.patch.object(AccessControl, "allowed", allow_others):
        yield


def label_pods(operator: Operator) -> None:
    operator.write_preset({**copy.deepcopy(operator.preset), "pods": {"labels": {"team": "ledger"}}}, "a label")


async def follow_advice(operator: Operator) -> None:
    """Paste the command of the only finding, and expect a healthy network."""
    assert (await operator.run(STATUS)).code == 7
    findings = api.diagnose(await api.snapshot([operator.network])).findings
    (finding,) = (one for one in findings if one.severity == "error")
    assert finding.code == "PVC-DELETED"
    for command in str(finding.command).split(" && "):
        result = await operator.confirm(command)
        assert result.code == 0 and "not needed" not in result.output, str(result)
    await operator.wait(60)
    await assert_succeeds(operator, STATUS)
    assert list_deleted(operator) == []


@scenario_starting_from(deploy_first_preset, "besu", 1)
async def test_commands_refuse_and_the_advice_keeps_the_only_validators_chain(operator: Operator) -> None:
    before = read_claims(operator)
    await delete_claims(operator)
    original = operator.preset
    label_pods(operator)
    for result in (
        await operator.deploy(),
        await operator.run(STOP),
        await operator.confirm(STOP.removesuffix(" --yes")),
    ):
        assert result.code == 2 and 0 < result.output.index("patch pv") < result.output.index(CONSENT), result
    operator.write_preset(original, "the edit is taken back")
    unchanged = await operator.deploy()
    assert unchanged.code == 1 and "The network is deployed, but" in unchanged.output, unchanged
    backup = await operator.back_up("--volumes copy --yes")
    assert backup.code == 1 and "patch pv" in backup.output, backup
    snapshot = await api.snapshot([operator.network])
    pod = SimpleNamespace(cluster="east", kind="Pod", namespace="alpha-bes", name=POD)
    assert "restart-pod" not in {action.kind for action in api.actions(snapshot, pod)}
    assert list_deleted(operator) == [CLAIM]

    await follow_advice(operator)
    assert read_claims(operator) == before


@scenario_starting_from(deploy_first_preset, "besu", 1)
async def test_claim_that_is_deleted_during_a_rollout_holds_the_next_stop(operator: Operator) -> None:
    store = operator.servers["east"].store
    deletions = []

    def delete_after_decision(resource: str, event: Any) -> None:
        if resource.startswith("leases") and not deletions:
            claim = next(operator.objects("east", "PersistentVolumeClaim", "alpha-bes"))
            ref = ObjectRef("v1", "PersistentVolumeClaim", claim["metadata"]["name"], "alpha-bes")
            deletions.append(asyncio.ensure_future(operator.world.sites["east"].client.delete(ref)))

    store.listeners.append(delete_after_decision)
    label_pods(operator)
    result = await operator.deploy()
    assert result.code == 1 and "patch pv" in result.output, result
    assert list_deleted(operator) == [CLAIM]


@scenario_starting_from(deploy_first_preset, "besu", 1)
async def test_volume_that_was_given_up_is_not_called_retained(operator: Operator) -> None:
    await delete_claims(operator)
    output = await assert_succeeds(operator, f"{STOP} {CONSENT}")
    assert "Some ledger data remains in east/alpha-bes, but there is no volume for validator-1." in output
    await operator.wait(60)
    assert f"alpha-bes/{CLAIM}" not in read_claims(operator)
    status = (await operator.run(STATUS)).output
    assert "there is no volume for alpha/validator-1" in status and "retained" not in status, status


@scenario_starting_from(deploy_first_preset, "besu", 1)
async def test_repair_of_another_fault_spares_the_claim(operator: Operator) -> None:
    patch = json.dumps({"spec": {"selector": {"app.kubernetes.io/release": "other"}}})
    await assert_succeeds(
        operator, f"kubectl --context east -n alpha-bes patch service besu-node-validator-1 -p '{patch}'"
    )
    await operator.wait(120)
    await delete_claims(operator)
    diagnose = f"bevel-tui diagnose --preset {PRESET} -o json"
    before = json.loads((await operator.run(diagnose)).output)["causes"]
    assert "bevel-tui deploy trade --repair" in [cause["command"] for cause in before]
    await operator.confirm("bevel-tui deploy trade --repair --timeout 4m")
    claims = operator.objects("east", "PersistentVolumeClaim", "alpha-bes")
    assert any(claim["metadata"]["name"].endswith(POD) for claim in claims)


@scenario_starting_from(deploy_first_preset, "besu", 1)
async def test_user_without_access_to_volumes_completes_the_rescue_of_an_administrator(operator: Operator) -> None:
    before = read_claims(operator)
    await delete_claims(operator)
    label_pods(operator)
    with forbid_volumes():
        refused = await operator.deploy()
        findings = api.diagnose(await api.snapshot([operator.network])).findings
    assert refused.code == 2 and "may permanently delete" in " ".join(refused.output.split()), refused
    (finding,) = (one for one in findings if one.code == "PVC-DELETED")
    await assert_succeeds(operator, str(finding.command).split(" && ")[0])
    await operator.wait(30)
    with forbid_volumes():
        await assert_succeeds(operator)
    assert (read_claims(operator), list_deleted(operator)) == (before, [])


@scenario_starting_from(deploy_first_preset, "besu", 1)
async def test_check_does_not_suggest_a_restart_that_deletes_a_volume(operator: Operator) -> None:
    access = ConnectedCluster("east", "east", None, operator.world.sites["east"].client)
    result = CheckResult(id="peers", cluster="east", target="node", status="warning", summary="too few peers")
    result = result.with_advice("Restart the node.", kubectl("alpha-bes", f"delete pod {POD}"))
    assert await hold_back_stops(access, "trade", result) == result
    await delete_claims(operator)
    held_back = await hold_back_stops(access, "trade", result)
    assert held_back.command is None and held_back.remedy == postpone_stop("trade", "east").render()[0]
