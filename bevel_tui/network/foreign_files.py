"""Recognize the files of other tools, so that a user who passes one gets advice instead of a list of schema errors.

The formats and their messages are in foreign_files.toml.
"""

from __future__ import annotations

from pathlib import Path

from bevel_tui.records.errors import BevelError, Code


def refuse_foreign_file(data: object, source_name: str, code: Code) -> None:
    """Raise a BevelError with `code` if the parsed document belongs to another tool."""
    if not isinstance(data, dict) or _is_own_format(data):
        return
    import tomllib

    formats = tomllib.loads(Path(__file__).with_suffix(".toml").read_text(encoding="utf-8"))
    for file_format in formats.values():
        if any(data.keys() >= set(keys) for keys in file_format["keys"]):
            raise BevelError(code, file_format["message"].format(file=source_name), remedy=file_format["remedy"])


def _is_own_format(data: dict[str, object]) -> bool:
    """Return whether the document is meant to be a preset or a Bevel network.yaml, however incomplete it is."""
    is_preset = "platform" in data or str(data.get("apiVersion")).startswith("bevel-tui")
    return is_preset or isinstance(data.get("network"), dict)


def refuse_fabric_block(content: bytes, source_name: str) -> None:
    """Raise BevelError(PRESET_SYNTAX) if a binary file contains the configuration of a Fabric channel."""
    if b"BlockDataHashingStructure" in content:
        raise BevelError(
            Code.PRESET_SYNTAX,
            f"{source_name} is the genesis or configuration block of a Fabric channel, which bevel-tui creates from a preset.",
            remedy="List your channels in a copy of this preset: bevel-tui presets show fabric-test-network > preset.yaml",
        )
