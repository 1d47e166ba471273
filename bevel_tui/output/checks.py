"""The output of `bevel-tui check`: tables or JSON.

The table of connections shows how each cluster reaches the gateways of the others. A row is the cluster of the pod that
tested, a column the tested gateway. The row ``here`` is this machine.
"""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import groupby
from typing import Any

from bevel_tui.output.text_stream import Paper
from bevel_tui.records.checks import CheckResult, CheckStatus
from bevel_tui.records.errors import ExitCode
from bevel_tui.views.checks import about, cells, choose_ledger_state, ledger, ordered, place
from bevel_tui.views.state_labels import Span, clean, glyph, style, word


def write(paper: Paper, results: Sequence[CheckResult]) -> None:
    """Print the table of connections; nothing if no pod has tested. Long cluster names become numbers."""
    matrix = cells(results)
    if not matrix:
        return
    columns = list(dict.fromkeys(cluster for row in matrix.values() for cluster in row))
    first = max(len(name) for name in (*matrix, "from \\ to"))
    width = max(7, *(len(name) for name in columns)) + 4
    numbered = first + 2 + (width + 2) * len(columns) > 100
    heads = [f"[{number}]" for number in range(1, len(columns) + 1)] if numbered else columns
    width = 11 if numbered else width
    paper.line(("Between the clusters", "bold"))
    if numbered:
        paper.line("  " + "  ".join(f"{head} {name}" for head, name in zip(heads, columns, strict=True)))
    paper.line(f"  {'from / to':<{first}}  " + "".join(f"{head:<{width}}" for head in heads).rstrip())
    for row, states in matrix.items():
        spans: list[Span | str] = [f"  {row:<{first}}  "]
        for column in columns:
            state = states.get(column)
            sign = "" if state is None else f"{glyph(state, unicode=paper.unicode)} {word(state)}"
            padded = sign if column == columns[-1] else f"{sign:<{width}}"
            spans.append((padded, style(state) if state else ""))
        paper.line(*spans)


JSON_VERSION = 1

_ORDER: tuple[CheckStatus, ...] = ("ok", "warning", "failed", "skipped")
#: up to this many similar checks have a row each
FEW = 2
#: the most other targets that a shared problem names
NAMED = 4
#: phases of a connection, in order
_PHASES = ("resolve", "connect", "tls", "first-byte")


def verdict(results: Iterable[CheckResult]) -> ExitCode:
    """0 if no check has failed, 5 otherwise. Warnings do not count."""
    return ExitCode.UNREACHABLE if any(result.status == "failed" for result in results) else ExitCode.OK


def counts_in_words(results: Iterable[CheckResult], only: Sequence[str] = _ORDER) -> str:
    """``26 ok, 1 warning, 2 failed``."""
    counts = Counter(result.status for result in results)
    return ", ".join(f"{counts[state]} {word(state)}" for state in _ORDER if counts[state] and state in only) or "none"


def text(paper: Paper, results: Sequence[CheckResult], *, simulated: Sequence[str] = (), wide: bool = False) -> None:
    """Print a table for each cluster. The order is that of a connection; problems have their evidence and remedy below.

    Many similar checks share a row. `wide` shows each of them, with category, phases and evidence. The table of
    connections follows.
    """
    folded = False
    for cluster in dict.fromkeys(result.cluster for result in results):
        paper.line((cluster, "bold"), ("  simulated", "yellow") if cluster in simulated else "")
        cluster_results = [result for result in results if result.cluster == cluster]
        width = max(len(result.id) for result in cluster_results)
        for _, same in groupby(sorted(cluster_results, key=place), key=lambda result: result.id):
            for result, similar_results in _fold_similar(list(same), wide=wide):
                folded |= bool(similar_results)
                _print_result(paper, result, width, wide=wide, others=similar_results)
        paper.line("")
    if cells(results):
        write(paper, results)
        paper.line("")
    ledger_line(paper, results)
    paper.line(f"Checks: {counts_in_words(results)}{'; -o wide lists each' if folded else ''}")


def ledger_line(paper: Paper, results: Sequence[CheckResult]) -> None:
    """Print whether the ledger works; nothing if no node was asked."""
    ledger_result = ledger(results)
    if ledger_result is not None:
        state = choose_ledger_state(ledger_result)
        sign = (f"{glyph(state, unicode=paper.unicode)} ", style(state))
        paper.line(("Ledger", "bold"), "  ", sign, clean(ledger_result.summary), hang=10)


def describe_ledgers(lines: Iterable[CheckResult]) -> list[dict[str, Any]]:
    """The verdicts for a JSON document. `takes_transactions` is yes, no or unknown."""
    return [
        {
            "network": line.target,
            "takes_transactions": line.facts.get("answer", "unknown"),
            "summary": line.summary,
            "not_from": line.facts.get("not-from", "").split(),
        }
        for line in lines
    ]


