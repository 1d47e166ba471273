"""Turn check results into one row per hostname, as seen from this machine or from a pod in a cluster.

Each check tests one link, such as a zone, an address and port, or a Service, and several hostnames can share a link.
This module joins the results by ID and target. A problem that is not tied to a hostname gets its own row, so that
nothing is hidden.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import takewhile
from typing import get_args

from bevel_tui.reachability.check_kind import FAMILY_UNTESTED
from bevel_tui.reachability.ledger_facts import read_facts
from bevel_tui.reachability.protocols.streams import FailureKind
from bevel_tui.records.checks import HOST_FACT, LINK_CHECK, UNANSWERED_FACT, CheckResult, split_target
from bevel_tui.records.snapshot import LedgerMetrics
from bevel_tui.views.checks import CELL, about, place, rank_clusters

HERE = "here"
#: cell states in addition to the check statuses: the result is pending, or the check does not apply to the hostname
PENDING = "planned"
UNUSED = ""
STAGES = ("DNS", "TCP", "TLS", "Route")
#: shown in a pod's row for a hostname that fails behind the gateway
GATEWAY_ONLY = "only the gateway was tested"
_NOT_TESTED = "not tested"
_WORST_FIRST = ("failed", "warning", PENDING, "ok", "skipped")
_DNS = ("dns-resolves", "dns-address")
_STAGE_CHECKS = (_DNS, ("tcp-connect",), ("tls-handshake",), ("route-object", "route-backend", "route-certificate", "route-address"))  # fmt: skip
#: the checks whose targets each get a row
_ROW_CHECKS = (*_DNS, "tls-handshake", "protocol")
_PASSED_ANSWERS = {"ws": "accepts WebSocket", "wss": "accepts WebSocket", "http": "responds over HTTP"}
#: short result texts, keyed by a check's code, or by the stage and outcome that a pod reported
_SHORT_ANSWERS = {
    "dns-no-record": "no DNS record",
    "dns-missing": "no DNS record",
    "dns-timeout": "resolver not responding",
    "dns-unanswered": "no result from the pod",
    "dns-wrong-address": "wrong address in DNS",
    "dns-only-inside": "resolves only in pods",
    "lb-no-address": "gateway has no address",
    "lb-no-service": "gateway has no Service",
    "port-missing": "gateway port missing",
    "tcp-answer": "wrong protocol",
    "tcp-closed": "connection closed",
    "tcp-refused": "connection refused",
    "tcp-route": "HTTP 404",
    "tcp-timeout": "no response",
    "tcp-unreachable": "no route to host",
    "tls-timeout": "handshake timed out",
    "tls-closed": "connection closed",
    "tls-other": "wrong certificate",
    "tls-expired": "certificate expired",
    "tls-expires-soon": "certificate expires soon",
    "protocol-timeout": "no response",
    "ledger-no-peers": "no peers",
    "ledger-halted": "no new blocks",
    "ledger-few-peers": "missing peers",
    "ledger-missing-peers": "missing peers",
    "protocol-route": "HTTP 404",
    "protocol-backend": "no pod replies",
    "protocol-closed": "connection closed",
    "protocol-answer": "bad response",
    "tls-default-certificate": "gateway's certificate",
    "tls-other-ca": "wrong CA",
    "tls-wrong-name": "wrong name",
    "route-missing": "no route",
    "route-no-service": "Service is missing",
    "route-nobody-ready": "no pod is ready",
}


@dataclass(frozen=True, slots=True)
class HostRow:
    """The check results for one hostname.

    `stages` has a state for each of `STAGES`. A row without `host` represents a cluster-wide problem.
    """

    cluster: str
    host: str
    state: str
    answer: str
    stages: tuple[str, ...] = ()
    addresses: tuple[str, ...] = ()
    seconds: float | None = None
    #: all results for the hostname, in the order in which a connection is made
    checks: tuple[CheckResult, ...] = ()

    @property
    def key(self) -> tuple[str, ...]:
        """A key that identifies the row as new results arrive."""
        return (self.cluster, self.host) if self.host else (self.cluster, self.checks[0].id, self.checks[0].target)

    @property
    def problem(self) -> CheckResult | None:
        """The first check that failed or warned on the path to the host, if any."""
        return _find_problem(self.checks) if is_bad(self.state) else None

    @property
    def outcome(self) -> str:
        """Whether the host was reached, as a check status, or `UNUSED` if the host is internal to its cluster.

        A warning does not tell, because the failures of another operator's hosts are also reported as warnings.
        """
        if self.state == "skipped" and not any(self.stages):
            return UNUSED
        if self.problem is not None and self.problem.id in ("ledger-peers", "ledger-grows"):
            return "ok"  # the node has responded
        if self.state != "warning":
            return self.state
        connections = [check for check in self.checks if check.id in ("tcp-connect", "tls-handshake", "protocol")]
        if any(check.status == "skipped" and check.code for check in connections):
            return "skipped"  # the code says why the check could not run
        return "failed" if any(map(_is_unreached, connections)) else "ok"


def _is_unreached(check: CheckResult) -> bool:
    return check.status == "skipped" or (check.code or "").partition("-")[2] in get_args(FailureKind)


def name_origin(origin: str) -> str:
    """Return the user-facing name of the place where checks ran."""
    return "this machine" if origin == HERE else origin


def is_bad(state: str) -> bool:
    """Return whether a row or check in this state needs attention."""
    return state in ("failed", "warning")


def find_worst_state(states: Iterable[str], default: str = "skipped") -> str:
    """Return the most urgent of the given cell or row states."""
    return min((state for state in states if state), key=_WORST_FIRST.index, default=default)


def list_rows_by_origin(
    checks: Sequence[CheckResult], *, is_running: bool = False, planned: Collection[tuple[str, str]] = ()
) -> dict[str, list[HostRow]]:
    """Return the rows for `HERE` and for each cluster whose probe pod has reported, grouped by cluster with problems
    first.

    While the checks are running, each (cluster, host) pair in `planned` gets a row even before its first result
    arrives.
    """
    awaited = planned if is_running else ()
    order = rank_clusters(checks, first=(HERE, *(cluster for cluster, _ in planned)))
    by_origin: dict[str, list[CheckResult]] = {HERE: []} if awaited else {}
    for check in sorted(checks, key=lambda check: (order[check.vantage], order[check.cluster], place(check))):
        if check.id not in ("ledger-works", LINK_CHECK) and check.code != FAMILY_UNTESTED:
            by_origin.setdefault(check.vantage, []).append(check)
    rows_by_origin: dict[str, list[HostRow]] = {}
    for origin, results in by_origin.items():
        if origin == HERE:
            rows = _add_awaited_rows(_list_local_rows(results, is_running), awaited)
        else:
            local_rows = {row.key: row for row in rows_by_origin.get(HERE, ())}
            rows = [_complete_pod_row(row, local_rows.get(row.key), results) for row in _list_pod_rows(results)]
        rows_by_origin[origin] = _sort_rows([*rows, *_list_other_problems(results, rows)], order)
    return rows_by_origin


def _add_awaited_rows(rows: Sequence[HostRow], awaited: Collection[tuple[str, str]]) -> list[HostRow]:
    started = {row.key for row in rows}
    return [*rows, *(HostRow(*key, PENDING, "", ("skipped",) * len(STAGES)) for key in awaited if key not in started)]


def _sort_rows(rows: Sequence[HostRow], order: Mapping[str, int]) -> list[HostRow]:
    def rank(state: str) -> int:
        return {"failed": 0, "warning": 1}.get(state, 2)

    cluster_ranks: dict[str, int] = {}
    for row in rows:
        cluster_ranks[row.cluster] = min(rank(row.state), cluster_ranks.get(row.cluster, 2))
    # sorting by reversed labels keeps an organization's hostnames together
    return sorted(
        rows, key=lambda r: (cluster_ranks[r.cluster], order[r.cluster], rank(r.state), r.host.split(".")[::-1])
    )


def _list_other_problems(checks: Sequence[CheckResult], rows: Sequence[HostRow]) -> list[HostRow]:
    shown = {id(check) for row in rows if is_bad(row.state) for check in row.checks}
    return [
        HostRow(check.cluster, "", check.status, about(check), checks=(check,))
        for check in checks
        if id(check) not in shown and (is_bad(check.status) or (check.id == "cluster-pod" and check.status != "ok"))
    ]


# ---------------------------------------------------------------- from this machine


def _list_local_rows(checks: Sequence[CheckResult], is_running: bool) -> list[HostRow]:
    by_host: dict[tuple[str, str], list[CheckResult]] = {}
    for check in checks:
        by_host.setdefault((check.cluster, split_target(check.target.partition(" (")[0])[0]), []).append(check)
    rows = []
    for (cluster, host), own in by_host.items():
        if any(check.id in _ROW_CHECKS for check in own):
            related = (*own, *_list_link_checks(own, cluster, by_host), *_list_shared_failures(own, cluster, checks))
            results = tuple(sorted({id(check): check for check in related}.values(), key=place))
            rows.append(_build_local_row(cluster, host, _list_addresses(own), results, is_running))
    return rows


def _list_addresses(checks: Sequence[CheckResult]) -> tuple[str, ...]:
    return tuple(dict.fromkeys(address for check in checks for address in check.facts.get("addresses", "").split()))


def _list_link_checks(
    own: Sequence[CheckResult], cluster: str, by_host: Mapping[tuple[str, str], Sequence[CheckResult]]
) -> list[CheckResult]:
    """Return the checks for the addresses and the Service that a hostname points to."""
    ports = {split_target(check.target)[1] for check in own}
    links = {f"{address}:{port}" for address in _list_addresses(own) for port in ports}
    links.update(check.facts["backend"] for check in own if "backend" in check.facts)
    return [
        check for link in links for check in by_host.get((cluster, split_target(link)[0]), ()) if check.target == link
    ]


def _list_shared_failures(own: Sequence[CheckResult], cluster: str, checks: Sequence[CheckResult]) -> list[CheckResult]:
    """Return the gateway or zone failures that caused a hostname's checks to be skipped."""
    if all(check.status != "skipped" for check in own):
        return []
    ports = {None, *(split_target(check.target)[1] for check in own)}
    failures = (check for check in checks if (check.cluster, check.status) == (cluster, "failed"))
    shared = (check for check in failures if check.category in ("gateway", "dns") and check.id not in _DNS)
    return [check for check in shared if split_target(check.target)[1] in ports]


