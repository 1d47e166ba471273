"""A second try is judged by what happens in it, not by what was left of the first."""

from __future__ import annotations

from typing import Any

from bevel_tui.diagnosis.rules.all_rules import collect_findings
from bevel_tui.operations.deploy.install.earlier_failures import TIMEOUT_SECONDS, OldFindings
from bevel_tui.records.snapshot import ClusterSnapshot

WHERE = "alpha-bes"
IMAGE = "ghcr.io/example/hooks:gone"
REFUSED = 'create Pod node-0 in StatefulSet node failed error: pods "node-0" is forbidden: exceeded quota: small'
#: seconds since the epoch, long after everything here was made
NOW = 1767226500.0
MISSING = f'Failed to pull image "{IMAGE}": not found'


def event(about: dict[str, Any], kind: str, reason: str, message: str, count: int = 1) -> dict[str, Any]:
    meta = about["metadata"]
    return {
        "metadata": {"name": f"{meta['name']}.{reason}", "namespace": WHERE},
        "involvedObject": {"kind": kind, "name": meta["name"], "namespace": WHERE, "uid": meta["uid"]},
        "reason": reason,
        "message": message,
        "type": "Warning",
        "count": count,
        "lastTimestamp": f"2026-01-01T00:{count:02}:00Z",
    }


def stateful() -> dict[str, Any]:
    return {
        "metadata": {"name": "node", "namespace": WHERE, "uid": "s1", "generation": 1},
        "spec": {"replicas": 1},
        "status": {"replicas": 0, "observedGeneration": 1},
    }


def pod(uid: str = "p1") -> dict[str, Any]:
    waits = {"waiting": {"reason": "ImagePullBackOff", "message": f'Back-off pulling image "{IMAGE}": not found'}}
    return {
        "metadata": {"name": "node-0", "namespace": WHERE, "uid": uid},
        "spec": {"containers": [{"name": "main", "image": IMAGE}]},
        "status": {
            "phase": "Pending",
            "containerStatuses": [{"name": "main", "image": IMAGE, "restartCount": 0, "state": waits}],
        },
    }


def look(before: OldFindings, now: float, **objects: list[dict[str, Any]]) -> dict[str, bool]:
    """Code to whether it ends the wait."""
    snapshot = ClusterSnapshot("east", NOW, {kind: tuple(found) for kind, found in objects.items()})
    return {
        finding.code: finding.terminal
        for finding in before.evaluate(snapshot, collect_findings(snapshot, frozenset()), now)
    }


def test_a_refusal_of_before_waits_for_the_next_one() -> None:
    node, before = stateful(), OldFindings()
    old = {"StatefulSet": [node], "Event": [event(node, "StatefulSet", "FailedCreate", REFUSED, 3)]}
    assert look(OldFindings(), 0.0, StatefulSet=[node]) == {}
    assert look(before, 0.0, **old) == {"QUOTA": False}
    assert look(before, 100.0, **old) == {"QUOTA": False}
    again = event(node, "StatefulSet", "FailedCreate", REFUSED, 4)
    assert look(before, 101.0, StatefulSet=[node], Event=[again]) == {"QUOTA": True}


def test_new_refusal_ends_the_wait_at_once() -> None:
    node, before = stateful(), OldFindings()
    assert look(before, 0.0, StatefulSet=[node]) == {}
    refused = event(node, "StatefulSet", "FailedCreate", REFUSED)
    assert look(before, 1.0, StatefulSet=[node], Event=[refused]) == {"QUOTA": True}


def test_next_image_pull_counts_but_a_back_off_does_not() -> None:
    found, before = pod(), OldFindings()
    failed = event(found, "Pod", "Failed", MISSING, 2)
    assert look(before, 0.0, Pod=[found], Event=[failed]) == {"POD-IMG-NOTFOUND": False}
    backs_off = event(found, "Pod", "BackOff", f'Back-off pulling image "{IMAGE}"', 9)
    repeated = event(found, "Pod", "Failed", "Error: ImagePullBackOff", 9)
    assert look(before, 200.0, Pod=[found], Event=[failed, backs_off, repeated]) == {"POD-IMG-NOTFOUND": False}
    failed = event(found, "Pod", "Failed", MISSING, 3)
    assert look(before, 300.0, Pod=[found], Event=[failed, backs_off, repeated]) == {"POD-IMG-NOTFOUND": True}


def test_recreated_pod_is_diagnosed_at_once() -> None:
    before = OldFindings()
    assert look(before, 0.0, Pod=[pod()]) == {"POD-IMG-NOTFOUND": False}
    assert look(before, 1.0, Pod=[pod("p2")]) == {"POD-IMG-NOTFOUND": True}


def test_who_never_tries_again_is_believed_in_the_end() -> None:
    before = OldFindings()
    assert look(before, 5.0, Pod=[pod()]) == {"POD-IMG-NOTFOUND": False}
    assert look(before, 5.0 + TIMEOUT_SECONDS, Pod=[pod()]) == {"POD-IMG-NOTFOUND": True}


def test_failed_job_ends_the_wait_at_once() -> None:
    gave_up = {"type": "Failed", "status": "True", "reason": "BackoffLimitExceeded"}
    job = {
        "metadata": {"name": "genesis", "namespace": WHERE, "uid": "j1"},
        "spec": {},
        "status": {"conditions": [gave_up]},
    }
    assert look(OldFindings(), 0.0, Job=[job]) == {"JOB-BACKOFF": True}
