"""Incidents, outages and the history over several snapshots of one watch."""

import copy
from dataclasses import replace
from datetime import UTC, datetime
from functools import cache
from pathlib import Path

import pytest

from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.diagnosis.health.model import Health
from bevel_tui.diagnosis.recovery import Recovery
from bevel_tui.diagnosis.refused_deployments import REFUSAL_CHECK
from bevel_tui.diagnosis.snapshot_file import load
from bevel_tui.kubernetes_objects.changed_objects import CREATED
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.findings import Diagnosis, Facts, Finding
from bevel_tui.records.release_revision import read_modified_time
from bevel_tui.records.snapshot import ChangedObject
from bevel_tui.views.board.model import BoardVerdict
from bevel_tui.views.dashboard.changes import ChangeHistory
from bevel_tui.views.dashboard.state_lines import date_verdict
from bevel_tui.views.network_state import NetworkState
from bevel_tui.views.situation.evaluate import evaluate_situations
from bevel_tui.views.situation.model import Outage, Situation
from tests.diagnosis.ledger_snapshots import (
    BESU,
    HEALTHY,
    NOW,
    TWO_CLUSTER_FABRIC,
    besu_pages,
    describe_network,
    per_cluster,
    take_snapshot,
)
from tests.ui.dashboard.sample_snapshots import (
    POD,
    before_first_query,
    healthy,
    scaled_to_zero,
    stopped,
    with_missing_image,
)

START = healthy().taken


class WatchedHistory:
    """Plays snapshots ten seconds apart."""

    def __init__(self, *snapshots):
        self.history = ChangeHistory()
        self.situations = {}
        self.now = START - 10
        for snapshot in snapshots:
            self.play(snapshot)

    def play(self, snapshot, diagnosis=None, repairing=None):
        """Return the new entries, as (state, text)."""
        self.now += 10
        snapshot = replace(snapshot, taken=self.now)
        self.situations = evaluate_situations(snapshot, diagnosis or diagnose(snapshot), self.situations)
        (self.situation,) = self.situations.values()
        known = len(self.history.entries)
        self.history.record(snapshot, self.situations, repairing)
        return [(entry.state, entry.text) for entry in list(self.history.entries)[known:]]


def read_duration(situations, now):
    (situation,) = situations.values()
    return date_verdict(BoardVerdict("", ""), situation, now).facts[0]


@cache
def lose_quorum():
    return scaled_to_zero("validator-1", "validator-2")


def change_east(snapshot, **fields):
    east, west = snapshot.clusters
    return replace(snapshot, clusters=(replace(east, **fields), west))


def format_time(seconds):
    return f"{datetime.fromtimestamp(seconds, UTC):%Y-%m-%dT%H:%M:%SZ}"


def make_lease(now):
    return {
        "metadata": {"name": "bevel-tui-besu-two-clusters", "namespace": "bevel-tui"},
        "spec": {"holderIdentity": "me", "renewTime": format_time(now)},
    }


def test_a_healthy_network_has_no_history():
    assert not WatchedHistory(healthy(), healthy()).history.entries


def test_an_observed_outage_has_a_start_and_an_end():
    watch = WatchedHistory(healthy(), lose_quorum(), lose_quorum())
    assert read_duration(watch.situations, watch.now) == "Down for 10 s"
    assert watch.play(healthy())[-2:] == [
        ("ok", "The ledger works again. It was down for 20 s."),
        ("ok", "The incident is resolved: the network is healthy."),
    ]
    assert watch.situation.last_incident[:2] == ((START + 10, True), START + 30)
    assert watch.situation.outages == (Outage(START + 10, START + 30, START + 30),)


def test_an_outage_that_began_unobserved_has_a_minimum_length():
    watch = WatchedHistory(before_first_query(), lose_quorum(), lose_quorum())
    assert read_duration(watch.situations, watch.now) == "Down for at least 10 s"
    watch = WatchedHistory(healthy())
    watch.now += 3600  # the laptop was asleep
    watch.play(lose_quorum())
    assert not watch.situation.open_outage.is_start_known


