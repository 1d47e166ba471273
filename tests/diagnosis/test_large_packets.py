"""A link that drops large packets is one cause, whichever command finds it."""

from dataclasses import replace
from itertools import product
from pathlib import Path

import pytest

from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.diagnosis.explanation.explained_check import get_cause
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.snapshot_file import load
from bevel_tui.reachability.links.path_checks import evaluate_paths
from bevel_tui.reachability.links.path_targets import describe_gateways
from bevel_tui.reachability.probe_pod.pod_report import PodReport
from bevel_tui.reachability.probe_pod.script import PortReading, ProbeLog
from bevel_tui.records.checks import split_target
from bevel_tui.records.measurements import Measurements
from bevel_tui.records.steps import Endpoint
from bevel_tui.views.hosts.link_details import summarize_grid
from bevel_tui.views.hosts.link_grid import build_link_grid
from bevel_tui.views.local_findings import explain_results

REAL = Path(__file__).parent / "real"
NORTH_LINKS = {("north", "east"), ("north", "west"), ("east", "north"), ("west", "north")}
CAUSE = "The links that connect north to east and west seem to drop large packets (an MTU problem)"


def probe_paths(snapshot, hanging):
    """Return the results of probe pods whose handshakes time out in the `hanging` directions."""
    handshakes = {one.cluster: one.target for one in snapshot.checks if "certificate" in one.facts}
    endpoints = {
        cluster: [Endpoint(target, cluster, "", "", *split_target(target), "tls", "tls", "")]
        for cluster, target in handshakes.items()
    }
    gateways = describe_gateways(endpoints, snapshot.checks, "stream")
    logs = {cluster: ProbeLog() for cluster in endpoints}
    for source, gateway in product(endpoints, gateways):
        logs[source].names.update(gateway.local.names)
        for key, readings in gateway.local.links.items():
            is_hanging = (source, gateway.target.cluster) in hanging
            logs[source].links[key] = dict.fromkeys(readings, PortReading("silent")) if is_hanging else readings
    reports = [PodReport(cluster, log) for cluster, log in logs.items()]
    return [result for report in reports for result in evaluate_paths(report, gateways, reports)]


def test_diagnose_names_the_mtu_without_a_probe_pod():
    (root,) = diagnose(load(REAL / "fabric-large-packets.json.gz")).roots
    assert root.cause.startswith(f"{CAUSE}, so bank cannot send transactions.")


@pytest.mark.parametrize("missing", [{"readings": {}}, {"measurements": Measurements()}])
def test_retransmissions_or_slow_handshakes_alone_do_not_show_the_mtu(missing):
    snapshot = load(REAL / "fabric-large-packets.json.gz")
    snapshot = replace(snapshot, clusters=tuple(replace(cluster, **missing) for cluster in snapshot.clusters))
    assert not evaluate_health(snapshot, snapshot.networks[0]).hanging_links


@pytest.mark.parametrize("name", ["fabric-large-packets", "fabric-harmless-changes"])
def test_check_has_one_cause_for_all_directions(name):
    snapshot = load(REAL / f"{name}.json.gz")
    explanation, results = explain_results(probe_paths(snapshot, NORTH_LINKS), snapshot, "trade", None)
    (fault,) = explanation.faults
    assert fault.sentence.startswith(CAUSE)
    assert [get_cause(one).finding for one in results if one.status == "failed"] == [fault.finding] * 4
    assert summarize_grid(build_link_grid(results, ()))[1].startswith("Pods in north are cut off from east and west")


def test_a_pod_whose_handshakes_all_hang_says_nothing_about_the_links():
    snapshot = load(REAL / "fabric-harmless-changes.json.gz")
    results = probe_paths(snapshot, {("north", target) for target in ("east", "west", "north")})
    snapshot = replace(snapshot, checks=(*snapshot.checks, *results))
    assert not evaluate_health(snapshot, snapshot.networks[0]).hanging_links
