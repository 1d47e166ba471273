"""Stores the wizard's unsaved answers in the state directory, so that they survive quitting or a crash.

Unlike a preset, a draft may contain invalid answers. Each draft has its own file, so starting another network or
another instance of bevel-tui never overwrites an existing draft.

A draft never contains the credentials in a URL. If such a URL came from a preset, the draft records where to find it.
"""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING, Any, Literal

from bevel_tui.masking.url_credentials import strip_credentials
from bevel_tui.system import locations
from bevel_tui.text.bounded_parsers import load_json
from bevel_tui.text.display.state_labels import few, plural
from bevel_tui.text.text_files import MIB, read_text, replace_file

if TYPE_CHECKING:
    from bevel_tui.network.model import Network
    from bevel_tui.network.wizard.answers import Draft
    from bevel_tui.text.yaml_paths import YamlPath

#: The source of the clusters: the user's kubeconfig, kind on this machine, or the sandbox
Source = Literal["own", "local", "simulated"]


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
    #: The file's modification time, or 0 if the draft was not read from a file
    saved_at: float = field(default=0.0, compare=False)

    def describe_clusters(self) -> str:
        """Return the selected contexts, or the kind of clusters if bevel-tui provides them."""
        try:
            clusters = load_json(self.answers)["tree"]["clusters"]
            contexts = [str(cluster["context"]) for cluster in clusters if "context" in cluster]
        except (ValueError, LookupError, TypeError):
            return ""
        return few(contexts) if self.source == "own" else plural(len(contexts), f"{self.source} cluster")

    def describe_age(self, now: float) -> str:
        """Return how long ago the draft was saved, such as ``3 days ago``."""
        seconds = now - (self.saved_at or now)
        for unit, length in (("day", 86400), ("hour", 3600), ("minute", 60)):
            if seconds >= length:
                return f"{plural(int(seconds // length), unit)} ago"
        return "just now"


class DraftStore:
    """Stores drafts by ID. If a draft cannot be written, it is kept in memory and `error` gives the reason."""

    def __init__(self) -> None:
        self._folder = locations.state() / "drafts"
        self._unwritten: dict[str, StoredDraft] = {}
        self.error = ""
        #: The drafts that this process has written
        self.written_ids: set[str] = set()

    def read_all(self) -> dict[str, StoredDraft]:
        """Return all drafts by ID, newest first, skipping corrupt files."""
        found = []
        for path in self._folder.glob("*.json"):
            with suppress(OSError, ValueError, TypeError):
                fields = load_json(read_text(path, MIB))
                draft = StoredDraft(**fields, saved_at=path.stat().st_mtime)
                if all(isinstance(value, str) for value in fields.values()):
                    found.append((draft.saved_at, path.stem, draft))
        found.sort(key=lambda entry: entry[0], reverse=True)
        return {draft_id: draft for _, draft_id, draft in found} | self._unwritten

    def write(self, draft_id: str, draft: StoredDraft) -> None:
        """Create or replace a draft."""
        fields = asdict(draft)
        del fields["saved_at"]
        try:
            self._folder.mkdir(mode=0o700, parents=True, exist_ok=True)
            replace_file(self._locate(draft_id), json.dumps(fields, indent=1) + "\n", is_private=True)
        except OSError as error:
            self._unwritten[draft_id] = draft
            self.error = f"{self._folder}: {error.strerror}"
        else:
            self.written_ids.add(draft_id)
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


def export_answers(draft: Draft, origin: Network | None = None) -> str:
    """Return the answers as JSON, without secrets.

    This removes credentials from URLs, and any secret value that the user typed into a field meant for a secret
    reference. `origin` is the preset that the answers were loaded from.
    """
    from bevel_tui.network.wizard import fields

    def is_secret(path: YamlPath, platform: str) -> bool:
        with suppress(KeyError):  # the keys of a mapping are not fields
            return fields.field(path, platform).kind == "secret"
        return False

    def strip(value: Any, path: YamlPath, platform: str) -> Any:
        if isinstance(value, dict):
            secrets = {key for key in value if isinstance(value[key], str) and is_secret((*path, key), platform)}
            return {key: strip(item, (*path, key), platform) for key, item in value.items() if key not in secrets}
        if isinstance(value, list | tuple):
            return [strip(item, (*path, 0), platform) for item in value]
        return strip_credentials(value) if isinstance(value, str) else value

    answers = draft.export()
    withheld = list(_find_credentials(answers))
    if withheld:
        sources = {text: path for path, text in _read_credentials(origin).items()}
        answers["withheld"] = [{"path": path, "source": sources.get(text, ())} for path, text in withheld]
    answers["tree"] = strip(answers["tree"], (), draft.platform)
    answers["settings"] = {name: strip(each, ("platform",), name) for name, each in answers["settings"].items()}
    return json.dumps(answers)


def restore_answers(draft: Draft, exported: str, origin: Network | None) -> list[YamlPath]:
    """Load the output of `export_answers` into `draft`, taking the URLs that had credentials from `origin`.

    Return the preset paths of the URLs whose credentials are still missing.
    """
    answers = json.loads(exported)
    originals = _read_credentials(origin)
    missing: list[YamlPath] = []
    for entry in answers.get("withheld", ()):
        path = entry["path"]
        parent = answers
        for key in path[:-1]:
            parent = parent[key]
        original = originals.get(tuple(entry["source"]))
        if original is not None and strip_credentials(original) == parent[path[-1]]:
            parent[path[-1]] = original
        else:
            missing.append(tuple(path[1:]) if path[0] == "tree" else ("platform", *path[2:]))
    draft.restore(answers)
    return missing


def _read_credentials(network: Network | None) -> dict[YamlPath, str]:
    return dict(_find_credentials(network.model_dump(mode="json", by_alias=True))) if network else {}


def _find_credentials(value: object, path: YamlPath = ()) -> Iterator[tuple[YamlPath, str]]:
    """Yield each string that may contain credentials, with its path."""
    if isinstance(value, dict):
        for key, item in value.items():
            yield from _find_credentials(item, (*path, str(key)))
    elif isinstance(value, list | tuple):
        for index, item in enumerate(value):
            yield from _find_credentials(item, (*path, index))
    elif isinstance(value, str) and strip_credentials(value) != value:
        yield path, value