@pytest.mark.parametrize(("name", "minutes"), [("besu-grown-rounds", (13, 14)), ("fabric-read-only-orderers", (1, 1))])
def test_blocks_and_pods_date_an_outage_from_before_the_dashboard(name, minutes):
    snapshot = load(Path(__file__).parents[2] / "diagnosis" / "real" / f"{name}.json.gz")
    (situation,) = evaluate_situations(snapshot, diagnose(snapshot)).values()
    assert (snapshot.taken - situation.open_outage.start) // 60 in minutes
    assert not situation.open_outage.is_start_known


def test_a_fast_clock_on_this_machine_does_not_lengthen_an_outage():
    snapshot = load(Path(__file__).parents[2] / "diagnosis" / "real" / "besu-grown-rounds.json.gz")
    clusters = tuple(replace(one, access=replace(one.access, skew=-300.0)) for one in snapshot.clusters)
    snapshot = replace(snapshot, clusters=clusters)
    (situation,) = evaluate_situations(snapshot, diagnose(snapshot)).values()
    assert (snapshot.taken - situation.open_outage.start) // 60 in (8, 9)


def test_readings_without_a_time_do_not_date_an_outage():
    snapshot = replace(
        lose_quorum(), ledgers=tuple(replace(one, block_age=600.0) for one in healthy().ledgers), checks=()
    )
    (situation,) = evaluate_situations(snapshot, diagnose(snapshot)).values()
    assert situation.open_outage.start == snapshot.taken


def test_unknown_neither_opens_nor_resolves_an_outage():
    watch = WatchedHistory(healthy(), before_first_query())
    assert (watch.situation.state.name, watch.situation.onset, watch.situation.outages) == ("unknown", None, ())
    assert not watch.situation.has_incident
    watch = WatchedHistory(healthy(), lose_quorum(), before_first_query())
    assert watch.situation.outages == (Outage(START + 10, START + 10),)
    assert [entry.state for entry in watch.history.entries if not entry.about.cluster] == ["failed", "unknown"]


def test_unobserved_hours_do_not_count_as_down():
    watch = WatchedHistory(healthy(), lose_quorum())
    watch.now += 7200
    assert watch.play(lose_quorum()) == []
    watch.play(lose_quorum())
    assert read_duration(watch.situations, watch.now) == "Down for at least 10 s"
    watch.now += 7200
    assert ("ok", "The ledger works again. It was down for at least 10 s.") in watch.play(healthy())


def test_a_finding_that_disappears_resolves_nothing():
    assert WatchedHistory(healthy(), lose_quorum()).play(lose_quorum(), Diagnosis()) == []


def test_stopping_a_network_ends_its_outage_without_a_tick():
    watch = WatchedHistory(lose_quorum())
    assert [state for state, _ in watch.play(stopped())] == ["stopped"]
    assert watch.situation.open_outage is None


def test_a_healthy_network_cannot_have_a_cause():
    place = {"cluster": "east", "namespace": "supplychain-bes", "kind": "Pod", "name": POD}
    stale = Finding(code="CERT-ADDRESS", severity="warning", cause="An old log line.", remedy="", **place)
    watch = WatchedHistory()
    watch.play(healthy(), Diagnosis(findings=(stale,)))
    (chain,) = watch.situation.chains
    assert (watch.situation.state.name, chain.is_warning) == ("running", True)
    assert not watch.situation.has_incident


def test_our_own_run_is_one_entry_and_what_it_leaves_broken_is_news():
    broken = with_missing_image()
    east = broken.clusters[0]
    lease = make_lease(east.now)
    releases = tuple(replace(one, status="pending-upgrade", modified=east.now - 1000) for one in east.releases)
    watch = WatchedHistory(healthy())
    running = change_east(broken, objects={**east.objects, "Lease": (lease,)}, releases=releases)
    assert watch.play(running) == [("running", "A bevel-tui run is changing the network.")]
    assert [state for state, _ in watch.play(broken)] == ["failed", "failed", "warning"]


