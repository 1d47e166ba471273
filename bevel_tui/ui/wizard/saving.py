"""Saves the wizard's answers, with the questions that this needs. The steps and the settings share it."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

from bevel_tui.records.errors import BevelError
from bevel_tui.ui.widgets.dialog import DialogButton, offer_answers, show_dialog, show_errors
from bevel_tui.ui.wizard.file_dialog import FileDialog

if TYPE_CHECKING:
    from textual.app import App

    from bevel_tui.ui.wizard.session import Setup


@dataclass(slots=True)
class PresetSaver:
    """`after` is called once the preset is saved. `on_change` is called when the file may have changed the answers."""

    app: App[int]
    setup: Setup
    after: Callable[[], None] | None = None
    on_change: Callable[[], object] = lambda: None

    def save(self) -> None:
        """Ask for the path the first time, and always without `after`."""
        setup = self.setup
        errors = setup.draft.judge().errors
        if errors:
            self.app.notify(errors[0].message, title="Not saved: the answers have errors", severity="error")
        elif self.after is not None and setup.saved is not None:
            self._save_to(setup.saved)
        else:
            dialog = FileDialog("Save the preset", str(setup.default_path()), saving=True, own=setup.saved)
            show_dialog(self.app, dialog, self._save_to)

    def _save_to(self, path: Path) -> None:
        if not self.setup.is_edited_elsewhere(path):
            self._write(path)
            return

        def merge() -> None:
            self.after = None  # the network is then another one than the user has confirmed
            self._write(path)

        offer_answers(
            self.app,
            "The file has changed",
            f"{path} was edited after the wizard had read it.",
            DialogButton("k", "Keep both. Where both changed one setting, my answer applies", merge),
            DialogButton("l", "Load the file, and discard my unsaved answers", self._reload, danger=True),
            DialogButton("r", "Replace the file with my answers", partial(self._write, path, anew=True), danger=True),
        )

    def _write(self, path: Path, *, anew: bool = False) -> None:
        try:
            self.setup.save(path, anew=anew)
        except OSError as error:
            self.app.notify(f"{path}: {error.strerror}", title="Not saved", severity="error")
            return
        except BevelError as error:
            write_anew = partial(self._write, path, anew=True)
            text = "\n".join((error.message, *error.details))
            replace = DialogButton("r", "Replace the file and its comments with my answers", write_anew, danger=True)
            offer_answers(self.app, "Not saved", text, DialogButton("b", "Back"), replace)
            return
        self.on_change()
        if self.after is not None:  # the next screen follows at once, and a message would cover it
            self.after()
        else:
            self.app.notify(str(path), title="Saved")

    def _reload(self) -> None:
        with show_errors(self.app):
            self.setup.reload()
            self.app.notify(str(self.setup.saved), title="Loaded")
            self.on_change()
