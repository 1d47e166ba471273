"""A headline names the place and holds no raw error, and an incident comes with its risk."""

import io
from dataclasses import replace

import pytest

from bevel_tui.cli.output import status
from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.diagnosis.explanation.groups import state_group_cause
from bevel_tui.diagnosis.explanation.locations import add_node_names
from bevel_tui.diagnosis.finish import finish_finding
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.explorer.explorer_rows import count_arrivals
from bevel_tui.operations.deploy.install.job_errors import JobErrors
from bevel_tui.platforms.common.quorums import NodeQuorum, Service
from bevel_tui.records.ledger import NodeHeight
from bevel_tui.records.snapshot import NetworkFacts, Snapshot, SnapshotStep
from bevel_tui.records.steps import ObjectRef
from bevel_tui.views.findings.finding_groups import describe_cause
from bevel_tui.views.findings.problems import from_finding
from bevel_tui.views.report import facts
from bevel_tui.views.situation.evaluate import name_scopes
from bevel_tui.views.state import RunView
from tests.diagnosis.ledger_snapshots import HEALTHY, TWO_CLUSTER_FABRIC, describe_network, take_snapshot
from tests.diagnosis.snapshot_builders import NOW, cluster, make_metadata
from tests.ui.dashboard.sample_snapshots import scaled_to_zero
from tests.ui.replayed_sessions import load_recording, take_events_until

ERROR = "Error: odd response"


def diagnose_failed_job(log_line):
    container = {"name": "main", "state": {"terminated": {"exitCode": 1}}}
    pod = {
        "metadata": make_metadata(
            "update-job-abcde", ownerReferences=[{"kind": "Job", "name": "update-job", "controller": True}]
        ),
        "spec": {"containers": [{"name": "main"}]},
        "status": {"phase": "Failed", "containerStatuses": [container]},
    }
    failed = {"type": "Failed", "status": "True", "reason": "BackoffLimitExceeded"}
    job = {"metadata": make_metadata("update-job"), "spec": {}, "status": {"conditions": [failed]}}
    east = replace(cluster(Pod=[pod], Job=[job]), logs={"org/update-job-abcde/main": (log_line,)})
    step = SnapshotStep("east/org/update", "release", "east", "org", "maker", "update", renders=("Job/org/update-job",))
    snapshot = Snapshot(NOW, (east,), (NetworkFacts("net", clusters={"east": "east"}, steps=(step,)),))
    return add_node_names(diagnose(snapshot), snapshot)


def test_the_repeated_error_of_a_job_is_evidence():
    errors = JobErrors()
    for attempt in range(3):
        errors.ended("certs", "main", [ERROR], attempt, failed=True)
    (draft,) = errors.findings("east", [ObjectRef("batch/v1", "Job", "certs", "org")], ())
    finding = finish_finding(draft)
    problem = from_finding(finding)
    assert (problem.cause, problem.evidence) == ("Job certs failed 3 times with the same error.", (ERROR,))
    assert finding.cause == f"Job certs failed 3 times with the same error: {ERROR}"
    view = RunView.of(take_events_until(load_recording("besu-haproxy"), "run-started"))
    step = next(step for step in view.steps.values() if step.is_node)
    step.state = "running"
    step.findings.append(finding)
    assert [one["cause"] for one in facts.of(view)["problems"]] == [finding.cause]


def test_the_last_error_of_a_failed_job_follows_its_headline():
    (finding,) = (one for one in diagnose_failed_job(ERROR).findings if one.code == "JOB-BACKOFF")
    problem = from_finding(finding)
    assert problem.cause == "Job update-job failed: it reached its limit for failed pods."
    assert finding.cause == f"{problem.cause} {problem.details[0]}" == f"{problem.cause} Its log shows: {ERROR}"


def test_a_known_line_in_a_jobs_log_names_the_step_and_its_cluster():
    diagnosis = diagnose_failed_job("Error: makerMSP cannot reach the new orderer orderer1.example.test:443: timeout")
    roots = [root for root in diagnosis.roots if root.code == "FAB-ORDERER"]
    meaning = (
        "a new orderer cannot be reached from beside the others, so it was not made a consenter "
        "(orderer1.example.test:443)."
    )
    assert state_group_cause(roots) == describe_cause(diagnosis, roots).cause == f"maker/update in east: {meaning}"
    assert roots[0].cause.startswith(f"Container main: {meaning}")


@pytest.mark.parametrize(("stopped", "count"), [((), 0), (("validator-1",), 2), (("validator-1", "validator-2"), 0)])
def test_status_and_diagnose_warn_once_no_voter_can_be_spared(stopped, count):
    snapshot = scaled_to_zero(*stopped)
    diagnosis = diagnose(snapshot)
    output = io.StringIO()
    status.print_status(TextStream(output), snapshot, diagnosis)
    status.print_diagnosis(TextStream(output), snapshot, diagnosis)
    assert output.getvalue().splitlines().count("! Losing one more validator would stop the ledger") == count


def test_an_unqueried_node_is_named_if_the_others_have_responded():
    network = describe_network(*TWO_CLUSTER_FABRIC)
    snapshot = take_snapshot(network, HEALTHY)
    answers = tuple(one for one in snapshot.answers if (one.organization, one.node) != ("carrier", "peer0"))
    ledgers = tuple(one for one in snapshot.ledgers if (one.organization, one.node) != ("carrier", "peer0"))
    health = evaluate_health(replace(snapshot, answers=answers, ledgers=ledgers), network)
    assert health.reason == "carrier/peer0 has not been queried yet"


def test_a_meter_tells_a_channel_from_a_contract():
    channel = Service("endorsement", "", NodeQuorum(1, ()), "audit")
    contract = replace(channel, channel="trade", contract="assets")
    assert name_scopes([contract, channel]) == ("assets", "channel audit")
    assert name_scopes([channel]) == ("audit",)


def test_a_blocks_arrivals_are_in_the_presets_order():
    heights = [
        NodeHeight(node="peer0", organization="bank", cluster=name, height=7) for name in ("north", "west", "east")
    ]
    assert list(count_arrivals(heights, "", 7, ["east", "west", "north"])) == ["east", "west", "north"]
