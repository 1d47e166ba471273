"""Roll a network back from the dashboard, with the preview and the safety rules of `bevel-tui rollback`."""

from __future__ import annotations

from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING

from bevel_tui import api
from bevel_tui.records.errors import ExitCode
from bevel_tui.text.display.state_labels import Line
from bevel_tui.text.display.text_width import Canvas, wrap
from bevel_tui.text.shell import quoted
from bevel_tui.ui.activity import start_activity
from bevel_tui.ui.dashboard.preview_dialog import confirm_preview, draw_command
from bevel_tui.ui.deployment.run_screen import DeployScreen
from bevel_tui.ui.deployment.session import Deployment, get_host
from bevel_tui.ui.widgets.dialog import ask_consent, make_yes_button, show_dialog, show_errors
from bevel_tui.views.dashboard.change_previews import draw_rollback
from bevel_tui.views.review.change_list import is_blocked
from bevel_tui.views.review.effects import list_needed_names

if TYPE_CHECKING:
    from textual.app import App

    from bevel_tui.clusters.options import RunOptions
    from bevel_tui.network.model import Network
    from bevel_tui.operations.deploy.plan_diff import Preview
    from bevel_tui.plan.revisions.rollback_preset import Rollback
    from bevel_tui.ui.dashboard.snapshot_source import SnapshotSource
    from bevel_tui.ui.wizard.session import Setup

_FILE_UNCHANGED = "Your preset file is not changed. Deploying it would undo this rollback."
_CONSENT = "This is the same as --allow-destructive, and can lose data. You will see the changes before anything runs."
_CONSENT_GIVEN = "You have accepted this risk, so y starts the rollback."
#: After these, the run has made its changes, and the network's state shows whether they worked.
_APPLIED = (ExitCode.OK, ExitCode.UNREACHABLE, ExitCode.WAITING)


def offer_rollback(
    app: App[int],
    source: SnapshotSource,
    setup: Setup,
    network: Network,
    number: int | None,
    consents: tuple[str, ...] = (),
) -> None:
    """Preview the rollback to a revision, by default to the command's choice, and run it once the user confirms.

    If it needs ``--allow-destructive``, the user types the names, and then gets the preview with these `consents`.
    """

    async def confirm() -> None:
        with show_errors(app):
            options = setup.make_options(allow_destructive=consents)
            rollback = await api.prepare_rollback(setup.adapt_network(network), number, options)
            revision = rollback.revision.number
            options = replace(options, restores=revision)
            preview = await api.preview(rollback.network, replace(options, journal=False))
            deployment = Deployment(network=rollback.network, options=replace(options, shown=preview.shown))
            needs = tuple(name for name in list_needed_names(preview) if name not in consents)
            yes = None
            if needs and not preview.is_refused:
                yes = make_yes_button("Accept the risk", partial(ask, revision, needs))
            elif not is_blocked(preview):
                label = "Roll back now, despite the risk" if consents else "Roll back"
                yes = make_yes_button(label, partial(start, deployment, revision))
            title = f"Roll back {network.name}?" if yes else f"Cannot roll back {network.name}"
            confirm_preview(app, title, partial(_draw_rollback, rollback, preview, options, needs), yes)

    def ask(revision: int, needs: tuple[str, ...]) -> None:
        dialog = ask_consent("Roll back despite the risk?", _CONSENT, needs, verb="Preview")
        show_dialog(app, dialog, lambda _: offer_rollback(app, source, setup, network, revision, (*consents, *needs)))

    def start(deployment: Deployment, revision: int) -> None:
        app.run_worker(_run_rollback(app, source, deployment, revision), group="rollback")

    start_activity(app, "Previewing the rollback", confirm, group="preview", restarts=True)


async def _run_rollback(app: App[int], source: SnapshotSource, deployment: Deployment, revision: int) -> None:
    """Show the run, and report its failure. A refused run leaves a healthy network, which would pass for a success."""
    rollback = source.describe_rollback(deployment.network.name, revision)
    source.follow_repair(rollback)
    await app.push_screen(DeployScreen(deployment))
    session = next((one for one in get_host(app).sessions if one.deployment is deployment), None)
    if session is None:
        return
    await session.ended()
    finished = session.view.finished
    if finished is not None and finished.exit_code not in _APPLIED:
        source.follow_repair(rollback, (finished.error or "Its run did not finish.").partition("\n")[0])


def _draw_rollback(
    rollback: Rollback, preview: Preview, options: RunOptions, needs: tuple[str, ...], canvas: Canvas
) -> list[Line]:
    name = rollback.network.name
    revision = rollback.revision
    lines = draw_rollback(name, revision.number, preview, canvas)
    if needs and not preview.is_refused:
        next_step = f'y changes nothing yet: you type "{" ".join(needs)}", then confirm the changes.'
        return [*lines, (), *wrap(canvas, (next_step, "bold"), hang=0)]
    if is_blocked(preview):
        return lines
    if options.allow_destructive:
        lines += [(), *wrap(canvas, (_CONSENT_GIVEN, "bold"), hang=0)]
    notes = [*map(str, rollback.kept), _FILE_UNCHANGED]
    if revision.outcome != "succeeded":
        notes.insert(0, f"The deployment of revision {revision.number} did not succeed ({revision.outcome}).")
    words = ["bevel-tui", "rollback", name, str(revision.number)]
    words += (word for consent in options.allow_destructive for word in ("--allow-destructive", consent))
    words += ("--kubeconfig", str(options.kubeconfig)) if options.kubeconfig else ()
    lines += [(), *(line for note in notes for line in wrap(canvas, note, hang=0))]
    return lines + draw_command("Equivalent command:", " ".join(map(quoted, words)), canvas)
