"""The output of `bevel-tui check --watch`: all results once, then only timestamped changes."""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence
from dataclasses import replace

from bevel_tui.cli.output import checks, choose_renderer
from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.diagnosis.explanation.model import CauseList
from bevel_tui.records.checks import CheckResult
from bevel_tui.text.display.state_labels import style, word
from bevel_tui.text.display.time_formats import time_of_day
from bevel_tui.views.checks import about, ordered
from bevel_tui.views.findings.problems import from_check
from bevel_tui.views.hosts.host_rows import is_bad
from bevel_tui.views.hosts.link_grid import LinkGrid

Key = tuple[str, str, str, str]


class CheckWatcher:
    """Prints what changed between rounds of checks. It only appends lines, so it works in terminals and pipes."""

    def __init__(
        self,
        colour: str = "auto",
        *,
        wide: bool = False,
        printer: TextStream | None = None,
        now: Callable[[], float] = time.time,
    ) -> None:
        self._printer = printer or choose_renderer.results(colour=colour)
        self._wide = wide
        self._now = now
        self._known: dict[Key, CheckResult] | None = None
        self._last_error = ""

    def round(
        self,
        results: Sequence[CheckResult],
        *,
        grid: LinkGrid | None = None,
        simulated: Sequence[str] = (),
        explanation: CauseList | None = None,
    ) -> None:
        """Print all results for the first round, and only the changes for later rounds."""
        current = {(r.id, r.cluster, r.target, r.vantage): r for r in results}
        previous = self._known
        self._known = current
        self._last_error = ""
        if previous is None:
            checks.text(
                self._printer, results, grid=grid, simulated=simulated, wide=self._wide, explanation=explanation
            )
            return
        changed_results = [result for key, result in current.items() if _has_changed(previous.get(key), result)]
        removed_results = [result for key, result in previous.items() if key not in current]
        for result in ordered(changed_results):
            was = previous.get((result.id, result.cluster, result.target, result.vantage))
            self._print_line(
                result, f"{word(was.status)} -> {word(result.status)}" if was else f"new, {word(result.status)}"
            )
        for result in ordered(removed_results):
            self._print_line(result, "removed", is_current=False)
        if changed_results or removed_results:
            self._printer.line(f"{self._format_time()}  Checks: {checks.format_check_counts(results)}")

    def print_error(self, words: str) -> None:
        """Print why the clusters could not be read, unless the same reason was just printed."""
        if words != self._last_error:
            self._last_error = words
            self._printer.line((f"{self._format_time()}  {words}", style("failed")))

    def _print_line(self, result: CheckResult, what: str, *, is_current: bool = True) -> None:
        vantage = "" if result.vantage == "here" else f" from {result.vantage}"
        heading = (f"{self._format_time()}  {what}", style(result.status))
        sentence = f"  {result.cluster}{vantage}  {result.id}  {about(result)}"
        if is_current and is_bad(result.status):
            self._printer.problem(replace(from_check(result), cause=sentence, places=()), heading=heading)
        else:
            self._printer.line(heading, sentence)

    def _format_time(self) -> str:
        return time_of_day(self._now(), None)


def _has_changed(before: CheckResult | None, now: CheckResult) -> bool:
    if before is None or before.status != now.status:
        return True
    # A passing check reports different numbers each time (blocks, milliseconds), which doesn't count as a change.
    return now.status == "failed" and (before.code, before.summary) != (now.code, now.summary)
