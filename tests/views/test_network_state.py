from dataclasses import replace

import pytest

from bevel_tui import api
from bevel_tui.plan.observed.stored_records import OWED
from bevel_tui.records.events import RunFinished
from bevel_tui.records.findings import Diagnosis, Finding
from bevel_tui.views.dashboard.network_list import summarize_networks
from bevel_tui.views.network_state import RESUME, evaluate_networks, evaluate_run
from bevel_tui.views.state import RunView
from tests.ui.dashboard import recorded
from tests.ui.runs import recording

NAME = "besu-two-clusters"


def evaluate(snapshot, **options):
    (state,) = evaluate_networks(snapshot, api.diagnose(snapshot), **options).values()
    return state


@pytest.mark.parametrize(
    ("make", "name"),
    [
        (recorded.healthy, "running"),
        (recorded.image_gone, "degraded"),
        (recorded.partitioned, "down"),
        (recorded.unfinished, "unfinished"),
        (recorded.stopped, "stopped"),
        (recorded.unasked, "asking"),
    ],
)
def test_start_screen_and_dashboard_have_one_state(make, name):
    snapshot = make()
    (summary,) = summarize_networks(snapshot, api.diagnose(snapshot))
    assert summary.state == evaluate(snapshot, is_asking=True)
    assert summary.state.name == name


@pytest.mark.parametrize(
    ("code", "kind", "name", "clause"),
    [
        ("HELM-GONE", "Service", "peer0", "a Service is missing (peer0 in west)"),
        ("VLT-SEALED", "Cluster", "west", "Vault is sealed (west)"),
    ],
)
def test_an_error_beside_a_working_ledger_is_named(code, kind, name, clause):
    finding = Finding(code=code, cluster="west", kind=kind, name=name, cause="", remedy="")
    state = evaluate_networks(recorded.healthy(), Diagnosis(findings=(finding,)))[NAME]
    assert (state.name, state.text) == ("degraded", f"Ledger accepts transactions, but {clause}")


def test_unasked_nodes_are_unknown_if_nobody_will_ask():
    assert evaluate(recorded.unasked()).name == "unknown"


def test_only_a_network_that_was_seen_is_removed():
    snapshot = recorded.emptied("east", "west")
    assert [evaluate(snapshot).name, evaluate(snapshot, seen={NAME}).name] == ["absent", "removed"]
    assert summarize_networks(snapshot, api.diagnose(snapshot)) == []


def test_an_interrupted_change_leaves_a_serving_network_deployed():
    state = evaluate(recorded.emptied("west", records=(f"bevel-tui-{NAME}",)))
    assert (state.name, state.action) == ("unfinished", RESUME)
    assert state != evaluate(recorded.unfinished())


def cut_short(snapshot):
    """The snapshot after a run that has changed something, and has not reached its final checks."""
    east, *others = snapshot.clusters
    inventory = {"metadata": {"name": f"bevel-tui-{NAME}", "namespace": "bevel-tui", "annotations": {OWED: "matrix"}}}
    objects = {**east.objects, "ConfigMap": (*east.objects["ConfigMap"], inventory)}
    return replace(snapshot, clusters=(replace(east, objects=objects), *others))


def test_a_half_rolled_upgrade_is_deployed_but_unfinished():
    assert evaluate(cut_short(recorded.healthy())) == evaluate(recorded.emptied("west", records=(f"bevel-tui-{NAME}",)))


def test_a_fault_outweighs_a_half_rolled_upgrade():
    assert evaluate(cut_short(recorded.image_gone())).name == "degraded"


def test_missing_records_of_a_manual_domain_wait_for_the_user():
    snapshot = recorded.unfinished()
    record = Finding(code="DNS-RECORD", cluster="west", kind="Host", name="a.west.example.test", cause="", remedy="")
    state = evaluate_networks(snapshot, Diagnosis(findings=(*api.diagnose(snapshot).findings, record)))[NAME]
    assert state.name == "waiting" and "west.example.test" in state.sentence and "east" not in state.sentence


def test_nodes_that_were_never_installed_are_not_starting():
    snapshot = recorded.unfinished()
    (summary,) = summarize_networks(snapshot, api.diagnose(snapshot))
    assert {node.condition.state for node in summary.nodes} == {"absent"}


def test_the_drawing_of_an_unfinished_network_is_not_red():
    snapshot = recorded.unfinished()
    (summary,) = summarize_networks(snapshot, api.diagnose(snapshot))
    assert {cluster.state for cluster in summary.drawing.clusters} == {"planned"}


def test_the_end_of_a_run_has_the_same_states():
    view = RunView.of(recording("besu-haproxy"))
    interrupted = RunFinished(time=0, outcome="interrupted", exit_code=130, duration=1, steps={"ok": 1})
    assert evaluate_run(replace(view, finished=interrupted)) == evaluate(recorded.unfinished())
    assert evaluate_run(replace(view, finished=interrupted, rolling_back=True)) is None
    assert evaluate_run(replace(view, command="destroy")) == evaluate(recorded.stopped())
    assert evaluate_run(replace(view, command="destroy"), purges=True).name == "removed"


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
def test_an_uninstalled_release_is_a_fault(names, keeps_volumes, is_unfinished):
    state = evaluate(uninstall(recorded.healthy(), *names, keeps_volumes=keeps_volumes))
    assert (state.name == "unfinished") is is_unfinished
