"""Generate docs/reference/events.md from the event types, so that the page never gets out of date.

python tools/regenerate.py docs
"""

from __future__ import annotations

import inspect
import sys
from types import UnionType
from typing import Annotated, Any, Literal, Union, get_args, get_origin

from pydantic import BaseModel
from pydantic.fields import FieldInfo

from bevel_tui.records import events
from bevel_tui.records.change_rows import ChangeRow
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.findings import Finding
from bevel_tui.records.node_traits import NodeDifference
from bevel_tui.records.open_items import OpenItem
from bevel_tui.records.operator_waits import OperatorWait
from bevel_tui.text.manual_links import link_citations

_HEAD = """\
# Events

Generated from `bevel_tui/records/events.py` by `python -m bevel_tui.operations.deploy.eventdocs`; do not edit.

A run is a stream of events. `bevel-tui ... -o jsonl` prints each event as one line of JSON. The journal of a run
(`$XDG_STATE_HOME/bevel-tui/runs/<run>/events.jsonl`) contains the same lines. The first event is `run-started`, and the last is always
`run-finished`. Its `exit_code` is the exit code of the process.

`type` is the kind of event. This is version {version} of the format (`run-started.version`). Within a version, fields can be
added, but are never renamed or removed. Programs should therefore ignore unknown fields. No event contains a secret.

Every event has these fields:

{common}
"""


def document() -> str:
    """Return the events reference page as Markdown."""
    common = dict(events.Event.model_fields)
    parts = [
        _HEAD.format(version=events.EVENT_VERSION, common=_docstring_of(events.Event) + "\n\n" + _fields_table(common))
    ]
    for kind in event_types():
        own_fields = {name: field for name, field in kind.model_fields.items() if name not in common and name != "type"}
        parts.append(f"## {kind.model_fields['type'].default}\n\n{_docstring_of(kind)}\n\n{_fields_table(own_fields)}")
    parts.append("# Parts of events\n")
    for part in (
        events.PlannedStep,
        ChangeRow,
        events.NodeProgress,
        events.DnsRecord,
        events.DnsChange,
        events.EndpointSummary,
        OpenItem,
        OperatorWait,
        CheckResult,
        Finding,
        events.ShownFacts,
    ):
        parts.append(f"## {part.__name__}\n\n{_docstring_of(part)}\n\n{_fields_table(part.model_fields)}")
    parts.append(f"## NodeDifference\n\n{inspect.getdoc(NodeDifference)}\n")
    parts.append("## PathTrace\n\nFor its fields, see docs/reference/scripting.md#status-diagnose-and-check.")
    return link_citations("\n".join(parts).rstrip() + "\n")


def event_types() -> tuple[type[events.Event], ...]:
    """Return all event types, in the order in which `AnyEvent` lists them."""
    return tuple(get_args(get_args(events.AnyEvent)[0]))


def _docstring_of(kind: type[BaseModel]) -> str:
    return inspect.cleandoc(kind.__doc__ or "")


def _fields_table(fields: dict[str, FieldInfo]) -> str:
    if not fields:
        return "No further fields.\n"
    lines = ["| field | type | default |", "|---|---|---|"]
    for name, field in fields.items():
        default = (
            "required" if field.is_required() else f"`{_format_default(field.get_default(call_default_factory=True))}`"
        )
        lines.append(f"| `{name}` | {_describe_type(field.annotation)} | {default} |")
    return "\n".join(lines) + "\n"


def _format_default(value: object) -> str:
    if value is None:
        return "null"
    if isinstance(value, bool):
        return str(value).lower()
    if isinstance(value, BaseModel):
        return "{}"
    if isinstance(value, tuple):
        return "[]" if not value else str(list(value))
    return f'"{value}"' if isinstance(value, str) else str(value)


def _describe_type(kind: Any) -> str:
    origin = get_origin(kind)
    inner = get_args(kind)
    if origin is Annotated:
        return _describe_type(inner[0])
    if origin is Literal:
        return " \\| ".join(f'`"{value}"`' if isinstance(value, str) else f"`{value}`" for value in inner)
    if origin in {Union, UnionType}:
        return " or ".join(_describe_type(part) for part in inner)
    if origin is tuple:
        return f"list of {_describe_type(inner[0])}"
    if origin is dict:
        return f"object: {_describe_type(inner[0])} to {_describe_type(inner[1])}"
    names = {str: "string", int: "integer", float: "number", bool: "boolean", type(None): "null"}
    return names.get(kind) or f"[{kind.__name__}](#{kind.__name__.lower()})"


if __name__ == "__main__":
    sys.stdout.write(document())
