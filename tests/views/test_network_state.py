"""The state of a network, as derived from a snapshot or from the end of a run."""

from dataclasses import replace

import pytest

from bevel_tui import api
from bevel_tui.plan.observed.stored_records import OWED
from bevel_tui.records.events import DATA_KEPT, Notice, RunFinished
from bevel_tui.records.findings import Diagnosis, Finding
from bevel_tui.views.dashboard.network_list import summarize_networks
from bevel_tui.views.network_state import RESUME, evaluate_networks, evaluate_run
from bevel_tui.views.state import RunView
from tests.ui.dashboard import sample_snapshots
from tests.ui.replayed_sessions import load_recording

NAME = "besu-two-clusters"


def evaluate(snapshot, **options):
    (state,) = evaluate_networks(snapshot, api.diagnose(snapshot), **options).values()
    return state


@pytest.mark.parametrize(
    ("make_snapshot", "state_name"),
    [
        (sample_snapshots.healthy, "running"),
        (sample_snapshots.with_missing_image, "degraded"),
        (sample_snapshots.partitioned, "down"),
        (sample_snapshots.unfinished, "unfinished"),
        (sample_snapshots.stopped, "stopped"),
        (sample_snapshots.before_first_query, "asking"),
    ],
)
def test_start_screen_and_dashboard_show_the_same_state(make_snapshot, state_name):
    snapshot = make_snapshot()
    (summary,) = summarize_networks(snapshot, api.diagnose(snapshot))  # a row of the start screen
    dashboard_state = evaluate(snapshot, is_asking=True)  # the dashboard keeps querying the nodes
    assert summary.state == dashboard_state
    assert summary.state.name == state_name


@pytest.mark.parametrize(
    ("code", "kind", "name", "clause"),
    [
        ("HELM-GONE", "Service", "peer0", "a Service is missing (peer0 in west)"),
        ("VLT-SEALED", "Cluster", "west", "Vault is sealed (west)"),
    ],
    ids=["missing-service", "sealed-vault"],
)
def test_error_with_a_working_ledger_is_degraded_and_names_the_error(code, kind, name, clause):
    finding = Finding(code=code, cluster="west", kind=kind, name=name, cause="", remedy="")
    state = evaluate_networks(sample_snapshots.healthy(), Diagnosis(findings=(finding,)))[NAME]
    assert (state.name, state.text) == ("degraded", f"Ledger accepts transactions, but {clause}")


def test_state_is_unknown_if_the_nodes_are_not_being_queried():
    assert evaluate(sample_snapshots.before_first_query()).name == "unknown"


@pytest.mark.parametrize(("seen", "name"), [((), "absent"), ({NAME}, "removed")], ids=["never-seen", "seen-before"])
def test_missing_network_counts_as_removed_only_if_it_was_seen_before(seen, name):
    assert evaluate(sample_snapshots.emptied("east", "west"), seen=seen).name == name


def test_missing_network_is_not_listed_on_the_start_screen():
    snapshot = sample_snapshots.emptied("east", "west")
    assert summarize_networks(snapshot, api.diagnose(snapshot)) == []


def make_interrupted_change():
    """A snapshot in which east is running, and west has the network's inventory but none of its releases yet."""
    return sample_snapshots.emptied("west", records=(f"bevel-tui-{NAME}",))


def test_interrupted_change_is_unfinished_but_differs_from_an_interrupted_first_deployment():
    state = evaluate(make_interrupted_change())
    assert (state.name, state.action) == ("unfinished", RESUME)
    assert state != evaluate(sample_snapshots.unfinished())


def interrupt_before_checks(snapshot):
    """The snapshot after a run that has changed something, and has not reached its final checks."""
    east, *others = snapshot.clusters
    inventory = {"metadata": {"name": f"bevel-tui-{NAME}", "namespace": "bevel-tui", "annotations": {OWED: "matrix"}}}
    objects = {**east.objects, "ConfigMap": (*east.objects["ConfigMap"], inventory)}
    return replace(snapshot, clusters=(replace(east, objects=objects), *others))


def test_interrupted_upgrade_has_the_state_of_an_interrupted_change():
    interrupted_upgrade = interrupt_before_checks(sample_snapshots.healthy())
    assert evaluate(interrupted_upgrade) == evaluate(make_interrupted_change())


def test_fault_during_an_interrupted_upgrade_is_degraded():
    assert evaluate(interrupt_before_checks(sample_snapshots.with_missing_image())).name == "degraded"


def test_state_is_waiting_while_manual_dns_records_are_missing():
    snapshot = sample_snapshots.unfinished()
    record = Finding(code="DNS-RECORD", cluster="west", kind="Host", name="a.west.example.test", cause="", remedy="")
    state = evaluate_networks(snapshot, Diagnosis(findings=(*api.diagnose(snapshot).findings, record)))[NAME]
    assert state.name == "waiting" and "west.example.test" in state.sentence and "east" not in state.sentence


def test_nodes_that_were_never_installed_are_planned():
    snapshot = sample_snapshots.unfinished()
    (summary,) = summarize_networks(snapshot, api.diagnose(snapshot))
    assert {mark.state for row in summary.board.rows for mark in row.cells["MEMBER"].marks} == {"planned"}


INTERRUPTED = RunFinished(time=0, outcome="interrupted", exit_code=130, duration=1, steps={"ok": 1})


@pytest.fixture(scope="module")
def run_view():
    return RunView.of(load_recording("besu-haproxy"))


def test_interrupted_deployment_ends_in_the_state_of_an_unfinished_network(run_view):
    assert evaluate_run(replace(run_view, finished=INTERRUPTED)) == evaluate(sample_snapshots.unfinished())


def test_rolled_back_run_does_not_determine_the_state(run_view):
    assert evaluate_run(replace(run_view, finished=INTERRUPTED, rolling_back=True)) is None


def test_destroy_ends_in_the_state_of_a_stopped_network(run_view):
    notices = (Notice(text="Ledger data remains.", code=DATA_KEPT),)
    assert evaluate_run(replace(run_view, command="destroy", notices=notices)) == evaluate(sample_snapshots.stopped())
    assert evaluate_run(replace(run_view, command="destroy")).sentence == "Nothing is deployed"


def uninstall(snapshot, *names, keeps_volumes):
    """The snapshot without these releases and their workloads."""
    clusters = []
    for cluster in snapshot.clusters:
        kinds = ("Pod", "StatefulSet", "Deployment", *(() if keeps_volumes else ("PersistentVolumeClaim",)))
        objects = {
            kind: tuple(obj for obj in cluster.of(kind) if not any(name in obj["metadata"]["name"] for name in names))
            for kind in kinds
        }
        releases = tuple(release for release in cluster.releases if release.name not in names)
        clusters.append(replace(cluster, objects={**cluster.objects, **objects}, releases=releases))
    return replace(snapshot, clusters=tuple(clusters), ledgers=(), checks=())


@pytest.mark.parametrize(
    ("names", "keeps_volumes", "is_unfinished"),
    [
        (("member-carrier-1",), False, True),
        (("member-carrier-1",), True, False),
        (("validator-1", "validator-2", "validator-3"), False, False),
    ],
    ids=["never-ran", "left-volumes", "needed-by-installed-nodes"],
)
def test_missing_release_means_unfinished_only_if_nothing_shows_that_it_was_installed(
    names, keeps_volumes, is_unfinished
):
    state = evaluate(uninstall(sample_snapshots.healthy(), *names, keeps_volumes=keeps_volumes))
    assert (state.name == "unfinished") is is_unfinished
