"""Results of checks become one row for each host name, and no problem is lost on the way."""

import pytest

from bevel_tui.reachability.check_kind import category_of
from bevel_tui.records.checks import CheckResult, split_target
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.views.hosts.host_rows import list_rows_by_origin
from bevel_tui.views.hosts.host_table import draw_brief_table, draw_table, list_check_problems, summarize_reachability

A, B, GATEWAY = "a.org.west.test", "b.org.west.test", "192.0.2.2"


def check(id, target, status="ok", **more):
    return CheckResult(
        id=id, category=category_of(id), cluster="west", target=target, status=status, summary=id, **more
    )


def resolved(host):
    return check("dns-resolves", host, facts={"addresses": GATEWAY})


def healthy(host, port=443):
    target = f"{host}:{port}"
    return [
        resolved(host),
        check("tcp-connect", f"{GATEWAY}:{port}"),
        check("tls-handshake", target),
        check("protocol", target),
    ]


def skipped(host, *ids):
    return [check(id, host if id.startswith("dns") else f"{host}:443", "skipped") for id in ids]


def list_rows(checks, origin="here", **options):
    return [(row.host, row.state, *row.stages[:3]) for row in list_rows_by_origin(checks, **options)[origin]]


def test_a_closed_port_fails_only_the_names_behind_it():
    checks = [
        *healthy(A, 80),
        resolved(B),
        check("tcp-connect", f"{GATEWAY}:443", "failed"),
        *skipped(B, "tls-handshake", "protocol"),
    ]
    assert list_rows(checks) == [(B, "failed", "ok", "failed", "skipped"), (A, "ok", "ok", "ok", "ok")]


@pytest.mark.parametrize(
    "cause",
    [
        check("lb-address", "ingress/haproxy", "failed"),
        check("port-on-service", "ingress/haproxy:443", "failed"),
        check("dns-zone", "west.test", "failed"),
        check("route-backend", "b.org:7051", "failed"),
    ],
    ids=lambda cause: cause.id,
)
def test_a_shared_link_explains_the_name_behind_it(cause):
    route = check("route-object", B, facts={"backend": "b.org:7051"})
    first, second = list_rows_by_origin([*healthy(A), route, cause, *skipped(B, "protocol")])["here"]
    assert (first.host, first.problem, second.state) == (B, cause, "ok")


def test_a_problem_without_a_name_has_its_own_row():
    rows = list_rows_by_origin([*healthy(A), check("ledger-agrees", "the nodes of west", "failed")])
    assert [(row.host, row.state) for row in rows["here"]] == [("", "failed"), (A, "ok")]
    assert summarize_reachability(rows)[0] == "failed"


def test_an_exposure_is_listed_and_leaves_its_name_reachable():
    rows = list_rows_by_origin([*healthy(A), check("exposure-route", f"{A}:443", "warning")])
    assert [(row.host, row.state) for row in rows["here"]] == [("", "warning"), (A, "ok")]
    assert summarize_reachability(rows)[0] == "ok"


def test_cells_are_pending_while_the_checks_run():
    assert list_rows([resolved(A)], is_running=True) == [(A, "planned", "ok", "planned", "planned")]


def test_each_name_has_a_row_for_a_pod():
    facts = {f"host {A}": "ok timeout -", f"host {B}": "ok timeout -", "host c.west.test": "missing - -"}
    rows = list_rows([check("cluster-path", "east -> west", "failed", vantage="east", facts=facts)], "east")
    assert sorted(rows) == [
        (A, "failed", "ok", "failed", "skipped"),
        (B, "failed", "ok", "failed", "skipped"),
        ("c.west.test", "failed", "failed", "skipped", "skipped"),
    ]


@pytest.mark.parametrize("draw", [draw_table, draw_brief_table])
@pytest.mark.parametrize(("width", "has_full_names"), [(32, False), (79, True), (200, True)])
def test_the_table_fits_and_has_full_hostnames_if_there_is_room(draw, width, has_full_names):
    table = draw(list_rows_by_origin([*healthy(A), *healthy(B)])["here"], Canvas(width))
    lines = ["".join(text for text, _ in entry.line) for entry in table]
    assert max(map(len, lines)) <= width
    assert "".join(lines).count("west.test") == (3 if has_full_names else 1)


@pytest.mark.parametrize(
    ("target", "parts"),
    [
        ("https://a.test", ("a.test", 443)),
        ("tcp://[2001:db8::1]:30303", ("2001:db8::1", 30303)),
        ("a.test", ("a.test", None)),
    ],
)
def test_a_target_is_split_into_host_and_port(target, parts):
    assert split_target(target) == parts


def test_planned_names_have_rows_before_their_first_result():
    planned = [("west", A), ("west", B)]
    rows = list_rows_by_origin(healthy(A), is_running=True, planned=planned)
    assert [(row.host, row.state) for row in rows["here"]] == [(A, "ok"), (B, "planned")]
    assert "1 of 2" in summarize_reachability(rows, is_running=True)[1]
    assert [row.host for row in list_rows_by_origin(healthy(A), planned=planned)["here"]] == [A]


@pytest.mark.parametrize(("other", "further"), [(A, ()), (f"https://{A}", ()), (f"{A}:80", (f"{A}:80",)), (B, (B,))])
def test_a_problem_names_each_further_target_once(other, further):
    checks = [check("protocol", target, "failed") for target in (f"{A}:443", other, other)]
    assert [problem.places for problem in list_check_problems(checks)] == [(f"{A}:443", *further)]


def test_a_target_in_the_cause_is_not_repeated():
    cause = {"summary": f"{A} has no record"}
    checks = [check("protocol", target, "failed").model_copy(update=cause) for target in (A, f"{A}:443", "c.test")]
    (problem,) = list_check_problems(checks)
    (detail,) = problem.details
    assert "c.test" in detail and A not in detail and not problem.places
