"""YAML for readers: keys in their given order, and long texts on one line."""

from __future__ import annotations

from collections.abc import Iterable

import yaml


class _ExportDumper(yaml.SafeDumper):
    def ignore_aliases(self, data: object) -> bool:
        return True


def dump_document(value: object) -> str:
    """One document."""
    text: str = yaml.dump(value, Dumper=_ExportDumper, sort_keys=False, allow_unicode=True, width=1 << 16)
    return text


def dump_documents(values: Iterable[object]) -> str:
    """Several documents in one text, each after ``---``."""
    return "".join(f"---\n{dump_document(value)}" for value in values)
