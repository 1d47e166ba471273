"""Dialogs for choosing an action, reviewing its effect and equivalent command, and confirming it."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Sequence
from functools import partial
from typing import TYPE_CHECKING

from bevel_tui.api.repairs import is_fix
from bevel_tui.diagnosis.catalogue import list_codes
from bevel_tui.records.actions import Action, Subject
from bevel_tui.records.commands import ShellCommand
from bevel_tui.records.findings import Finding
from bevel_tui.text.display import text_width
from bevel_tui.text.display.state_labels import Line, clean
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.text.enumerations import join_names
from bevel_tui.ui.activity import add_quit_guard, start_activity
from bevel_tui.ui.dashboard.preview_dialog import confirm_preview, draw_command
from bevel_tui.ui.dashboard.snapshot_source import ACTION_KINDS, RepairPreview, SnapshotSource
from bevel_tui.ui.deployment.session import get_host
from bevel_tui.ui.widgets.dialog import (
    CLOSE,
    NOT_NOW,
    DialogButton,
    ask_minutes,
    make_yes_button,
    show_choice_dialog,
)

if TYPE_CHECKING:
    from textual.app import App
    from textual.screen import Screen

    from bevel_tui.ui.deployment.session import Session


#: Commands in remedies that `NetworkScreen.action_manage` starts by the same name
_MANAGED_VERBS = frozenset({"renew", "restore", "close", "rollback"})
#: The width of a dialog's text, leaving room for a scroll bar
_TEXT_WIDTH = 68

_SKIPPED_CHECKS = "There are other faults, so the run skips its checks. The dashboard shows whether the repair worked."
_NO_ACTIVE_RUN = """\
No run is active in this terminal.
To extend the time limit of a run in another terminal, press x there.