def test_a_pod_that_our_repair_replaces_only_changes_the_state():
    entries = WatchedHistory(healthy()).play(with_missing_image(), repairing=("east", "supplychain-bes"))
    assert [state for state, _ in entries] == ["warning"]


def test_a_new_revision_is_not_as_old_as_the_label_that_it_inherits():
    assert read_modified_time({"modifiedAt": "1000", "createdAt": "2020"}) == 2020


def test_a_manual_change_is_listed_once_at_its_own_time():
    change = ChangedObject(
        "NetworkPolicy", "supplychain-bes", "deny", "", 0, (CREATED,), "kubectl", format_time(START - 90)
    )
    snapshot = change_east(healthy(), changed=(change,))
    (entry,) = WatchedHistory(snapshot, snapshot).history.entries
    assert entry.text == "Created with kubectl: NetworkPolicy supplychain-bes/deny."
    assert entry.time == pytest.approx(START - 90, abs=3)


def test_a_restart_is_news():
    objects = healthy().clusters[0].objects
    pods = copy.deepcopy(objects["Pod"])
    next(pod for pod in pods if pod["metadata"]["name"] == POD)["status"]["containerStatuses"][0]["restartCount"] = 1
    entries = WatchedHistory(healthy()).play(change_east(healthy(), objects={**objects, "Pod": pods}))
    assert entries == [("warning", "supplychain/member-supplychain-1 restarted (1 in total).")]


def test_an_outage_stays_down_while_a_repair_holds_the_lease():
    east = lose_quorum().clusters[0]
    watch = WatchedHistory(healthy(), lose_quorum())
    assert watch.play(change_east(lose_quorum(), objects={**east.objects, "Lease": (make_lease(east.now),)})) == []
    assert (watch.situation.state.name, watch.situation.is_changing) == ("down", True)
    assert watch.situation.quorums[0].is_short


def test_a_stopped_chain_needs_a_new_block_to_end_its_outage():
    pages = besu_pages(per_cluster(5, 5), per_cluster(3, 3))
    ready = take_snapshot(describe_network(*BESU), pages)
    validators = [f"bank/validator-{number}" for number in (1, 2)]
    disconnected = besu_pages(per_cluster(3, 3), per_cluster(3, 3))  # validators that stay connected may only be slow
    watch = WatchedHistory(take_snapshot(describe_network(*BESU), disconnected, hung=validators), ready)
    assert watch.situation.state.name == "unknown" and watch.situation.open_outage
    watch.play(replace(ready, ledgers=tuple(replace(one, height=24) for one in ready.ledgers)))
    assert watch.situation.open_outage is None


def replace_orderers(*, is_ready, answering=()):
    """A Fabric network in which two orderers have new pods, of which only those in `answering` were queried."""
    silent = {"orderer2", "orderer3"} - set(answering)
    snapshot = take_snapshot(
        describe_network(*TWO_CLUSTER_FABRIC), lambda node: "" if node.release in silent else HEALTHY(node)
    )
    objects = copy.deepcopy(dict(snapshot.clusters[0].objects))
    for pod in objects["Pod"]:
        if pod["metadata"]["name"].endswith(("orderer2-0", "orderer3-0")):
            pod["metadata"]["creationTimestamp"] = format_time(NOW)
            pod["status"]["conditions"][0] |= {"status": str(is_ready), "lastTransitionTime": format_time(NOW)}
    return change_east(snapshot, objects=objects)


