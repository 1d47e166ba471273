"""Say what a deployment waits for from other operators, and what this one has to do for them.

A run, its report, `status` and the dashboard all use these words. With an exchange, `deploy` sends and fetches the
bundles, so nothing here mentions the `handoff` commands then.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import NamedTuple

from bevel_tui.records.commands import next_command
from bevel_tui.records.invocation import get_invocation
from bevel_tui.records.operator_waits import OpenWork, OperatorWait
from bevel_tui.text.display.state_labels import Line
from bevel_tui.text.display.text_width import Canvas, command, wrap
from bevel_tui.text.display.time_formats import format_period
from bevel_tui.text.enumerations import join_names
from bevel_tui.text.shell import quoted


class BundleTask(NamedTuple):
    """Something to do with a bundle. `purpose` is a sentence without its full stop."""

    purpose: str
    command: str


def list_parties_ahead(waits: Iterable[OperatorWait]) -> list[str]:
    """Return the organizations that have deployed a newer preset than this operator."""
    return list(dict.fromkeys(name for wait in waits if wait.source == "preset" for name in wait.organizations))


def describe_waits(subject: str, waits: Sequence[OperatorWait]) -> str:
    """Return a sentence without its full stop, such as ``trade waits for bank (certificates)``.

    A newer preset replaces the other waits, because those may not apply to it.
    """
    if ahead := list_parties_ahead(waits):
        return f"{subject} is behind the newer preset of {join_names(ahead)}"
    return f"{subject} waits for {join_names(map(str, waits)) or 'other operators'}"


def describe_age(work: OpenWork, now: float) -> str:
    """Return when the deployment that has left the work ended, such as ``3 h ago``."""
    return f"{format_period(max(0.0, now - work.time))} ago"


def describe_continuation(waits: Iterable[OperatorWait], *, is_stored: bool = False) -> str:
    """Return the words before the command that continues the deployment.

    If the waits are those that an earlier run has stored (`is_stored`), only another run can tell whether they are over.
    """
    if ahead := list_parties_ahead(waits):
        return f"Get the newer preset from {join_names(ahead, 'or')}, then deploy it"
    if is_stored:
        return "The others may have done their part since, so deploy again"
    return "When the others have done their part, deploy again"


def describe_live_wait(wait: OperatorWait) -> str:
    """Return the words that follow "waiting" while a run waits."""
    if wait.source == "bundle":
        return f"for a bundle from {wait}"
    return f"for {join_names(wait.organizations)} to deploy ({wait.subject})"


def list_bundle_tasks(
    network: str, waits: Iterable[OperatorWait], unsent: Sequence[str], *, has_exchange: bool
) -> list[BundleTask]:
    """Return the bundles to export and to import."""
    if has_exchange:
        return []
    tasks = []
    if unsent:
        receivers = " ".join(f"--for {quoted(name)}" for name in unsent)
        purpose = f"Export a bundle, and send it to {join_names(unsent)}"
        tasks.append(BundleTask(purpose, _spell_handoff(network, f"handoff export {receivers}")))
    if senders := dict.fromkeys(name for wait in waits if wait.source == "bundle" for name in wait.organizations):
        purpose = f"Import each bundle that you receive from {join_names(senders)}"
        tasks.append(BundleTask(purpose, _spell_handoff(network, "handoff import FILE")))
    return tasks


def draw_bundle_tasks(tasks: Iterable[BundleTask], canvas: Canvas) -> list[Line]:
    """Draw each command below its purpose."""
    lines: list[Line] = []
    for task in tasks:
        lines += (*wrap(canvas, f"  {task.purpose}:", hang=2), *command(canvas, task.command, indent=4))
    return lines


def label_external_row(organization: str, waits: Sequence[OperatorWait]) -> str:
    """Return the words in the last cell of another operator's row on a board."""
    if organization in list_parties_ahead(waits):
        return "(ahead)"
    return "(awaited)" if any(organization in wait.organizations for wait in waits) else "(theirs)"


def _spell_handoff(network: str, words: str) -> str:
    invocation = get_invocation()
    if not invocation.preset or invocation.subcommand == "rollback":  # its file has the change that it undoes
        words += f" --preset {quoted(network)}"
    return next_command(words).spell()