A headless run stops at its time limit. To resume it with a longer limit, run:
  bevel-tui deploy FILE --timeout 2h"""


def format_action_label(action: Action, *others: Action) -> str:
    """Return a label such as ``Rerun the Job: carrier/enrol`` for one or more actions of the same kind."""
    is_whole_network = action.kind == "retry-release" and action.namespace is None
    name = action.subject or action.name
    if len(name) > 44:  # a button is one line high, so a longer name would not be displayed at all
        name = f"{name[:18]}…{name[-25:]}"
    name = join_names((name, *(other.subject or other.name for other in others)), most=3)
    return clean(f"{'Redeploy the network' if is_whole_network else ACTION_KINDS[action.kind][1]}: {name}")


def find_managed_verb(finding: Finding) -> str:
    """Return the name of the network action that resolves a finding, or an empty string if there is none."""
    if finding.code in list_codes("needs-renewal"):
        return "renew"
    command = finding.advice.command
    return command.subcommand if command and command.subcommand in _MANAGED_VERBS else ""


def shorten_command(command: ShellCommand | None) -> str:
    """Render a command for a dialog. Return "" for a pipeline, which would not help the reader."""
    return command.render() if command and not command.pipe else ""


def list_common_fixes(source: SnapshotSource, group: Sequence[Finding]) -> list[Action]:
    """Return the actions that fix the findings in a group.

    The list is empty unless every finding has a fix, all fixes are of the same kind, and none requires a deployment.
    """
    fixes = {}
    for finding in group:
        action = next(iter(source.actions(finding)), None)
        if action is None or not is_fix(action, finding) or action.is_deployment:
            return []
        fixes[action.command] = action
    return list(fixes.values()) if len({action.kind for action in fixes.values()}) == 1 else []


def confirm_fixes(
    screen: Screen[None], source: SnapshotSource, actions: Sequence[Action], group: Sequence[Finding]
) -> None:
    """Ask for a single confirmation of several actions of one kind, then run them in order until one fails."""
    text = "\n\n".join(f"{clean(action.subject or action.name)}\n{clean(action.effect)}" for action in actions)

    start = partial(_start_actions, screen, source, actions, group)
    title = f"{ACTION_KINDS[actions[0].kind][1]} ({len(actions)} repairs)?"
    show_choice_dialog(screen.app, title, text, NOT_NOW, make_yes_button("Do it", start))


def _start_actions(
    screen: Screen[None], source: SnapshotSource, actions: Sequence[Action], subjects: Sequence[Subject]
) -> None:
    """Run confirmed actions. They belong to the application, so that leaving the screen does not interrupt them."""
    work = partial(_run_actions, screen.app, source, actions, subjects)
    start_activity(screen.app, format_action_label(*actions), work, group=actions[0].command)


async def _run_actions(
    app: App[int], source: SnapshotSource, actions: Sequence[Action], subjects: Sequence[Subject]
) -> None:
    repair = source.describe_repair(actions, subjects)
    add_quit_guard(app, source)
    for action in actions:
        result = await source.act(action)
        if not result.ok or len(actions) == 1:
            app.notify(clean(result.message), severity="information" if result.ok else "error")
        if action.kind != "rerun-checks":
            source.follow_repair(repair, "" if result.ok else result.message)
        if not result.ok:
            return


def offer_actions(screen: Screen[None], source: SnapshotSource, about: Subject) -> None:
    """Let the user choose, confirm and run an action for an object or a finding.

    If no action is available, show a message instead.
    """
    if isinstance(about, Finding) and source.manage is not None:
        verb = find_managed_verb(about)
        if verb:
            source.manage(verb, about.cluster, about.namespace)
            return
    actions = source.actions(about)
    advice = "\n".join(map(clean, (source.advice(about) or "").splitlines()))
    confirm = partial(_preview_and_confirm, screen, source, about)
    if len(actions) == 1 and not advice:
        confirm(actions[0])
    elif actions:
        answers = (
            DialogButton(str(n), format_action_label(each), partial(confirm, each)) for n, each in enumerate(actions, 1)
        )
        show_choice_dialog(screen.app, "Choose an action", advice or "You will be asked to confirm.", *answers)
    elif advice:
        show_choice_dialog(screen.app, "Another tool manages this release", advice, CLOSE)
    elif isinstance(about, Finding):
        screen.notify("bevel-tui cannot apply this fix for you.")
    else:
        screen.notify("No actions are available for this object.")


def _preview_and_confirm(screen: Screen[None], source: SnapshotSource, about: Subject, action: Action) -> None:
    """Ask the user to confirm an action.

    For a deployment, compute its effects first so that the dialog can show them.
    """

    async def show_preview(preview_repair: Callable[[Action], Awaitable[RepairPreview]]) -> None:
        preview = await preview_repair(action)
        if screen.is_current:
            _confirm_action(screen, source, about, action, preview)

    if action.objection:
        _show_objection(screen, action)
    elif action.is_deployment and action.network is not None and source.preview is not None:
        start_activity(screen, "Previewing the repair", partial(show_preview, source.preview), restarts=True)
    else:
        _confirm_action(screen, source, about, action, None)


def _wrap_command(command: str) -> str:
    lines = text_width.command(Canvas(_TEXT_WIDTH), command)
    return "\n".join("".join(text for text, _ in line) for line in lines)


def _show_objection(screen: Screen[None], action: Action) -> None:
    text = clean(action.objection)
    if not action.is_deployment:  # unlike kubectl, `deploy` would refuse as well
        text += f"\n\nTo do it anyway, run:\n{_wrap_command(shorten_command(action.shell_command))}"
    show_choice_dialog(screen.app, "This repair is not safe now", text, CLOSE)


def _confirm_action(
    screen: Screen[None], source: SnapshotSource, about: Subject, action: Action, preview: RepairPreview | None
) -> None:
    def start() -> None:
        if not action.is_deployment:
            _start_actions(screen, source, [action], [about])
        elif source.retry is None or action.network is None:
            screen.notify(clean(f"Run this command: {action.command}"), severity="warning")
        else:
            source.follow_repair(source.describe_repair([action], [about]))
            start_run = (preview and preview.start) or partial(source.retry, action)
            start_run()

    label = "Repair" if action.kind == "repair" else "Do it"
    yes = None if preview and preview.is_blocked else make_yes_button(label, start)
    confirm_preview(screen.app, action.title, partial(_draw_action, action, preview), yes)


def _draw_action(action: Action, preview: RepairPreview | None, canvas: Canvas) -> list[Line]:
    skips_checks = preview is not None and preview.skips_checks
    lines = [*preview.draw(canvas), ()] if preview else []
    for sentence in filter(None, (action.effect, _SKIPPED_CHECKS if skips_checks else "")):
        lines += text_width.wrap(canvas, sentence, hang=0)
    command = shorten_command(action.shell_command)
    heading = "Similar command, which also runs the checks:" if skips_checks else "Equivalent command:"
    return [*lines, *draw_command(heading, command, canvas)] if command else lines


def offer_ending_run(screen: Screen[None], run: Session) -> None:
    """Offer to end a run that waits for a retry, because no other repair can start while it holds the Leases."""
    show_choice_dialog(
        screen.app,
        "End the failed run?",
        clean(f"The {run.title} is waiting for a retry, which blocks other repairs. Ending it keeps what it has done."),
        DialogButton("s", "Show the run", partial(get_host(screen.app).show_run, run)),
        make_yes_button("End the run", run.control.finish),
    )


def extend_run(screen: Screen[None], source: SnapshotSource, runs: Sequence[Session]) -> None:
    """Ask how many minutes to add to the active run's time limit. Only runs in this process can be extended."""
    if source.readonly:
        screen.notify("The dashboard was started with --readonly and cannot make changes.", severity="warning")
        return
    run = next((run for run in reversed(runs) if run.running and run.view.finished is None), None)
    if run is None:
        show_choice_dialog(screen.app, "More time", _NO_ACTIVE_RUN, CLOSE)
        return

    def extend(minutes: int) -> None:
        run.control.extend(None, 60.0 * minutes)
        screen.notify(f"Added {minutes} minutes to the run's time limit.")

    heading = clean(f"Extend the time limit for the {run.title}.")
    text = f"{heading}\n\nTo give a single step more time, press x on the run's screen."
    ask_minutes(screen.app, text, extend, run.ended)
