"""Write human-readable YAML that preserves key order and does not wrap long strings."""

from __future__ import annotations

from collections.abc import Iterable

import yaml


class PlainDumper(yaml.SafeDumper):
    """A dumper that repeats a value instead of writing an anchor and an alias."""

    def ignore_aliases(self, data: object) -> bool:
        """Never write an alias."""
        return True


class IndentingDumper(PlainDumper):
    """A dumper that also indents lists under their key, as people write them."""

    def increase_indent(self, flow: bool = False, indentless: bool = False) -> None:
        """Always indent."""
        super().increase_indent(flow, False)


def dump_document(value: object, dumper: type[PlainDumper] = PlainDumper) -> str:
    """Serialize a value as a single YAML document."""
    text: str = yaml.dump(value, Dumper=dumper, sort_keys=False, allow_unicode=True, width=1 << 16)
    return text


def dump_documents(values: Iterable[object]) -> str:
    """Serialize values as a multi-document YAML stream, with ``---`` before each document."""
    return "".join(f"---\n{dump_document(value)}" for value in values)
