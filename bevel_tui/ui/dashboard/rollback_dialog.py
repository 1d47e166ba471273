"""Roll a network back from the dashboard, with the preview and the safety rules of `bevel-tui rollback`."""

from __future__ import annotations

from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING

from bevel_tui import api
from bevel_tui.text.display.state_labels import Line
from bevel_tui.text.display.text_width import Canvas, wrap
from bevel_tui.text.shell import quoted
from bevel_tui.ui.activity import start_activity
from bevel_tui.ui.dashboard.preview_dialog import confirm_preview, draw_changes, draw_command
from bevel_tui.ui.deployment.run_screen import DeployScreen
from bevel_tui.ui.deployment.session import Deployment
from bevel_tui.ui.widgets.dialog import ask_consent, make_yes_button, show_dialog, show_errors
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
                yes = make_yes_button("Roll back anyway (asks again)", partial(ask, revision, needs))
            elif not is_blocked(preview):
                yes = make_yes_button("Roll back", partial(start, deployment, revision))
            title = f"Roll back {network.name} to revision {revision}?"
            confirm_preview(app, title, partial(_draw_rollback, rollback, preview, options), yes)

    def ask(revision: int, needs: tuple[str, ...]) -> None:
        dialog = ask_consent("Roll back despite the risk?", _CONSENT, needs, verb="Preview")
        show_dialog(app, dialog, lambda _: offer_rollback(app, source, setup, network, revision, (*consents, *needs)))

    def start(deployment: Deployment, revision: int) -> None:
        source.follow_repair(source.describe_rollback(network.name, revision))
        app.push_screen(DeployScreen(deployment))

    start_activity(app, "Previewing the rollback", confirm, group="preview", restarts=True)


def _draw_rollback(rollback: Rollback, preview: Preview, options: RunOptions, canvas: Canvas) -> list[Line]:
    name = rollback.network.name
    revision = rollback.revision
    lines = draw_changes(name, preview, canvas)
    if is_blocked(preview):
        return lines
    notes = [*map(str, rollback.kept), _FILE_UNCHANGED]
    if revision.outcome != "succeeded":
        notes.insert(0, f"The deployment of revision {revision.number} did not succeed ({revision.outcome}).")
    words = ["bevel-tui", "rollback", name, str(revision.number)]
    words += (word for consent in options.allow_destructive for word in ("--allow-destructive", consent))
    words += ("--kubeconfig", str(options.kubeconfig)) if options.kubeconfig else ()
    lines += [(), *(line for note in notes for line in wrap(canvas, note, hang=0))]
    return lines + draw_command("Equivalent command:", " ".join(map(quoted, words)), canvas)