def _build_local_row(
    cluster: str, host: str, addresses: tuple[str, ...], checks: tuple[CheckResult, ...], is_running: bool
) -> HostRow:
    stages = _evaluate_stages(checks, is_running)
    # being open to outsiders is not a connectivity problem, so it gets its own row
    checks = tuple(check for check in checks if check.category != "exposure")
    passed = [check for check in checks if check.id in ("tls-handshake", "protocol") and check.status == "ok"]
    state, answer = _summarize_checks(checks, passed, is_running)
    seconds = sum(passed[-1].phases.values()) if passed and state != "failed" else None
    return HostRow(cluster, host, state, answer, stages, addresses, seconds or None, checks)


def _evaluate_stages(checks: Sequence[CheckResult], is_running: bool) -> tuple[str, ...]:
    missing = PENDING if is_running and all(check.id != "protocol" for check in checks) else UNUSED
    dns, tcp, tls, route = (
        find_worst_state((check.status for check in checks if check.id in ids), missing) for ids in _STAGE_CHECKS
    )
    if route == "ok" and PENDING in (dns, tcp, tls):  # the columns fill from left to right
        route = PENDING
    elif route == "ok" and "failed" in (dns, tcp):  # the route's objects are fine, but no request got that far
        route = "skipped"
    return dns, tcp, tls, route