def problems(paper: Paper, results: Sequence[CheckResult]) -> None:
    """Failed checks and warnings only, with evidence and remedy."""
    bad = [result for result in results if result.status in ("failed", "warning")]
    width = max((len(result.id) for result in bad), default=0)
    for result, similar_results in _fold_similar(
        sorted(bad, key=lambda r: (r.status != "failed", r.cluster, place(r)))
    ):
        _print_result(paper, result, width, cluster=True, others=similar_results)


def _fold_similar(
    rows: Sequence[CheckResult], *, wide: bool = False
) -> Iterator[tuple[CheckResult, tuple[CheckResult, ...]]]:
    """The rows to print, each with the checks that it stands for. More than `FEW` similar checks share a row."""
    alike: dict[tuple[object, ...], list[CheckResult]] = {}
    for result in rows:
        alike.setdefault(_similarity_key(result), []).append(result)
    for result in rows:
        group = alike[_similarity_key(result)]
        if wide or len(group) <= FEW:
            yield result, ()
        elif result is group[0]:
            yield result, tuple(group[1:])


def _similarity_key(result: CheckResult) -> tuple[object, ...]:
    """The values that two results must share to be printed as one."""
    kind = (result.status, result.id, result.cluster)
    if result.status in ("ok", "skipped"):
        return kind
    if result.status == "warning" and result.code:  # each target has other evidence, such as its certificate
        return (*kind, result.code, result.remedy)
    return (*kind, result.code, result.evidence, result.remedy, result.command)


def document(
    results: Sequence[CheckResult],
    *,
    network: str,
    simulated: Sequence[str] = (),
    exit_code: int | None = None,
) -> dict[str, Any]:
    """`version`, `network`, `simulated`, `counts`, `exit_code`, `results`, `matrix` (see docs/reference/reachability.md)."""
    counts = Counter(result.status for result in results)
    return {
        "version": JSON_VERSION,
        "network": network,
        "simulated": list(simulated),
        "counts": {state: counts[state] for state in _ORDER},
        "exit_code": int(verdict(results)) if exit_code is None else exit_code,
        "results": [result.model_dump(mode="json") for result in ordered(results)],
        "matrix": cells(results),
    }


def to_json(
    results: Sequence[CheckResult],
    *,
    network: str,
    simulated: Sequence[str] = (),
    exit_code: int | None = None,
    indent: int | None = 2,
) -> str:
    """`document` as text. With `indent` None it is one line."""
    return json.dumps(document(results, network=network, simulated=simulated, exit_code=exit_code), indent=indent)


def phases_in_words(phases: Mapping[str, float]) -> str:
    """``resolve 3, connect 1, tls 12 ms``; empty without times."""
    phase_names = [name for name in _PHASES if name in phases] + sorted(set(phases) - set(_PHASES))
    return ", ".join(f"{name} {1000 * phases[name]:.0f}" for name in phase_names) + (" ms" if phase_names else "")


def _print_result(
    paper: Paper,
    result: CheckResult,
    width: int,
    *,
    cluster: bool = False,
    wide: bool = False,
    others: Sequence[CheckResult] = (),
) -> None:
    """Print a result. `others` are the checks that it stands for."""
    took = f" ({1000 * result.duration:.0f} ms)" if result.status != "skipped" and result.duration else ""
    took = f", and {len(others)} more" if others else took
    cluster_prefix = f"{result.cluster}  " if cluster else ""
    kind = f"{result.category:<11}" if wide else ""
    vantage = f" [from {result.vantage}]" if wide and result.vantage != "here" else ""
    paper.line(
        (f"  {glyph(result.status, unicode=paper.unicode)} {word(result.status):<7}  ", style(result.status)),
        f"{kind}{cluster_prefix}{result.id:<{width}}  {about(result)}{vantage}{took}",
    )
    if wide and result.phases and result.status != "skipped":
        paper.line((f"      {phases_in_words(result.phases)}", "dim"))
    if result.status in ("failed", "warning"):
        if others:
            similar_targets = ", ".join(similar_result.target for similar_result in others[:NAMED])
            paper.line((f"      the same: {similar_targets}{' ...' if len(others) > NAMED else ''}", "dim"))
        if result.remedy:
            paper.line(f"      remedy: {result.remedy}")
        if result.command and result.command not in (result.remedy or ""):
            paper.line(f"      run: {result.command}")
    if result.status in ("failed", "warning") or (wide and result.status == "ok"):
        for fact in result.evidence:
            paper.line((f"      {fact}", "dim"))
