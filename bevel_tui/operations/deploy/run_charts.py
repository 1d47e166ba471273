"""The notice that a run uses placeholders instead of real charts."""

from __future__ import annotations

from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.records.events import Notice
from bevel_tui.records.steps import ReleaseStep


def report_placeholder_charts(ctx: RunContext) -> None:
    """Notify the user of placeholder charts, once in a run."""
    if ctx.progress.results:  # the gateways are installed, and the run prepares the rest
        return
    steps = [
        step
        for name, decision in ctx.decisions.items()
        if decision.located
        and decision.located.is_placeholder
        and isinstance(step := ctx.progress.steps[name], ReleaseStep)
    ]
    if not steps:
        return
    text = f"bevel-tui uses placeholder charts for: {', '.join(sorted({step.chart for step in steps}))}."
    if any(step.origin == "ledger" for step in steps):
        text += " New rehearsals use Bevel's charts after `bevel-tui doctor` has downloaded them."
    ctx.emit(Notice(text=text))