def test_starting_nodes_are_a_recovery_until_they_respond_or_take_too_long():
    watch = WatchedHistory()
    watch.now = NOW - 20
    watch.play(take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY, hung=["maker/orderer2", "maker/orderer3"]))
    watch.play(replace_orderers(is_ready=False))
    (chain,) = watch.situation.causes
    assert chain.links[0].sentence == "Recovering: maker/orderer2 and maker/orderer3 are starting."
    assert (watch.situation.state.name, chain.roots, chain.links[1].key) == ("down", (), "earlier")
    late = copy.copy(watch)
    late.now += 200
    late.play(replace_orderers(is_ready=False))
    assert late.situation.causes[0].roots
    watch.play(replace_orderers(is_ready=True, answering=["orderer2"]))
    assert (watch.situation.state.name, watch.situation.starting) == ("degraded", ("maker/orderer3",))
    watch.play(replace_orderers(is_ready=True, answering=["orderer2", "orderer3"]))
    assert watch.situation.state.name == "running"


def test_a_refusal_that_a_run_has_outdated_keeps_the_incident_open():
    name = "besu-two-clusters"
    outdated = CheckResult(
        id=REFUSAL_CHECK, cluster="east", target=name, status="skipped", summary="", facts={"network": name}
    )
    watch = WatchedHistory(with_missing_image(), replace(healthy(), checks=(*healthy().checks, outdated)))
    assert watch.situation.state.name == "degraded"
    assert watch.play(healthy()) == [("ok", "The incident is resolved: the network is healthy.")]


def report_log(code="POD-LOG", **facts):
    return Finding(
        code=code,
        severity="error",
        cause="A log line.",
        remedy="",
        cluster="east",
        namespace="supplychain-bes",
        kind="Pod",
        name=POD,
    ).with_facts(Facts(**facts))


def list_cause_codes(watch):
    return {root.code for chain in watch.situation.causes for root in chain.roots}


def test_an_outages_symptom_does_not_replace_its_cause_during_the_repair():
    east = lose_quorum().clusters[0]
    repairing = change_east(lose_quorum(), objects={**east.objects, "Lease": (make_lease(east.now),)})
    findings = (report_log("FAB-LEADER"), *diagnose(lose_quorum()).findings)
    watch = WatchedHistory(healthy(), lose_quorum())
    watch.play(repairing, Diagnosis(findings=findings))
    assert list_cause_codes(watch) == {"WL-ZERO"}


def test_an_unrecognized_log_line_is_a_cause_only_a_minute_after_an_outage():
    diagnosis = Diagnosis(findings=(report_log(is_from_ready_pod=True),))
    watch = WatchedHistory(healthy(), lose_quorum())
    watch.play(healthy(), diagnosis)
    assert (watch.situation.state.name, list_cause_codes(watch), watch.situation.is_recovering) == (
        "degraded",
        set(),
        True,
    )
    watch.now += 60
    watch.play(healthy(), diagnosis)
    assert (list_cause_codes(watch), watch.situation.is_recovering) == ({"POD-LOG"}, False)


@pytest.mark.parametrize("name", ["fabric-wrong-tls-secret", "besu-blocked-port"])
def test_an_open_dashboard_names_the_cause_of_a_fault_that_shows_at_a_restart(name):
    faulty = load(Path(__file__).parents[2] / f"diagnosis/real/{name}.json.gz")
    diagnosis = diagnose(faulty)
    (fresh,) = evaluate_situations(faulty, diagnosis).values()
    working = Recovery(Health("yes"), Diagnosis(findings=()))
    before = Situation(fresh.network, NetworkState("running", ""), faulty.taken - 60, recovery=working)
    (open_before,) = evaluate_situations(faulty, diagnosis, {fresh.network: before}).values()
    assert fresh.causes[0].roots
    assert [chain.roots for chain in open_before.causes] == [chain.roots for chain in fresh.causes]


def test_a_symptom_is_a_cause_if_nothing_was_repaired():
    watch = WatchedHistory()
    watch.now = NOW - 20
    watch.play(take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY))
    restarting = replace_orderers(is_ready=False)
    watch.play(restarting)
    watch.play(restarting, Diagnosis(findings=(report_log("FAB-LEADER"),)))
    assert list_cause_codes(watch) == {"FAB-LEADER"}
