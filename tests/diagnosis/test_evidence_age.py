"""A log line expires when its node does its share, and a recurring failure counts between its occurrences."""

from dataclasses import replace
from datetime import UTC, datetime
from types import SimpleNamespace

import pytest

from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.diagnosis.knowledge.entries import load_table
from bevel_tui.operations.watch.cluster_feed import ClusterFeed
from bevel_tui.views.local_findings import adapt_findings
from bevel_tui.views.situation.evaluate import evaluate_situations
from tests.diagnosis.ledger_snapshots import BESU, NOW, besu_pages, describe_network, per_cluster, take_snapshot

POD = "besu-node-validator-1-0"
CLOCK = "Invalid block header: timestamp 1800000100 is greater than the timestamp margin 1800000001"
HEAP = "java.lang.OutOfMemoryError: Java heap space"
ENTRIES = [entry for entry in load_table("running_logs") if not entry.is_shared]


def format_time(seconds_ago):
    return f"{datetime.fromtimestamp(NOW - seconds_ago, UTC):%Y-%m-%dT%H:%M:%SZ}"


def observe(*lines, block_age=1, events=(), **status):
    """Return a Besu network in which bank's first validator has this container status and these (age, text) lines."""
    snapshot = take_snapshot(describe_network(*BESU), besu_pages(per_cluster(5, 5), per_cluster(block_age, block_age)))
    east, west = snapshot.clusters
    pod = next(pod for pod in east.objects["Pod"] if pod["metadata"]["name"] == POD)
    pod["spec"]["containers"] = [{"name": "besu"}]
    pod["status"]["containerStatuses"] = [{"name": "besu", "ready": True, "state": {"running": {}}, **status}]
    logs = {f"bank-bes/{POD}/besu": tuple(f"{format_time(age)} {text}" for age, text in lines)}
    return replace(snapshot, clusters=(replace(east, logs=logs, objects={**east.objects, "Event": events}), west))


def list_codes(snapshot):
    return [finding.code for finding in diagnose(snapshot).findings]


@pytest.mark.parametrize("entry", ENTRIES, ids=lambda entry: entry.id)
def test_a_known_line_expires_when_its_node_does_its_share(entry):
    assert list_codes(observe(*[(100, entry.example)] * entry.times)) == []
    expected = [entry.code] if entry.holds_while_working else []
    assert list_codes(observe(*[(5, entry.example)] * entry.times)) == expected


@pytest.mark.parametrize(("line_age", "is_reported"), [(200, False), (50, True)])
def test_a_stopped_chain_only_keeps_the_lines_since_its_last_block(line_age, is_reported):
    assert ("NODE-CLOCK" in list_codes(observe((line_age, CLOCK), block_age=100))) == is_reported


def test_an_expired_line_hides_no_other():
    assert list_codes(observe((20, CLOCK), (5, HEAP))) == ["POD-HEAP"]


def make_event(reason, message, seconds_ago, uid=""):
    subject = {"kind": "Pod", "namespace": "bank-bes", "name": POD, "uid": uid}
    fields = {"reason": reason, "message": message, "type": "Warning", "lastTimestamp": format_time(seconds_ago)}
    return {"metadata": {"name": f"{reason}{uid}", "namespace": "bank-bes"}, "involvedObject": subject, **fields}


def observe_restarts(code, restarts, lifetime, quiet, **ending):
    times = {"startedAt": format_time(quiet + lifetime), "finishedAt": format_time(quiet)}
    ended = {"exitCode": 137, "reason": "OOMKilled" if code == "POD-OOM" else "Error", **times, **ending}
    kill = make_event("Killing", "Container besu failed liveness probe, will be restarted", quiet)
    return observe(
        events=(kill,) if code == "POD-LIVENESS" else (),
        restartCount=restarts,
        state={"running": {"startedAt": format_time(quiet)}},
        lastState={"terminated": ended},
    )


def assert_degraded(snapshot, code):
    diagnosis = adapt_findings(diagnose(snapshot), snapshot)
    assert [(root.code, root.severity) for root in diagnosis.roots] == [(code, "error")]
    (situation,) = evaluate_situations(snapshot, diagnosis).values()
    assert situation.state.name == "degraded"
    assert "bank/validator-1" in situation.state.sentence


@pytest.mark.parametrize("code", ["POD-OOM", "POD-CRASH", "POD-LIVENESS"])
def test_a_recurring_failure_counts_until_a_quiet_time_has_passed(code):
    restarts = 3 if code == "POD-CRASH" else 2
    assert_degraded(observe_restarts(code, restarts, lifetime=60, quiet=100), code)
    assert list_codes(observe_restarts(code, restarts, lifetime=60, quiet=200)) == []


@pytest.mark.parametrize("code", ["POD-OOM", "POD-CRASH", "POD-LIVENESS"])
def test_a_failure_that_recurs_after_long_runs_counts_and_names_its_node(code):
    snapshot = observe_restarts(code, restarts=40, lifetime=660, quiet=30)
    assert_degraded(snapshot, code)
    assert diagnose(snapshot).roots[0].cause.startswith("bank/validator-1: ")


@pytest.mark.parametrize(
    ("restarts", "ending"),
    [(2, {"exitCode": 2}), (3, {"exitCode": 0, "reason": "Completed"}), (3, {"exitCode": 255, "reason": "Unknown"})],
    ids=["waited-for-server", "clean-exits", "reboots"],
)
def test_a_recovered_container_is_not_crashing(restarts, ending):
    assert list_codes(observe_restarts("POD-CRASH", restarts, lifetime=125, quiet=300, **ending)) == []


@pytest.mark.parametrize(("quiet", "lines"), [(100, ("panic: out of range",)), (200, None)])
def test_the_previous_log_is_kept_while_the_crashes_count(quiet, lines):
    east = observe_restarts("POD-CRASH", restarts=3, lifetime=60, quiet=quiet).clusters[0]
    feed = ClusterFeed(SimpleNamespace(context="east"), None, changed=None, inventory=None)
    feed._objects["Pod"] = {(pod.namespace, pod.name): pod.json for pod in east.of("Pod")}
    feed._logs.lines[f"bank-bes/{POD}/besu"] = ("panic: out of range",)
    assert feed._build_snapshot(NOW).logs.get(f"bank-bes/{POD}/besu") == lines


@pytest.mark.parametrize("code", ["POD-OOM", "POD-CRASH", "POD-LIVENESS"])
@pytest.mark.parametrize(("restarts", "lifetime"), [(1, 60), (5, 86400)])
def test_a_single_recent_restart_is_no_alarm(code, restarts, lifetime):
    assert list_codes(observe_restarts(code, restarts, lifetime, quiet=60)) == []


def test_crashes_at_startup_end_with_a_start_that_lasts():
    assert list_codes(observe_restarts("POD-CRASH", restarts=4, lifetime=2, quiet=10)) == []


def test_recurring_evictions_count_while_the_new_pod_is_ready():
    def observe_evictions(*ages):
        return observe(
            events=[make_event("Evicted", "The node was low on resource: memory.", age, f"u{age}") for age in ages]
        )

    assert_degraded(observe_evictions(200, 30), "POD-EVICT")
    assert list_codes(observe_evictions(30)) == []
    assert list_codes(observe_evictions(900, 700)) == []
