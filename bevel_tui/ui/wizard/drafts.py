"""Stores the wizard's unsaved answers in the state directory, so that they survive quitting or a crash.

Unlike a preset, a draft may contain invalid answers. Each draft has its own file, so starting another network or
another instance of bevel-tui never overwrites an existing draft.
"""

from __future__ import annotations

import json
import re
from contextlib import suppress
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any, Literal

from bevel_tui import locations
from bevel_tui.records.text.bounded_parsers import load_json
from bevel_tui.records.text.text_files import MIB, read_text, replace_file

if TYPE_CHECKING:
    from bevel_tui.network.wizard.answers import Draft
    from bevel_tui.records.preset_problem import YamlPath

#: The source of the clusters: the user's kubeconfig, kind on this machine, or the sandbox
Source = Literal["own", "local", "simulated"]

#: Matches a token or password in a URL, but not an image digest, which looks similar
_CREDENTIALS = re.compile(r"(?<=https://)[^/@\s]+@|(?<![^/\s])[^/@\s:]+:[^/@\s]+@(?!sha256:)")


@dataclass(frozen=True, slots=True)
class StoredDraft:
    """A draft as it is stored on disk.

    `answers` is the output of `export_answers`. The other fields let the home screen list drafts without loading any
    models.
    """

    name: str
    ledger: str
    #: The ID of the step where the user left off, and a description of it
    step: str
    progress: str
    source: Source
    answers: str
    #: The preset that the answers were loaded from, and the SHA-256 of its text at that time
    preset: str = ""
    preset_digest: str = ""


class DraftStore:
    """Stores drafts by ID. If a draft cannot be written, it is kept in memory and `error` gives the reason."""

    def __init__(self) -> None:
        self._folder = locations.state() / "drafts"
        self._unwritten: dict[str, StoredDraft] = {}
        self.error = ""

    def read_all(self) -> dict[str, StoredDraft]:
        """Return all drafts by ID, newest first, skipping corrupt files."""
        found = []
        for path in self._folder.glob("*.json"):
            with suppress(OSError, ValueError, TypeError):
                fields = load_json(read_text(path, MIB))
                draft = StoredDraft(**fields)
                if all(isinstance(value, str) for value in fields.values()):
                    found.append((path.stat().st_mtime, path.stem, draft))
        found.sort(key=lambda entry: entry[0], reverse=True)
        return {draft_id: draft for _, draft_id, draft in found} | self._unwritten

    def write(self, draft_id: str, draft: StoredDraft) -> None:
        """Create or replace a draft."""
        try:
            self._folder.mkdir(mode=0o700, parents=True, exist_ok=True)
            replace_file(self._locate(draft_id), json.dumps(asdict(draft), indent=1) + "\n", is_private=True)
        except OSError as error:
            self._unwritten[draft_id] = draft
            self.error = f"{self._folder}: {error.strerror}"
        else:
            self._unwritten.pop(draft_id, None)

    def remove(self, draft_id: str) -> None:
        """Delete a draft, if it exists."""
        self._unwritten.pop(draft_id, None)
        with suppress(OSError):
            self._locate(draft_id).unlink()

    @property
    def has_unwritten(self) -> bool:
        """Whether any draft exists only in memory and would be lost on quitting."""
        return bool(self._unwritten)

    def _locate(self, draft_id: str) -> Path:
        return self._folder / f"{draft_id}.json"


def export_answers(draft: Draft) -> str:
    """Return the answers as JSON, without secrets.

    This removes credentials from URLs, and any secret value that the user typed into a field meant for a secret
    reference.
    """
    from bevel_tui.network.wizard.fields import field

    def is_secret(path: YamlPath, platform: str) -> bool:
        with suppress(KeyError):  # the keys of a mapping are not fields
            return field(path, platform).kind == "secret"
        return False

    def strip(value: Any, path: YamlPath, platform: str) -> Any:
        if isinstance(value, dict):
            secrets = {key for key in value if isinstance(value[key], str) and is_secret((*path, key), platform)}
            return {key: strip(item, (*path, key), platform) for key, item in value.items() if key not in secrets}
        if isinstance(value, list | tuple):
            return [strip(item, (*path, 0), platform) for item in value]
        return _CREDENTIALS.sub("", value) if isinstance(value, str) else value

    answers = draft.export()
    answers["tree"] = strip(answers["tree"], (), draft.platform)
    answers["settings"] = {name: strip(each, ("platform",), name) for name, each in answers["settings"].items()}
    return json.dumps(answers)
