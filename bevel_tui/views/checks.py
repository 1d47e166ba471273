"""Checks: their order, their text, and the table of connections between clusters.

The table is made from the results of the check ``cluster-path``: `vantage` is the row, `cluster` the column. The row
``here`` is this machine.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from bevel_tui.records.checks import CATEGORIES, CheckResult, CheckStatus

#: the order of checks from address to ledger; other ids come last in their category
_CHAIN = (
    "cluster-api", "lb-address", "port-on-service", "external-dns", "dns-zone", "dns-resolves", "dns-address", "tcp-connect",
    "tls-handshake", "protocol",
)  # fmt: skip


def place(result: CheckResult) -> tuple[int, int, str, str, str]:
    """Sort key within a cluster, from the address to the ledger."""
    category = CATEGORIES.index(result.category)
    chain = _CHAIN.index(result.id) if result.id in _CHAIN else len(_CHAIN)
    return (category, chain, result.id, result.target, result.vantage)


def ordered(results: Iterable[CheckResult]) -> list[CheckResult]:
    """Results sorted by cluster, then in the order of a connection."""
    return sorted(results, key=lambda result: (result.cluster, place(result)))


def about(result: CheckResult) -> str:
    """The summary, preceded by the target if it does not contain it."""
    return result.summary if result.target in result.summary else f"{result.target}: {result.summary}"


def ledger(results: Iterable[CheckResult]) -> CheckResult | None:
    """The check that says whether the ledger works, and between which nodes; the newest one."""
    return next((result for result in reversed(list(results)) if result.id == "ledger-works"), None)


def choose_ledger_state(line: CheckResult) -> str:
    """The state for the sign before the Ledger line. It follows the answer; `status` only decides the exit code."""
    answer = line.facts.get("answer")
    if answer == "yes":
        return "ok" if line.status == "ok" else "warning"
    return {"no": "failed", "unknown": "unknown"}.get(answer or "", line.status)


def ledgers(results: Iterable[CheckResult]) -> tuple[CheckResult, ...]:
    """Like `ledger`, but one for each network. The target of a result is the network's name."""
    return tuple({result.target: result for result in results if result.id == "ledger-works"}.values())


#: the check whose results are the cells
CELL = "cluster-path"
#: the order of severity; a check that was skipped because of a failed one says nothing
_WORST: tuple[CheckStatus, ...] = ("failed", "warning", "ok", "skipped")
#: checks of the way to a gateway
_WAY = frozenset({"dns-resolves", "dns-address", "tcp-connect", "tls-handshake", "protocol"})


def cells(results: Iterable[CheckResult]) -> dict[str, dict[str, CheckStatus]]:
    """``{from: {to: status}}``; empty if no pod has tested."""
    states: dict[str, dict[str, CheckStatus]] = {}
    here: dict[str, CheckStatus] = {}
    order: list[str] = []
    for result in results:
        order.append(result.cluster)
        if result.id == CELL:
            states.setdefault(result.vantage, {})[result.cluster] = result.status
        elif result.vantage == "here" and result.id in _WAY:
            here[result.cluster] = min(here.get(result.cluster, "skipped"), result.status, key=_WORST.index)
    order = [*dict.fromkeys([*order, *states, *(to for row in states.values() for to in row)])]
    rows = {
        name: dict(sorted(states[name].items(), key=lambda cell: order.index(cell[0])))
        for name in order
        if name in states
    }
    return {"here": here, **rows} if rows else {}


def find_links(results: Iterable[CheckResult]) -> dict[tuple[str, str], str]:
    """Whether pods of one cluster reach the gateway of another: ``{(from, to): status}``, for the tested pairs."""
    links: dict[tuple[str, str], str] = {}
    for result in sorted(results, key=lambda result: _WORST.index(result.status)):
        is_between_clusters = result.category == "clusters" and result.vantage not in ("here", result.cluster)
        if is_between_clusters and result.status != "skipped":
            links.setdefault((result.vantage, result.cluster), result.status)
    return links


def list_exposures(results: Iterable[CheckResult]) -> list[CheckResult]:
    """The checks that have found a way in for strangers."""
    return [result for result in results if result.category == "exposure" and result.status in ("warning", "failed")]


def is_closable(results: Iterable[CheckResult]) -> bool:
    """Whether `bevel-tui close` removes one of the exposures. Only those have a command."""
    return any(result.command for result in list_exposures(results))


#: phases of a connection, in order
_PHASES = ("resolve", "connect", "tls", "first-byte")


def format_phases(phases: Mapping[str, float]) -> str:
    """``resolve 3, connect 1, tls 12 ms``; empty without times."""
    names = [name for name in _PHASES if name in phases] + sorted(set(phases) - set(_PHASES))
    return ", ".join(f"{name} {1000 * phases[name]:.0f}" for name in names) + (" ms" if names else "")
