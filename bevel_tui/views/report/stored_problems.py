"""Convert a `Problem` to the plain data of a report, and back. Reports are rendered from that data alone."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import asdict, fields
from functools import cache
from typing import Any

from pydantic import TypeAdapter

from bevel_tui.records.node_traits import NodeDifference
from bevel_tui.records.problem import Problem
from bevel_tui.records.trace import PathTrace


def dump_problem(problem: Problem) -> dict[str, object]:
    """Return the problem as data that JSON stores unchanged."""
    stored: dict[str, object] = {}
    for field in fields(problem):
        value = getattr(problem, field.name)
        stored[field.name] = list(value) if isinstance(value, tuple) else value
    if problem.trace is not None:
        stored["trace"] = _make_trace_adapter().dump_python(problem.trace, mode="json")
    stored["differences"] = [{**asdict(row), "others": list(row.others)} for row in problem.differences]
    return stored


def load_problem(stored: Mapping[str, Any]) -> Problem:
    """Return the problem that `dump_problem` has stored."""
    values: dict[str, Any] = {name: tuple(one) if isinstance(one, list) else one for name, one in stored.items()}
    if stored.get("trace") is not None:
        values["trace"] = _make_trace_adapter().validate_python(stored["trace"])
    rows = stored.get("differences", ())
    values["differences"] = tuple(NodeDifference(**{**row, "others": tuple(row["others"])}) for row in rows)
    return Problem(**values)


@cache
def _make_trace_adapter() -> TypeAdapter[PathTrace]:
    return TypeAdapter(PathTrace)
