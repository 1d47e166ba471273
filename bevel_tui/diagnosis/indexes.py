"""Helpers for indexing a snapshot. Without indexes, scanning all objects for each failing one takes quadratic time."""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterable
from functools import wraps
from typing import Concatenate, ParamSpec, TypeVar

from bevel_tui.records.snapshot import ClusterSnapshot, Snapshot

Observed = TypeVar("Observed", bound=ClusterSnapshot | Snapshot)
Key = TypeVar("Key", bound=Hashable)
Value = TypeVar("Value")
Arguments = ParamSpec("Arguments")


def cache_in_snapshot(
    compute: Callable[Concatenate[Observed, Arguments], Value],
) -> Callable[Concatenate[Observed, Arguments], Value]:
    """Cache a function's results for the lifetime of its snapshot argument. Callers must not modify the results."""

    @wraps(compute)
    def cached(snapshot: Observed, /, *arguments: Arguments.args, **options: Arguments.kwargs) -> Value:
        key = (compute, arguments, *options.items())
        if key not in snapshot.memo:
            snapshot.memo[key] = compute(snapshot, *arguments, **options)
        result: Value = snapshot.memo[key]
        return result

    return cached


def group_pairs(pairs: Iterable[tuple[Key, Value]]) -> dict[Key, list[Value]]:
    """Group (key, value) pairs by key, preserving the order of the values."""
    groups: dict[Key, list[Value]] = {}
    for key, value in pairs:
        groups.setdefault(key, []).append(value)
    return groups
