"""The presets of the package: ``bevel_tui/presets`` in the wheel, the top level in a checkout.

A network can run from a shipped preset by its name. So a setting that a preset gains later is marked in its file, and
a running network gets it only if it has it already (`network.defaults`).
"""

from __future__ import annotations

from importlib import resources
from importlib.resources.abc import Traversable
from pathlib import Path

#: the comment of a line that earlier versions did not ship
_MARK = "# for new networks"


def _list_files() -> dict[str, Traversable]:
    """The files by the names of their presets. Those in the package count before those of a checkout."""
    checkout = Path(__file__).resolve().parents[2]
    folders: list[Traversable] = [checkout / "presets"] if (checkout / "pyproject.toml").is_file() else []
    folders.append(resources.files("bevel_tui").joinpath("presets"))
    entries = (entry for folder in folders if folder.is_dir() for entry in folder.iterdir())
    return {entry.name.removesuffix(".yaml"): entry for entry in entries if entry.name.endswith(".yaml")}


def names() -> tuple[str, ...]:
    """Names of the shipped presets, without `.yaml`, sorted."""
    return tuple(sorted(_list_files()))


def read(name: str) -> bytes | None:
    """The content of a shipped preset. `name` can have the suffix. None if there is no such preset."""
    entry = _list_files().get(name.removesuffix(".yaml").removesuffix(".yml"))
    return None if entry is None else entry.read_bytes()


def remove_new_settings(text: str) -> str:
    """The text of a shipped preset as it applies to networks that earlier versions deployed."""
    return "".join(line for line in text.splitlines(keepends=True) if _MARK not in line)


def about(name: str) -> str:
    """The purpose of a shipped preset: the first sentence of its first comment. Raises KeyError."""
    data = read(name)
    if data is None:
        raise KeyError(name)
    comment_words: list[str] = []
    for line in data.decode("utf-8").splitlines():
        if not line.startswith("#") or line.startswith("# Try it"):
            break
        if not line.startswith("# yaml-language-server"):
            comment_words += line.removeprefix("#").split()
    return " ".join(comment_words).split(". ")[0].rstrip(".") + "."
