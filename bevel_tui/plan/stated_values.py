"""The preset's `values` for the chart of a role.

bevel-tui relies on every value that it plans, so these cannot be overridden. `network.rules.pods` refuses the values
whose defaults it relies on.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import replace

from bevel_tui.platforms.common.numbers import as_digits
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.pods import merge_trees
from bevel_tui.records.steps import ReleaseStep

#: planned values on which nothing relies
_FREE = frozenset({"logLevel", "replicaCount", "readinessProbe", "healthCheck", "timeout-stop"})


def add_stated_values(step: ReleaseStep, role: str, values: Mapping[str, object]) -> ReleaseStep:
    """Return the release with the `values` of its role. Raises BevelError(PRESET_INVALID) if they override planned ones."""
    if not values:
        return step
    if conflicts := list(_find_conflicts(step.values, values)):
        raise BevelError(
            Code.PRESET_INVALID,
            f"The values for the role {role} override values that bevel-tui relies on.",
            details=tuple(f"pods.roles.{role}.values.{path}: bevel-tui sets it for {step.chart}" for path in conflicts),
            remedy="Remove these values from the preset. `bevel-tui plan -o json` shows the planned values.",
        )
    return replace(step, values=merge_trees(step.values, as_digits(values)), earlier=())


def _find_conflicts(planned: Mapping[str, object], stated: Mapping[str, object]) -> Iterator[str]:
    for key, value in stated.items():
        if key not in planned or key in _FREE:
            continue
        if isinstance(value, Mapping) and isinstance(inner := planned[key], Mapping):
            yield from (f"{key}.{path}" for path in _find_conflicts(inner, value))
        else:
            yield key
