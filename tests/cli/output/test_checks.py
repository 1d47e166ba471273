"""The forms of `bevel-tui check`: narrow, wide, JSON, JUnit, the matrix, and what --watch appends."""

from __future__ import annotations

import io
import json
from xml.etree import ElementTree

import pytest

from bevel_tui.cli.output import checks
from bevel_tui.cli.output.check_watch import CheckWatcher
from bevel_tui.cli.output.junit import to_junit
from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.records.checks import CheckResult
from bevel_tui.views.checks import cells
from tests.views.hosts.sample_links import early_links


def result(
    id: str, cluster: str, target: str, status: str = "ok", summary: str = "well", **more: object
) -> CheckResult:
    return CheckResult(id=id, cluster=cluster, target=target, status=status, summary=summary, **more)  # type: ignore[arg-type]


BROKEN = result(
    "tls-handshake",
    "west",
    "peer0.west.test:443",
    "failed",
    "the gateway's default certificate came",
    category="tls",
    code="tls-default-certificate",
    evidence=("TLSv1.3, ALPN none", "certificate subject: CN=\x1bfake"),
    remedy="See which routes the gateway has.",
    command="kubectl --context west get ingress -A",
    duration=0.02,
    phases={"tls": 0.012, "connect": 0.001, "resolve": 0.003},
)
RESULTS = (
    result("protocol", "west", "https://peer0.west.test", "skipped", "not asked: it is broken"),
    BROKEN,
    result("tcp-connect", "west", "192.0.2.2:443", category="connection", duration=0.001, evidence=("dialed it",)),
    result("tcp-connect", "east", "192.0.2.1:443", category="connection"),
    result("cluster-path", "west", "east -> west", "failed", "refused", category="clusters", vantage="east"),
    result("cluster-path", "east", "east -> east", category="clusters", vantage="east"),
    result("cluster-path", "east", "west -> east", "skipped", "no pod", category="clusters", vantage="west"),
)


def shown(wide: bool = False) -> str:
    stream = io.StringIO()
    checks.text(TextStream(stream), RESULTS, wide=wide)
    return stream.getvalue()


def test_the_answer_comes_first_and_the_command_follows():
    lines = shown().splitlines()
    assert lines[0].startswith("✗ 1 of 1 hostname cannot be reached from this machine")
    assert "  Inspect  kubectl --context west get ingress -A" in lines
    assert lines[-1] == "Checks: 3 ok, 2 failed, 2 skipped; -o wide lists each check"


def test_a_long_answer_is_not_cut_off_in_the_table():
    summary = "peer0.west.test resolves to 192.0.2.1, which is nothing that the preset knows"
    stream = io.StringIO()
    checks.text(
        TextStream(stream), [result("dns-address", "west", "peer0.west.test", "failed", summary, category="dns")]
    )
    assert "…" not in stream.getvalue()
    assert summary in stream.getvalue()


def test_wide_output_adds_categories_phases_and_evidence():
    text = shown(wide=True)
    assert "connection tcp-connect" in text
    assert "| resolve 3, connect 1, tls 12 ms" in text
    assert "| dialed it" in text
    assert "certificate subject: CN=\\x1bfake" in text, "what servers say never reaches the terminal raw"
    assert "dialed it" not in shown()


def test_the_matrix_is_on_the_screen_and_in_json():
    assert cells(RESULTS) == {
        "here": {"west": "failed", "east": "ok"},
        "east": {"west": "failed", "east": "ok"},
        "west": {"east": "skipped"},
    }
    for text in (shown(), shown(wide=True)):
        assert ["east", "✗", "✓"] in [line.split() for line in text.splitlines()]
    document = json.loads(checks.to_json(RESULTS, network="supply", exit_code=5))
    assert document["matrix"]["east"] == {"west": "failed", "east": "ok"}
    assert document["exit_code"] == 5
    assert {r["category"] for r in document["results"]} >= {"tls", "clusters"}
    assert cells([BROKEN]) == {}, "without a look from inside there is no matrix"


