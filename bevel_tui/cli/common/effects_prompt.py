"""Show a deployment's effects and ask for confirmation. A deployment that would be refused fails without a prompt."""

from __future__ import annotations

import asyncio
import sys
from collections.abc import Sequence
from dataclasses import replace
from typing import TYPE_CHECKING

from bevel_tui import api
from bevel_tui.cli.common.confirmation import can_prompt, confirm
from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.records.errors import BevelError, Code, ExitCode

if TYPE_CHECKING:
    from bevel_tui.clusters.options import RunOptions
    from bevel_tui.network.model import Network
    from bevel_tui.operations.deploy.plan_diff import Change, Preview
    from bevel_tui.views.state import RunView


async def confirm_effects(
    question: str, network: Network, options: RunOptions, *, notes: Sequence[str] = (), remedy: str | None = None
) -> RunOptions:
    """Show a deployment's effects, ask for confirmation, and return options that limit the run to those effects.

    There is no prompt if the network is up to date.
    Raises BevelError if the deployment would be refused, in addition to the errors of `confirm` and `api.preview`.
    """
    from bevel_tui.cli.output.changes import print_changes

    if can_prompt():
        printer = TextStream(sys.stderr)
        printer.line(f"Comparing network {network.name} with the clusters...")
        preview = await api.preview(network, options)
        if preview.changes or preview.unready_nodes or preview.effects or options.close:
            print_changes(printer, network.name, preview)
            printer.line("")
        decide_plan_exit_code(preview.changes, preview.refusal, exit_code=False)
        notes = (*notes, *preview.notes)
        options = replace(options, shown=preview.shown)
        if not (preview.changes or preview.unready_nodes or options.close):
            for note in dict.fromkeys(preview.notes):
                printer.line(f"note: {note}")
            printer.line(f"Network {network.name} is up to date. Running its checks...")
            return options
    confirm(question, yes=False, details=tuple(dict.fromkeys(notes)), remedy=remedy)
    return options


def print_preview(network: Network, options: RunOptions, *, as_json: bool, wide: bool = True) -> Preview:
    """Print and return a preview of the deployment. `wide` lists every step. Raises BevelError."""
    from bevel_tui.cli.output import changes
    from bevel_tui.cli.output.choose_renderer import results

    preview = asyncio.run(api.preview(network, options))
    if as_json:
        sys.stdout.write(changes.to_json(network.name, preview) + "\n")
    else:
        changes.print_plan(results(colour="auto"), network.name, preview, wide=wide)
    return preview


def needs_new_consent(view: RunView) -> bool:
    """Return whether the run stopped because its changes no longer matched those that the user confirmed.

    If so, also tell the user that they need to confirm again.
    """

    if view.finished is None or view.finished.code != Code.CONFIRMATION:
        return False
    TextStream(sys.stderr).line("The network has changed since you confirmed. Please confirm again.")
    return True


def decide_plan_exit_code(changes: Sequence[Change], refusal: BevelError | None = None, *, exit_code: bool) -> int:
    """Return the exit code for a preview's changes. Raises BevelError(DESTRUCTIVE) if a deployment would refuse them.

    Sometimes the only sign of lost keys comes from records that do not identify these clusters. Such records may have
    been copied from elsewhere, so they don't prove that data would be lost. In that case, only a warning is printed,
    unless `exit_code` is set.
    """
    _refuse_losses(changes, exit_code=exit_code)
    if refusal is not None:
        raise refusal
    codes = ", ".join(dict.fromkeys(change.obstacle for change in changes if change.obstacle))
    if codes:
        raise BevelError(Code.NOT_ADMITTED, f"The clusters would reject part of this deployment ({codes}).")
    return ExitCode.CHANGES if exit_code and changes else ExitCode.OK


def _refuse_losses(changes: Sequence[Change], *, exit_code: bool) -> None:
    losses = [change for change in changes if change.remedy]
    if not losses:
        return
    remedy = "\n".join(dict.fromkeys(change.remedy for change in losses))
    refusal = BevelError(
        Code.DESTRUCTIVE, "This deployment is blocked because it would lose keys or data.", remedy=remedy
    )
    if exit_code or not all(change.is_presumed for change in losses):
        raise refusal
    from bevel_tui.cli.output import errors

    errors.show(refusal, is_warning=True)
