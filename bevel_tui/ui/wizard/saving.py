"""Saves the wizard's answers, with the questions that this needs. The steps, the settings and the quit dialog share it."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any

from bevel_tui.records.errors import BevelError
from bevel_tui.ui.widgets.dialog import Dialog, DialogButton, show_error
from bevel_tui.ui.wizard.file_dialog import FileDialog

if TYPE_CHECKING:
    from textual.app import App

    from bevel_tui.ui.wizard.session import Setup


@dataclass(slots=True)
class PresetSaver:
    """`after` is called once the preset is saved. `on_change` is called when the file may have changed the answers."""

    app: App[Any]
    setup: Setup
    after: Callable[[], None] | None = None
    on_change: Callable[[], object] = lambda: None

    def save(self) -> None:
        """Ask for the path the first time, and always without `after`."""
        setup = self.setup
        if errors := setup.draft.judge().errors:
            self.app.notify(errors[0].message, title="Not saved: the answers have errors", severity="error")
        elif self.after is not None and setup.saved is not None:
            self._save_to(setup.saved)
        else:
            dialog = FileDialog("Save the preset", str(setup.default_path()), saving=True, own=setup.saved)
            self.app.push_screen(dialog, self._save_to)

    def _save_to(self, path: Path | None) -> None:
        if path is None:
            return
        if path != self.setup.saved or self.setup.file is None or not self.setup.file.has_changed():
            self._write(path)
            return

        def answered(answer: str | None) -> None:
            if answer == "reload":
                self._reload()
            elif answer is not None:
                if answer == "merge":  # the network is then another one than the user has confirmed
                    self.after = None
                self._write(path, anew=answer == "replace")

        answers = (
            DialogButton("merge", "Keep both. Where both changed one setting, my answer applies", "k"),
            DialogButton("reload", "Load the file, and discard my unsaved answers", "l", danger=True),
            DialogButton("replace", "Replace the file with my answers", "r", danger=True),
        )
        text = f"{path} was edited after the wizard had read it."
        self.app.push_screen(Dialog("The file has changed", text, answers), answered)

    def _write(self, path: Path, *, anew: bool = False) -> None:
        try:
            self.setup.save(path, anew=anew)
        except OSError as error:
            self.app.notify(f"{path}: {error.strerror}", title="Not saved", severity="error")
            return
        except BevelError as error:
            answers = (
                DialogButton("back", "Back", "b"),
                DialogButton("replace", "Replace the file and its comments with my answers", "r", danger=True),
            )
            self.app.push_screen(
                Dialog("Not saved", "\n".join((error.message, *error.details)), answers),
                lambda answer: self._write(path, anew=True) if answer == "replace" else None,
            )
            return
        self.on_change()
        if self.after is not None:  # the next screen follows at once, and a message would cover it
            self.after()
        else:
            self.app.notify(str(path), title="Saved")

    def _reload(self) -> None:
        try:
            self.setup.reload()
        except BevelError as error:
            show_error(self.app, error)
        else:
            self.app.notify(str(self.setup.saved), title="Loaded")
            self.on_change()
