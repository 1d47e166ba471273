"""Summaries keep passed, failed and untested apart, and old results give way to new evidence."""

import json
from dataclasses import replace
from datetime import UTC, datetime
from xml.etree import ElementTree

import pytest

from bevel_tui import api
from bevel_tui.cli.output.checks import to_json
from bevel_tui.cli.output.junit import to_junit
from bevel_tui.operations.watch.check_result_store import CheckResultStore
from bevel_tui.plan.observed.stored_records import OWED
from bevel_tui.reachability.check_kind import category_of
from bevel_tui.records.checks import CheckResult
from bevel_tui.views.checks import cells
from bevel_tui.views.dashboard.link_tests import LinkTests
from bevel_tui.views.hosts.host_rows import list_rows_by_origin
from bevel_tui.views.hosts.host_table import summarize_reachability
from bevel_tui.views.network_state import WATCH, evaluate_networks
from bevel_tui.views.snapshots.overview import overview
from tests.diagnosis.ledger_snapshots import HEALTHY, PARTITIONED, TWO_CLUSTER_FABRIC, describe_network, take_snapshot
from tests.ui.dashboard import sample_snapshots


def check(id, status="ok", target="a.west.test", **fields):
    return CheckResult(
        id=id, category=category_of(id), cluster="west", target=target, status=status, summary="", **fields
    )


def path(status="ok", **hosts):
    facts = {f"host {name}.west.test": words for name, words in hosts.items()}
    return check("cluster-path", status, "east -> west", vantage="east", facts=facts)


def add_objects(snapshot, **kinds):
    east, *others = snapshot.clusters
    added = {kind: (*east.objects.get(kind, ()), obj) for kind, obj in kinds.items()}
    return replace(snapshot, clusters=(replace(east, objects={**east.objects, **added}), *others))


@pytest.mark.parametrize(
    ("checks", "state", "sentence"),
    [
        ([path(a="ok ok ok", b="ok ok -")], "ok", "All 2 hostnames can be reached from east"),
        ([path(a="ok ok ok", b="- - -")], "unknown", "1 of 2 hostnames can be reached from east; 1 not tested"),
        (
            [check("protocol", "failed"), path("failed", a="timeout - -", b="timeout - -")],
            "failed",
            "2 of 2 hostnames cannot be reached from east; some also fail from this machine",
        ),
        (
            [check("protocol"), check("ledger-peers", "failed")],
            "failed",
            "1 hostname can be reached, but 1 check failed",
        ),
        ([path("skipped", a="- - -")], "skipped", "No hostnames were checked"),
        (
            [check("protocol"), check("cluster-pod", "skipped", vantage="west")],
            "unknown",
            "The hostname can be reached from this machine; not tested from west",
        ),
        (
            [check("dns-resolves", "warning"), check("protocol", "skipped")],
            "warning",
            "1 of 1 hostname cannot be reached",
        ),
        ([check("protocol", "warning", code="protocol-backend")], "warning", "1 of 1 hostname cannot be reached"),
        (
            [check("tls-handshake", "warning", code="tls-expires-soon")],
            "ok",
            "The hostname can be reached from this machine",
        ),
    ],
)
def test_the_summary_claims_only_what_was_tested(checks, state, sentence):
    assert summarize_reachability(list_rows_by_origin(checks)) == (state, sentence)


def test_a_cluster_that_skipped_hostnames_counts_them_as_untested():
    checks = [path(a="ok ok ok", b="- - -")]
    assert json.loads(to_json(checks, network="n"))["hostnames"] == {"passed": 1, "failed": 0, "untested": 1}


def test_a_dns_record_alone_gets_no_tick_in_the_matrix():
    assert cells([check("dns-resolves"), check("tcp-connect", "skipped"), path()])["here"] == {"west": "skipped"}


def test_an_unknown_ledger_is_skipped_in_junit():
    line = check("ledger-works", "warning", facts={"answer": "unknown"})
    root = ElementTree.fromstring(to_junit([line], network="n"))
    assert (root.get("skipped"), len(root.findall(".//skipped"))) == ("1", 1)


@pytest.mark.parametrize(
    ("status", "pages", "shown"),
    [
        ("failed", [PARTITIONED, HEALTHY], "skipped"),
        ("failed", [HEALTHY, HEALTHY], "failed"),
        ("failed", [HEALTHY, PARTITIONED], "failed"),
        ("ok", [HEALTHY, PARTITIONED], "skipped"),
        ("ok", [PARTITIONED, HEALTHY], "ok"),
    ],
)
def test_a_link_test_is_replaced_when_the_link_changes(status, pages, shown):
    tests = LinkTests(lambda: 0.0)
    tests.store([path(status), check("ledger-works", status)])
    snapshots = [tests.add_to(take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), page)) for page in pages]
    assert [result.status for result in snapshots[-1].checks] == [shown]


def test_a_link_that_recovers_during_its_test_is_not_shown_as_failed():
    tests = LinkTests(lambda: 0.0)
    tests.add_to(take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), PARTITIONED))
    tests.begin()
    healthy = tests.add_to(take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY))
    tests.store([path("failed")])
    assert [result.status for result in tests.add_to(healthy).checks] == ["skipped"]


def test_a_link_test_ages_and_expires():
    now = 10.0
    tests = LinkTests(lambda: now)
    tests.store([path()])
    now = 310.0
    assert tests.age == 300
    assert tests.add_to(take_snapshot(describe_network(*TWO_CLUSTER_FABRIC), HEALTHY)).checks == ()
    assert tests.age is None


@pytest.mark.parametrize(
    ("make", "status", "name"),
    [
        (lambda: sample_snapshots.emptied("east", "west"), "failed", "waiting"),
        (lambda: sample_snapshots.emptied("east", "west"), "warning", "deploying"),
        (sample_snapshots.healthy, "failed", "deploying"),
    ],
)
def test_a_run_waits_for_the_user_while_it_needs_dns_records(make, status, name):
    snapshot = make()
    network = snapshot.networks[0].name
    metadata = {"name": f"bevel-tui-{network}", "namespace": "bevel-tui", "annotations": {OWED: "matrix"}}
    lease = {"holderIdentity": "run", "renewTime": datetime.fromtimestamp(snapshot.clusters[0].now, UTC).isoformat()}
    snapshot = add_objects(snapshot, ConfigMap={"metadata": metadata}, Lease={"metadata": metadata, "spec": lease})
    store = CheckResultStore(lambda: 0.0)
    store.put(network, "west", 0.0, (check("dns-resolves", status),))
    store.record_deployment(network)
    snapshot = replace(snapshot, checks=store.all(snapshot))
    state = evaluate_networks(snapshot, api.diagnose(snapshot))[network]
    assert (state.name, state.action) == (name, WATCH)


def test_an_evicted_pod_is_not_counted_as_pending():
    snapshot = sample_snapshots.healthy()
    diagnosis = api.diagnose(snapshot)
    pod = {
        "metadata": {"name": "old", "namespace": "supplychain-bes"},
        "status": {"phase": "Failed", "reason": "Evicted"},
    }
    assert overview(add_objects(snapshot, Pod=pod), diagnosis) == overview(snapshot, diagnosis)