def _summarize_checks(
    checks: Sequence[CheckResult], passed: Sequence[CheckResult], is_running: bool
) -> tuple[str, str]:
    """Return a row's state and its result text."""
    problem = _find_problem(checks)
    if problem:
        return problem.status, _SHORT_ANSWERS.get(problem.code or "", problem.summary)
    if passed:
        return "ok", _shorten_answer(passed[-1], checks)
    skipped = next((check for check in checks if check.id == "protocol"), None)
    if skipped:
        return "skipped", skipped.summary
    return (PENDING, "") if is_running else ("skipped", "not checked")


def _find_problem(checks: Iterable[CheckResult]) -> CheckResult | None:
    problems = [check for check in checks if is_bad(check.status)]
    return min(problems, key=lambda check: check.status != "failed", default=None)


def _shorten_answer(answer: CheckResult, checks: Sequence[CheckResult]) -> str:
    """Summarize the response from a healthy host in a few words."""
    facts = answer.facts
    if answer.id == "tls-handshake":
        return "certificate is valid"
    if "block" in facts:
        # each node is queried when it starts, so heights from the same deployment are not comparable
        is_growing = any(check.id == "ledger-grows" and check.status == "ok" for check in checks)
        return "chain is growing" if is_growing else f"healthy, block {facts['block']}"
    channels = read_facts(facts)
    if channels:
        return f"healthy, {_describe_channels(channels)}"
    scheme = answer.target.partition("://")[0]
    port = split_target(answer.target)[1]
    return f"port {port} is open" if scheme == "tcp" else _PASSED_ANSWERS.get(scheme, "responds over TLS")


