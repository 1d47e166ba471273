"""A repair counts as successful or failed only when a later snapshot shows it."""

from dataclasses import replace

import pytest

from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.records.commands import repair_command
from bevel_tui.records.findings import Finding
from bevel_tui.views.dashboard.repair_outcome import (
    RECOVERY_SECONDS,
    SETTLE_SECONDS,
    AppliedRepair,
    evaluate_repair,
    find_targets,
)
from bevel_tui.views.network_state import evaluate_networks
from bevel_tui.views.snapshots.objects import ScreenSubject
from tests.ui.dashboard.sample_snapshots import before_first_query, healthy, scaled_to_zero


def evaluate(snapshot, seconds, *, also_stopped=(), error=""):
    """Return the outcome that many seconds after validator-1 was scaled up again."""
    findings = diagnose(scaled_to_zero("validator-1", *also_stopped)).findings
    targets = frozenset(finding.id for finding in findings if finding.name.endswith("validator-1"))
    unrelated = frozenset(finding.id for finding in findings) - targets
    diagnosis = diagnose(snapshot)
    ((network, state),) = evaluate_networks(snapshot, diagnosis, is_asking=True).items()
    applied_at = snapshot.taken - seconds
    repair = AppliedRepair(
        "bank/validator-1", "east", "supplychain-bes", network, applied_at, targets, unrelated, error
    )
    return evaluate_repair(repair, snapshot, diagnosis, state)


def test_a_healthy_network_proves_the_repair_once_it_has_taken_effect():
    assert evaluate(healthy(), 1).state == "waiting"
    assert evaluate(healthy(), SETTLE_SECONDS) == ("ok", "The repair of bank/validator-1 worked.")


@pytest.mark.parametrize("stopped", ["validator-1", "validator-2"], ids=["same problem", "new problem"])
def test_a_problem_counts_as_failure_after_time_to_recover(stopped):
    assert evaluate(scaled_to_zero(stopped), SETTLE_SECONDS).state == "waiting"
    assert evaluate(scaled_to_zero(stopped), RECOVERY_SECONDS).state == "failed"


def test_an_earlier_problem_is_not_blamed_on_the_repair():
    outcome = evaluate(scaled_to_zero("validator-2"), RECOVERY_SECONDS, also_stopped=["validator-2"])
    assert outcome == ("ok", "The repair of bank/validator-1 worked, but other problems remain.")


def test_the_outcome_stays_unknown_without_responses():
    east, west = healthy().clusters
    silent = replace(east, access=replace(east.access, state="unreachable"))
    assert evaluate(replace(healthy(), clusters=(silent, west)), RECOVERY_SECONDS).state == "waiting"
    assert evaluate(before_first_query(), RECOVERY_SECONDS).state == "waiting"


@pytest.mark.parametrize(("name", "expected"), [("besu-node-validator-1", "failed"), ("other", "waiting")])
def test_repairing_an_object_is_no_success_while_nothing_has_improved(name, expected):
    snapshot = scaled_to_zero("validator-1")
    diagnosis = diagnose(snapshot)
    ((network, state),) = evaluate_networks(snapshot, diagnosis).items()
    targets = find_targets(diagnosis, [ScreenSubject("east", "StatefulSet", "supplychain-bes", name)])
    unrelated = frozenset(finding.id for finding in diagnosis.findings) - targets
    repair = AppliedRepair(
        name, "east", "supplychain-bes", network, snapshot.taken - RECOVERY_SECONDS, targets, unrelated
    )
    assert evaluate_repair(repair, snapshot, diagnosis, state).state == expected


@pytest.mark.parametrize(
    ("cluster", "name", "command", "expected"),
    [
        ("east", "new", None, True),
        ("west", "new", None, False),
        ("east", "earlier", None, False),
        ("east", "new", repair_command("trade"), False),
    ],
    ids=["at the repaired node", "elsewhere", "from before the repair", "new drift"],
)
def test_a_repair_only_explains_new_symptoms_at_its_own_places(cluster, name, command, expected):
    def report(cluster, name):
        place = {"cluster": cluster, "namespace": "a-net", "kind": "Service", "name": name}
        return Finding(code="SVC-NO-ENDPOINTS", cause="", remedy="", **place)

    unrelated = frozenset({report("east", "earlier").id})
    repair = AppliedRepair("trade", "east", None, "trade", unrelated=unrelated, places=frozenset({("east", "a-net")}))
    assert repair.may_explain(report(cluster, name).with_advice("Fix it.", command)) is expected


def test_a_rejected_repair_fails_at_once():
    outcome = evaluate(healthy(), 0, error="Forbidden.")
    assert outcome == ("failed", "The repair of bank/validator-1 did not work. Forbidden.")
