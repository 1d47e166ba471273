"""The home screen's imports: opening a preset, importing Bevel's network.yaml, or adopting a running network.

Each import provides a complete set of answers, so it opens the review step, from which Back leads to the first step.
"""

from __future__ import annotations

import asyncio
from contextlib import suppress
from functools import partial
from pathlib import Path

from textual.app import App

from bevel_tui import api
from bevel_tui.interop.adoption.releases_to_networks import NoNetworkError, RunningNetwork
from bevel_tui.network import shipped
from bevel_tui.network.wizard.shared_preset import needs_operator
from bevel_tui.ui.activity import start_activity
from bevel_tui.ui.widgets.dialog import CLOSE, DialogButton, show_choice_dialog, show_dialog, show_errors
from bevel_tui.ui.wizard.consortium import load_shared_file
from bevel_tui.ui.wizard.file_dialog import FileDialog
from bevel_tui.ui.wizard.joining import choose_membership
from bevel_tui.ui.wizard.session import Setup
from bevel_tui.ui.wizard.step import create_step_screen

_ADOPTION_HELP = (
    "You can adopt networks deployed with Helm, Flux, Argo CD or Bevel's playbooks. With Argo CD, the kubeconfig also needs a "
    "context for its cluster. Networks deployed by bevel-tui are on the home screen."
)


def _open_review(app: App[int], setup: Setup, title: str = "", notes: str = "") -> None:
    app.push_screen(create_step_screen("clusters", setup))
    app.push_screen(create_step_screen("review", setup))
    if notes:
        show_choice_dialog(app, title, notes, CLOSE)


def ask_for_preset(app: App[int], setup: Setup) -> None:
    """Let the user open a recent preset, a preset in the current folder, or a built-in example."""
    recent = setup.recent.paths() if setup.recent is not None else ()
    presets = {path.name if path.parent == Path.cwd() else str(path): "Recently used." for path in recent}
    for name, description in _find_presets().items():
        presets.setdefault(name, description)
    presets |= {name: shipped.about(name) for name in shipped.rank_names()}
    show_dialog(app, FileDialog("Open a preset", "", saving=False, names=presets), partial(open_preset, app, setup))


def ask_for_shared_file(app: App[int], setup: Setup, suggestion: str = "") -> None:
    """Let a member open the file that a consortium's founder has sent."""

    def open_file(path: Path) -> None:
        with show_errors(app):
            choose_membership(app, setup, load_shared_file(path), partial(_open_review, app, setup))

    show_dialog(app, FileDialog("Open the founder's file", suggestion, saving=False, names=_find_presets()), open_file)


def _find_presets() -> dict[str, str]:
    paths = sorted((*Path().glob("*.yaml"), *Path().glob("*.yml")))
    return {path.name: "Found in this folder." for path in paths if _is_preset(path)}


def _is_preset(path: Path) -> bool:
    with suppress(OSError):
        if path.is_file():
            with path.open("rb") as file:
                return b"bevel-tui/v1" in file.read(8192)
    return False


def open_preset(app: App[int], setup: Setup, path: Path) -> None:
    """Load a preset and open the review step. `path` is a file or the name of a built-in preset."""
    with show_errors(app):
        network = api.load(str(path))
        if needs_operator(network):
            choose_membership(app, setup, network, partial(_open_review, app, setup))
            return
        setup.begin(network, path if path.is_file() else None)
        if path.is_file() and setup.recent is not None:
            setup.recent.add(path)
        _open_review(app, setup)


def ask_for_import(app: App[int], setup: Setup) -> None:
    """Ask for the path to Bevel's network.yaml and import it."""

    def import_file(path: Path) -> None:
        with show_errors(app):
            imported = api.import_network_yaml(path)
            setup.begin(imported.network)
            _open_review(app, setup, "Import notes", "\n".join(map(str, imported.notes)))

    show_dialog(app, FileDialog("Import network.yaml", "network.yaml", saving=False), import_file)


async def adopt_network(app: App[int], setup: Setup) -> None:
    """Find networks deployed by other tools and open one for review, letting the user choose if there are several."""

    async def describe(network: RunningNetwork) -> None:
        with show_errors(app):
            description = await asyncio.to_thread(network.describe)
            setup.begin(description.network)
            unknown = "\n".join(f"{path}: {sentence}" for path, sentence in description.unknown)
            _open_review(app, setup, "Not in the clusters", unknown)

    def choose(network: RunningNetwork) -> None:
        start_activity(app, "Generating the preset", partial(describe, network), restarts=True)

    with show_errors(app):
        try:
            networks = await api.running_networks(kubeconfig=setup.kubeconfig)
        except NoNetworkError as error:
            show_choice_dialog(app, "Nothing to adopt", f"{error.message}\n\n{_ADOPTION_HELP}", CLOSE)
            return
        if len(networks) == 1:
            await describe(networks[0])
        else:
            answers = (DialogButton(str(n), each.label, partial(choose, each)) for n, each in enumerate(networks, 1))
            show_choice_dialog(app, "Which network?", "Choose the network to adopt.", *answers)
