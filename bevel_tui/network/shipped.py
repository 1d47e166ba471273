"""The presets of the package: ``bevel_tui/presets`` in the wheel, the top level in a checkout.

A network can run from a shipped preset by its name. So a setting that a preset gains later is marked in its file, and
a running network gets it only if it has it already (`network.defaults`).
"""

from __future__ import annotations

from importlib import resources
from importlib.resources.abc import Traversable
from pathlib import Path

SUFFIXES = (".yaml", ".yml")
#: the comment of a line that earlier versions did not ship
_MARK = "# for new networks"


def _find_folders() -> list[Traversable | Path]:
    package = resources.files("bevel_tui")
    folders: list[Traversable | Path] = [package.joinpath("presets")]
    checkout = Path(__file__).resolve().parents[2]
    if (checkout / "pyproject.toml").is_file():
        folders.append(checkout / "presets")
    return [folder for folder in folders if folder.is_dir()]


def names() -> tuple[str, ...]:
    """Names of the shipped presets, without `.yaml`, sorted."""
    preset_names = {
        entry.name.removesuffix(".yaml")
        for folder in _find_folders()
        for entry in folder.iterdir()
        if entry.name.endswith(".yaml")
    }
    return tuple(sorted(preset_names))


def read(name: str) -> bytes | None:
    """The content of a shipped preset. `name` can have the suffix. None if there is no such preset."""
    for suffix in SUFFIXES:
        name = name.removesuffix(suffix)
    if name not in names():
        return None
    for folder in _find_folders():
        entry = folder.joinpath(f"{name}.yaml")
        if entry.is_file():
            return entry.read_bytes()
    return None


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