def _describe_channels(channels: Sequence[LedgerMetrics]) -> str:
    if channels[0].voters is not None:
        return "leader" if any(figures.is_leader for figures in channels) else "follower"
    return f"block {max(0, *(figures.height or 0 for figures in channels))}"


# ---------------------------------------------------------------- from a pod


def _list_pod_rows(checks: Sequence[CheckResult]) -> list[HostRow]:
    return [
        _build_pod_row(path, key.removeprefix(HOST_FACT), words.split())
        for path in checks
        if path.id == CELL
        for key, words in path.facts.items()
        if key.startswith(HOST_FACT) and len(words.split()) == len(STAGES) - 1
    ]


def _build_pod_row(path: CheckResult, host: str, words: Sequence[str]) -> HostRow:
    """Build a row from a pod's results.

    The pod only opens connections and compares certificates. It does not send requests to nodes in other clusters.
    """
    stages = [{"ok": "ok", "-": UNUSED}.get(word, "failed") for word in (*words, "-")]
    if not any(stages):
        return HostRow(path.cluster, host, "skipped", _NOT_TESTED, (*["skipped"] * len(words), UNUSED), checks=(path,))
    if stages[2]:
        answer = "certificate matches"
    elif stages[1]:
        answer = "port is open"
    else:
        answer = "name resolves"
    row = HostRow(path.cluster, host, "ok", answer, tuple(stages), checks=(path,))
    if "failed" not in stages:
        is_unanswered = host in path.facts.get(UNANSWERED_FACT, "").split()
        if is_unanswered:
            return replace(row, state="skipped", answer=GATEWAY_ONLY)
        return row if any(stages[1:]) else replace(row, state="skipped")
    first = stages.index("failed")
    answer = _SHORT_ANSWERS.get(f"{STAGES[first].lower()}-{words[first]}", words[first])
    later = [*["skipped"] * (len(words) - first - 1), UNUSED]
    return replace(row, state="failed", answer=answer, stages=(*stages[: first + 1], *later))


def _complete_pod_row(row: HostRow, local_row: HostRow | None, checks: Sequence[CheckResult]) -> HostRow:
    """Complete a row from a probe pod with other results for the same hostname.

    These are this machine's results (`local_row`) and the `checks` that the pod ran against the node itself.
    """
    row = replace(row, addresses=local_row.addresses) if local_row is not None else row
    if row.state != "ok":
        return row
    if (
        local_row is not None and local_row.state == local_row.outcome == "failed"
    ):  # an open port does not prove that the host works
        return replace(row, state="skipped", answer=GATEWAY_ONLY)
    problem = _find_problem(check for check in checks if split_target(check.target)[0] == row.host)
    if problem is None:
        return row
    answer = _SHORT_ANSWERS.get(problem.code or "", problem.summary)
    return replace(row, state=problem.status, answer=answer, checks=(problem, *row.checks))


def find_domain(cluster: str, rows: Sequence[HostRow]) -> str:
    """Return the domain suffix that a cluster's hostnames share.

    Return an empty string if that suffix has fewer than two labels.
    """
    parents = [row.host.split(".")[:0:-1] for row in rows if row.host and not row.host[-1].isdigit()]
    shared = takewhile(lambda level: len(set(level)) == 1, zip(*parents, strict=False))
    labels = [level[0] for level in shared][::-1]
    if cluster in labels[:-1]:  # otherwise, a cluster's only organization would be treated as part of its domain
        labels = labels[labels.index(cluster) :]
    return ".".join(labels) if len(labels) > 1 else ""
