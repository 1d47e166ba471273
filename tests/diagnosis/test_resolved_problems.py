"""Problems that are over, or that harm nothing, are not presented as current faults."""

from dataclasses import replace

import pytest

from bevel_tui.diagnosis.causes.ledger_causes import list_ledger_causes
from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.diagnosis.rules.dependencies import DependencyGraph
from bevel_tui.diagnosis.rules.running_logs import report_unrecognized_log_errors
from bevel_tui.diagnosis.snapshot_file import from_tree
from bevel_tui.records.checks import CheckResult
from tests.diagnosis.fixture_files import FIXTURES, read_fixture
from tests.diagnosis.ledger_snapshots import HEALTHY, TWO_CLUSTER_FABRIC, describe_network, take_snapshot

PEER = "fabric-peernode-peer0-0"


def read_tree(name):
    return read_fixture(FIXTURES / f"{name}.yaml")["snapshot"]


def test_a_failed_run_is_listed_after_a_current_problem():
    tree = read_tree("run-failed/must-chart-source")
    (pending,) = read_tree("svc-lbpend/must-2")["clusters"]
    # a claim shows that the missing node has run before, which makes the failed run an error as well
    claim = {"metadata": {"name": "data-node-0", "namespace": "org"}, "status": {"phase": "Bound"}}
    tree["clusters"][0]["objects"] |= {**pending["objects"], "PersistentVolumeClaim": [claim]}
    roots = diagnose(from_tree(tree)).roots
    assert [(root.code, root.severity) for root in roots] == [("SVC-LBPEND", "error"), ("RUN-FAILED", "error")]


@pytest.mark.parametrize(
    ("is_ready", "state"),
    [
        (False, "is being restarted because its liveness probe is failing"),
        (True, "is ready again, but was recently restarted because its liveness probe failed"),
    ],
)
def test_only_an_unready_pod_is_said_to_be_restarting(is_ready, state):
    tree = read_tree("pod-liveness/must")
    (pod,) = tree["clusters"][0]["objects"]["Pod"]
    pod["status"]["conditions"][0]["status"] = str(is_ready)
    pod["status"]["containerStatuses"][0]["ready"] = is_ready
    (finding,) = diagnose(from_tree(tree)).findings
    assert finding.code == "POD-LIVENESS"
    assert finding.cause.startswith(f"Pod node-0 {state}: ")


def take_with_logged_error():
    """Return a working ledger in which carrier's peer, which is alone in west, keeps logging an unrecognized error."""
    snapshot = take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY)
    east, west = snapshot.clusters
    peer = next(pod for pod in west.objects["Pod"] if pod["metadata"]["name"] == PEER)
    peer["spec"]["containers"] = [{"name": "main"}]
    peer["status"]["containerStatuses"] = [{"name": "main", "ready": True, "state": {"running": {}}}]
    logs = {f"carrier-net/{PEER}/main": ("ERROR odd-state (3 times)",)}
    return replace(snapshot, clusters=(east, replace(west, logs=logs)))


def is_log_dismissed(snapshot):
    (log,) = report_unrecognized_log_errors(snapshot.cluster("west"), ())
    (ledger,) = list_ledger_causes(DependencyGraph(snapshot), {})
    return ledger.is_unknown_log(log)


def test_an_unrecognized_error_does_not_degrade_a_working_ledger():
    snapshot = take_with_logged_error()
    assert is_log_dismissed(snapshot)
    assert "POD-LOG" not in {finding.code for finding in diagnose(snapshot).findings}


def test_an_unrecognized_error_is_kept_if_a_check_has_failed():
    check = CheckResult(id="protocol", cluster="west", target="ca.example.test", status="failed", summary="HTTP 500")
    assert not is_log_dismissed(replace(take_with_logged_error(), checks=(check,)))


def test_an_unrecognized_error_is_kept_if_its_node_has_not_responded():
    snapshot = take_with_logged_error()
    answers = tuple(one for one in snapshot.answers if (one.organization, one.node) != ("carrier", "peer0"))
    assert not is_log_dismissed(replace(snapshot, answers=answers))
