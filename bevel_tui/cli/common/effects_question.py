"""The question before a deployment: it shows the effects that the gate has judged, and is not asked about a refused one."""

from __future__ import annotations

import asyncio
import sys
from collections.abc import Sequence
from dataclasses import replace
from typing import TYPE_CHECKING

from bevel_tui import api
from bevel_tui.cli.common.confirmation import can_ask, confirm
from bevel_tui.records.errors import BevelError, Code, ExitCode

if TYPE_CHECKING:
    from bevel_tui.clusters.options import RunOptions
    from bevel_tui.network.model import Network
    from bevel_tui.operations.deploy.plan_diff import Change, Preview
    from bevel_tui.views.state import RunView


async def confirm_effects(
    question: str, network: Network, options: RunOptions, *, notes: Sequence[str] = (), remedy: str | None = None
) -> RunOptions:
    """Show what a deployment would do, ask, and return the options for a run that does no more.

    Raises BevelError as `confirm` and `api.preview` do, and for a refusal.
    """
    from bevel_tui.cli.output.text_stream import TextStream
    from bevel_tui.views.effects import list_effect_lines

    if can_ask():
        printer = TextStream(sys.stderr)
        printer.line(f"Comparing network {network.name} with the clusters...")
        preview = await api.preview(network, options)
        for line in list_effect_lines(preview):
            printer.line(f"  {line}")
        for change in preview.changes:
            if change.obstacle:
                printer.line(f"  {change.cause}")
        judge_changes(preview.changes, exit_code=False)
        notes = (*notes, *preview.notes)
        options = replace(options, shown=preview.shown)
    confirm(question, yes=False, details=tuple(dict.fromkeys(notes)), remedy=remedy)
    return options


def print_preview(network: Network, options: RunOptions, *, as_json: bool, wide: bool = True) -> Preview:
    """Print what a deployment would do, and return it. `wide` lists each step. Raises BevelError."""
    from bevel_tui.cli.output import changes
    from bevel_tui.cli.output.choose_renderer import results
    from bevel_tui.cli.output.plan_summary import print_plan

    preview = asyncio.run(api.preview(network, options))
    if as_json:
        sys.stdout.write(changes.to_json(network.name, preview) + "\n")
    elif wide:
        sys.stdout.write(changes.text(network.name, preview))
    else:
        print_plan(results(colour="auto"), network.name, preview)
    return preview


def needs_new_consent(view: RunView) -> bool:
    """Whether a run has stopped before its changes, because they were no longer those that the user had confirmed."""
    from bevel_tui.cli.output.text_stream import TextStream

    if view.finished is None or view.finished.code != Code.CONFIRMATION:
        return False
    TextStream(sys.stderr).line("The network has changed since your answer, so bevel-tui asks again.")
    return True


def judge_changes(changes: Sequence[Change], *, exit_code: bool) -> int:
    """Return the exit code for printed changes. Raises BevelError(DESTRUCTIVE) if a deployment would refuse them.

    Records alone prove no loss if they do not identify these clusters, because somebody may have copied them. Without
    `exit_code`, that is a warning.
    """
    _refuse_losses(changes, exit_code=exit_code)
    _refuse_impossible(changes)
    flags = " ".join(dict.fromkeys(f"--allow-destructive {change.needs}" for change in changes if change.needs))
    if flags:
        raise BevelError(
            Code.DESTRUCTIVE,
            "This deployment is blocked because it would delete network data, revoke certificates or stop a part of the ledger.",
            remedy=f"Undo the change in the preset. If the change is intended, add: {flags}",
        )
    codes = ", ".join(dict.fromkeys(change.obstacle for change in changes if change.obstacle))
    if codes:
        raise BevelError(Code.NOT_ADMITTED, f"The clusters would reject a part of this deployment ({codes}).")
    return ExitCode.CHANGES if exit_code and changes else ExitCode.OK


def _refuse_losses(changes: Sequence[Change], *, exit_code: bool) -> None:
    losses = [change for change in changes if change.remedy]
    if not losses:
        return
    remedy = " ".join(dict.fromkeys(change.remedy for change in losses))
    refusal = BevelError(
        Code.DESTRUCTIVE, "This deployment is blocked because it would lose keys or data.", remedy=remedy
    )
    if exit_code or not all(change.is_presumed for change in losses):
        raise refusal
    from bevel_tui.cli.output import errors

    errors.show(refusal, is_warning=True)


def _refuse_impossible(changes: Sequence[Change]) -> None:
    hopeless = [change for change in changes if change.is_effect and change.group == "refuse" and not change.needs]
    if hopeless:
        from bevel_tui.plan.decide.gate_table import IMPOSSIBLE

        raise BevelError(
            Code.DESTRUCTIVE,
            "This deployment is blocked because the change cannot be applied to a running network.",
            details=tuple(f"{change.step}: {change.cause}" for change in hopeless),
            remedy=IMPOSSIBLE,
        )