def test_only_wide_output_has_the_table_of_hostnames():
    row = ["✗", "peer0.west.test", "✗", "gateway's", "certificate"]
    assert row in [line.split() for line in shown(wide=True).splitlines()]
    assert row not in [line.split() for line in shown().splitlines()]


def test_a_blocked_link_of_an_unfinished_network_is_the_first_problem_in_every_format():
    missing = result(
        "lb-address", "east", "gateway", "failed", "is not installed", category="gateway", remedy="Deploy."
    )
    results = [missing, *early_links(["east", "west"], blocked={("west", "east")})]
    for is_wide in (True, False):
        stream = io.StringIO()
        checks.text(TextStream(stream, width=80), results, wide=is_wide)
        text = stream.getvalue()
        assert "  west             ✗         ✓      no response" in text
        assert "203.0.113.20 TCP 80, 15010-15012" in text
    assert text.startswith("✗ Pods in west cannot reach east: no response")
    assert text.index("203.0.113.20") < text.index("Deploy.")
    assert json.loads(checks.to_json(results, network="n"))["matrix"] == {
        "here": {"east": "ok", "west": "ok"},
        "east": {"east": "ok", "west": "ok"},
        "west": {"east": "failed", "west": "ok"},
    }
    failure = ElementTree.fromstring(to_junit(results, network="n")).find(".//failure[@type='cluster-link']")
    assert "203.0.113.20" in failure.text


def test_junit_is_what_build_servers_read():
    root = ElementTree.fromstring(to_junit(RESULTS, network="supply"))
    assert {s.get("name"): (s.get("tests"), s.get("failures"), s.get("skipped")) for s in root} == {
        "east": ("3", "0", "1"),
        "west": ("4", "2", "1"),
    }
    failure = root.find(".//failure[@type='tls-default-certificate']")
    assert failure is not None and failure.text is not None
    assert "\\x1bfake" in failure.text
    assert "Fix      See which routes the gateway has." in failure.text


def test_watching_tells_only_what_changes():
    stream = io.StringIO()
    watching = CheckWatcher(printer=TextStream(stream), now=lambda: 0.0)
    watching.round(RESULTS)
    stream.truncate(0)
    stream.seek(0)
    again = [
        r.model_copy(update={"duration": 9.0, "summary": "other numbers"}) if r.status == "ok" else r for r in RESULTS
    ]
    watching.round(again)
    assert stream.getvalue() == "", "other numbers of what is well are no news"
    healed = [r.model_copy(update={"status": "ok", "summary": "verified"}) if r.code else r for r in RESULTS]
    watching.round(healed)
    text = stream.getvalue()
    assert "failed -> ok  west  tls-handshake  peer0.west.test:443: verified" in text
    assert "Checks: 4 ok, 1 failed, 2 skipped" in text
    watching.print_error("no cluster answers")
    watching.print_error("no cluster answers")
    assert stream.getvalue().count("no cluster answers") == 1
    watching.round(healed[1:])
    assert "removed  west  protocol" in stream.getvalue()


def test_there_is_no_grid_if_no_link_was_tested():
    stream = io.StringIO()
    checks.text(TextStream(stream), [RESULTS[0], RESULTS[-1]])
    assert "From" not in stream.getvalue()


@pytest.mark.parametrize("cluster_count", [1, 2, 8])
def test_many_failures_fit_one_screen(cluster_count):
    results = []
    for cluster in (f"c{number}" for number in range(cluster_count)):
        problem = {"category": "dns", "code": "dns-no-record", "remedy": f"Create the record *.{cluster}.test. " * 4}
        for host in (f"p{number}.{cluster}.test" for number in range(12)):
            results.append(result("dns-resolves", cluster, host, "failed", f"{host} does not resolve", **problem))
            results.append(result("protocol", cluster, f"{host}:443", "skipped", "not checked"))
    stream, wide = io.StringIO(), io.StringIO()
    checks.text(TextStream(stream, width=80), results)
    checks.text(TextStream(wide), results, wide=True)
    assert len(stream.getvalue().splitlines()) < 24
    assert stream.getvalue().count("p0.c0.test does not resolve") == 1
    assert wide.getvalue().count("Fix      ") == 12 * cluster_count
