"""A claim that is being deleted is an error, and no suggested command stops the pod that holds it."""

from __future__ import annotations

import pytest

from bevel_tui.kubernetes_objects.deleted_claims import (
    DeletedClaim,
    advise_on_rescue,
    find_deleted_claim,
    list_held_claims,
    select_endangered,
)
from bevel_tui.records.commands import DEPLOY, CommandAccess, build_rollback, kubectl
from bevel_tui.records.objects import KubeObject, Pod
from bevel_tui.records.remedy import Remedy, advise

DELETED = {"deletionTimestamp": "2027-01-01T00:00:00Z"}
NAME = "besu-node-validator-1-0"


def make_pod(claim: str = "data", node: str = "worker-1") -> Pod:
    meta = {"name": NAME, "namespace": "bank", "labels": {"statefulset.kubernetes.io/pod-name": NAME}}
    return Pod(
        {"metadata": meta, "spec": {"nodeName": node, "volumes": [{"persistentVolumeClaim": {"claimName": claim}}]}}
    )


def make_volume(policy: str = "Delete", uid: str | None = "old", **meta: str) -> KubeObject:
    spec = {"persistentVolumeReclaimPolicy": policy, "claimRef": {"name": "data", "uid": uid}}
    return KubeObject({"metadata": {"name": "disk", **meta}, "spec": spec})


def find(volume: KubeObject | None, phase: str = "Bound", **namespace: str) -> DeletedClaim | None:
    claim = {"metadata": {"name": "data", "namespace": "bank", **DELETED}, "spec": {"volumeName": "disk"}}
    objects = {"PersistentVolume": volume, "Namespace": KubeObject({"metadata": namespace})}
    return find_deleted_claim(
        "east", make_pod(), KubeObject({**claim, "status": {"phase": phase}}), lambda ref: objects[ref.kind]
    )


@pytest.mark.parametrize(
    ("deleted", "is_kept", "verbs"),
    [
        (find(make_volume()), False, ["patch", "deploy"]),
        (find(KubeObject()), False, ["patch", "deploy"]),  # an unreadable volume is not a retained one
        (find(make_volume("Retain")), True, ["patch", "deploy"]),
        (find(make_volume("Retain", uid=None), "Lost"), True, ["deploy"]),
        (find(KubeObject(), "Lost"), True, ["deploy"]),
        (find(make_volume("Retain", **DELETED)), False, ["patch"]),
        (find(make_volume(), **DELETED), False, ["patch"]),
    ],
)
def test_advice_depends_on_the_volume_and_the_namespace(deleted, is_kept, verbs):
    command = advise_on_rescue([deleted], "trade", CommandAccess).command
    assert (deleted.is_kept, [step.verb for step in command.steps]) == (is_kept, verbs)
    # An unbound volume would lose the finalizer that delays its own deletion.
    assert ("claimRef" in command.render()) == (verbs == ["patch", "deploy"])


def test_nothing_is_at_stake_without_a_volume_a_scheduled_pod_or_any_data():
    assert find(None, "Lost") is None
    assert list_held_claims(make_pod(node="")) == list_held_claims(make_pod("peer0-cli-pvc")) == []


@pytest.mark.parametrize(
    ("command", "stops"),
    [
        (kubectl("bank", f"delete pod other-0 {NAME}"), True),
        (kubectl("bank", "rollout restart statefulset/besu-node-validator-1"), True),
        (kubectl("bank", "scale --replicas=0 statefulset besu-node-validator-1"), True),
        (kubectl("bank", "get pods").and_then(kubectl("bank", f"delete pod {NAME}")), True),
        (kubectl(None, "drain worker-1"), True),
        (build_rollback("validator-1", "bank", 1), True),
        (build_rollback("validator-2", "bank", 1), False),
        (kubectl("shop", f"delete pod {NAME}"), False),
        (kubectl("bank", f"logs {NAME}"), False),
        (DEPLOY, False),
    ],
)
def test_commands_that_stop_the_pod_are_recognized(command, stops):
    claims = [find(make_volume())]
    for advice in (Remedy("Fix it.", command), advise("Run: ", command)):
        assert bool(select_endangered(advice, claims)) == stops
