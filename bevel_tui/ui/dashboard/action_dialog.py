"""Dialogs for actions: choose one, read its effect and its command, confirm it."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Sequence
from typing import TYPE_CHECKING

from bevel_tui.records.actions import Action, Subject
from bevel_tui.records.errors import BevelError
from bevel_tui.records.findings import Finding
from bevel_tui.ui.dashboard.snapshot_source import ACTION_KINDS, SnapshotSource
from bevel_tui.ui.widgets import dialog
from bevel_tui.ui.widgets.dialog import Dialog, DialogButton
from bevel_tui.views.dashboard.network_list import RENEWABLE
from bevel_tui.views.own_preset import read_verb, shorten_command
from bevel_tui.views.state_labels import clean

if TYPE_CHECKING:
    from textual.screen import Screen

    from bevel_tui.ui.deployment.session import Session

#: deploys the network of this name again, on a screen of its own. None if the caller cannot deploy
Retry = Callable[[str], None]

#: commands in remedies that `NetworkActions` has under the same name
_MANAGED = frozenset({"renew", "restore", "close"})

_ANOTHER = """\
No run is active in this terminal.
If a run is in another terminal, press x there to extend its time limit.

A headless run stops at its time limit. To resume the run with a longer time limit:
  bevel-tui deploy --preset FILE --timeout 2h"""


def name_action(action: Action) -> str:
    """Such as ``Restart the pod: peer0-0``."""
    is_whole_network = action.kind == "retry-release" and action.namespace is None
    return f"{'Deploy the network again' if is_whole_network else ACTION_KINDS[action.kind][1]}: {action.name}"


def find_managed_verb(finding: Finding) -> str:
    """The action of `NetworkActions` that ends a finding. Empty if there is none."""
    verb = "renew" if finding.code in RENEWABLE else read_verb(finding.command)
    return verb if verb in _MANAGED else ""


def offer_actions(screen: Screen[None], source: SnapshotSource, about: Subject, retry: Retry | None) -> None:
    """Let the user choose and confirm an action for an object or a finding, then carry it out. Without possible actions,
    say so."""
    if isinstance(about, Finding) and source.manage is not None and (verb := find_managed_verb(about)):
        source.manage(verb, about.cluster, about.namespace)
        return
    actions = source.actions(about)
    advice = "\n".join(map(clean, (source.advice(about) or "").splitlines()))
    if advice and not actions:
        screen.app.push_screen(
            Dialog("Another program manages this release", advice, (DialogButton("close", "Close", "c"),))
        )
        return
    if not actions:
        is_finding = isinstance(about, Finding)
        screen.notify("bevel-tui cannot apply this fix for you." if is_finding else "This object has no actions.")
        return
    letters = iter("123456789")
    answers = tuple(
        DialogButton(str(number), clean(name_action(action)), next(letters)) for number, action in enumerate(actions)
    )

    def chosen(answer: str | None) -> None:
        if answer is None:
            return
        action = actions[int(answer)]
        if action.kind == "retry-release" and action.network is not None and source.preview is not None:
            screen.notify(clean(f"Comparing network {action.network} with its deployed preset..."), timeout=2)
            previewing = _preview_repair(screen, source, action, retry, source.preview)
            screen.run_worker(previewing, name="preview", group="preview", exclusive=True)
        else:
            _confirm_action(screen, source, action, retry)

    if len(actions) == 1 and not advice:
        chosen("0")
    else:
        screen.app.push_screen(Dialog("Choose an action", advice or "You confirm in the next step.", answers), chosen)


async def _preview_repair(
    screen: Screen[None],
    source: SnapshotSource,
    action: Action,
    retry: Retry | None,
    preview: Callable[[str], Awaitable[list[str]]],
) -> None:
    try:
        effects = await preview(str(action.network))
    except BevelError as error:
        effects = [f"What the run would change is not known: {error.message}"]
    if screen.is_current:
        _confirm_action(screen, source, action, retry, effects)


def _confirm_action(
    screen: Screen[None], source: SnapshotSource, action: Action, retry: Retry | None, effects: Sequence[str] = ()
) -> None:
    async def carry_out() -> None:
        result = await source.act(action)
        screen.notify(clean(result.message), severity="information" if result.ok else "error")

    def answered(answer: str | None) -> None:
        if answer != "do":
            return
        if action.kind == "retry-release":
            if retry is None or action.network is None:
                screen.notify(clean(f"Run this command: {action.command}"), severity="warning")
            else:
                retry(action.network)
            return
        screen.run_worker(carry_out(), name=action.kind)

    text = "\n\n".join(filter(None, (clean(action.effect), "\n".join(map(clean, effects)))))
    if command := shorten_command(action.command):
        text += "\n\nThe equivalent command:\n  " + clean(command)
    screen.app.push_screen(
        Dialog(
            clean(action.title),
            text,
            (DialogButton("not", "Not now", "n"), DialogButton("do", "Do it", "d", danger=True)),
        ),
        answered,
    )


def extend_run(screen: Screen[None], source: SnapshotSource, runs: Sequence[Session]) -> None:
    """Ask how much more time a run of this process gets. Runs of other processes cannot be changed from here."""
    if source.readonly:
        screen.notify("The dashboard was started with --readonly and cannot make changes.", severity="warning")
        return
    run = next((run for run in reversed(runs) if run.running and run.view.finished is None), None)
    if run is None:
        screen.app.push_screen(Dialog("More time", _ANOTHER, (DialogButton("close", "Close", "c"),)))
        return

    def answered(answer: str | None) -> None:
        if answer is not None:
            run.control.extend(None, 60.0 * int(answer))
            screen.notify(f"Added {answer} minutes to the run's time limit.")

    heading = clean(f"Extend the time limit for the {run.title}.")
    screen.app.push_screen(
        dialog.ask_minutes(f"{heading}\n\nTo give a single step more time, press x on the run's screen.", run.ended),
        answered,
    )
