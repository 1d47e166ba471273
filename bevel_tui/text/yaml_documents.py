"""Write human-readable YAML that preserves key order and does not wrap long strings."""

from __future__ import annotations

from collections.abc import Iterable

import yaml


class _ExportDumper(yaml.SafeDumper):
    def ignore_aliases(self, data: object) -> bool:
        return True


def dump_document(value: object) -> str:
    """Serialize a value as a single YAML document."""
    text: str = yaml.dump(value, Dumper=_ExportDumper, sort_keys=False, allow_unicode=True, width=1 << 16)
    return text


def dump_documents(values: Iterable[object]) -> str:
    """Serialize values as a multi-document YAML stream, with ``---`` before each document."""
    return "".join(f"---\n{dump_document(value)}" for value in values)
