"""The plan as a graph: its steps in an order that respects their needs.

Equal networks give the same order. A plan never changes after its creation. A cycle, or a need that refers to no step,
is a bug in bevel-tui and not in the preset, and raises `PlanError`. The id of a plan is equal for equal plans on every
machine.
"""

from __future__ import annotations

import hashlib
import heapq
import json
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from operator import attrgetter

from bevel_tui.plan import masked_json
from bevel_tui.records.steps import Endpoint, Step

#: sort key for steps that are ready at the same time
Rank = Callable[[Step], str | int]
#: does not depend on the order in which the steps were declared
_BY_ID: Rank = attrgetter("id")


class PlanError(Exception):
    """The steps do not form a valid graph, because of a bug in a platform or gateway module."""


def index_steps(steps: Iterable[Step]) -> dict[str, Step]:
    """Return the steps by id. Raises PlanError for a duplicate id and for a need that refers to no step."""
    table: dict[str, Step] = {}
    for step in steps:
        if step.id in table:
            raise PlanError(f"two steps have the ID {step.id}")
        table[step.id] = step
    for step in table.values():
        for need in step.needs:
            if need not in table:
                raise PlanError(f"step {step.id} needs {need}, which does not exist")
    return table


def dependants_of(table: Mapping[str, Step]) -> dict[str, list[str]]:
    """Return for each step the ids of the steps that need it."""
    dependants: dict[str, list[str]] = {name: [] for name in table}
    for step in table.values():
        for need in dict.fromkeys(step.needs):
            dependants[need].append(step.id)
    return dependants


def sort_steps(steps: Iterable[Step], rank: Rank = _BY_ID) -> tuple[Step, ...]:
    """Return the steps in an order in which each follows all steps that it needs. Steps with a lower rank come first.

    Raises PlanError for a cycle (and names it), a duplicate id, or a need that refers to no step.
    """
    table = index_steps(steps)
    waiting = {step.id: len(set(step.needs)) for step in table.values()}
    after = dependants_of(table)
    ready = [(rank(step), step.id) for step in table.values() if not waiting[step.id]]
    heapq.heapify(ready)
    result: list[Step] = []
    while ready:
        _, name = heapq.heappop(ready)
        result.append(table[name])
        for dependant in after[name]:
            waiting[dependant] -= 1
            if not waiting[dependant]:
                heapq.heappush(ready, (rank(table[dependant]), dependant))
    if len(result) < len(table):
        raise PlanError("the dependencies of these steps form a cycle: " + " -> ".join(_find_cycle(table, waiting)))
    return tuple(result)


def _find_cycle(table: Mapping[str, Step], waiting: Mapping[str, int]) -> list[str]:
    """Return one cycle among the remaining steps. Each of these needs another one of them."""
    stuck = {name for name, count in waiting.items() if count}
    name = min(stuck)
    positions: dict[str, int] = {}
    path: list[str] = []
    while name not in positions:
        positions[name] = len(path)
        path.append(name)
        name = min(need for need in table[name].needs if need in stuck)
    return [*path[positions[name] :], name]


def longest_path(steps: Sequence[Step]) -> tuple[str, ...]:
    """Return the ids along the path with the largest sum of estimates. `steps` must be ordered.

    Among paths of equal length, the one with the smallest last id is used, then the one with the smallest previous ids.
    """
    length: dict[str, float] = {}
    previous: dict[str, str | None] = {}
    for step in steps:
        slowest_need = min(step.needs, key=lambda need: (-length[need], need), default=None)
        length[step.id] = step.estimate + (length[slowest_need] if slowest_need is not None else 0.0)
        previous[step.id] = slowest_need
    path: list[str] = []
    current = min(length, key=lambda name: (-length[name], name), default=None)
    while current is not None:
        path.append(current)
        current = previous[current]
    return tuple(reversed(path))


@dataclass(frozen=True)
class Plan:
    """The steps that create a Network, in order. `id` is a digest of the plan's content.

    `gateway` is the title of the gateway. `notes` are facts that the user should know before the deployment, such as
    licences.
    """

    network_name: str
    platform: str
    gateway: str
    steps: tuple[Step, ...]
    endpoints: tuple[Endpoint, ...] = ()
    notes: tuple[str, ...] = ()

    @cached_property
    def id(self) -> str:
        """Twelve hexadecimal digits, equal for equal plans."""
        return digest(self)

    @cached_property
    def _table(self) -> dict[str, Step]:
        return {step.id: step for step in self.steps}

    @cached_property
    def _dependants(self) -> dict[str, list[str]]:
        return dependants_of(self._table)

    @cached_property
    def _critical_path(self) -> tuple[str, ...]:
        return longest_path(self.steps)

    @property
    def clusters(self) -> tuple[str, ...]:
        """The clusters in which steps act, sorted."""
        return tuple(sorted({step.cluster for step in self.steps}))

    def step(self, name: str) -> Step:
        """Return the step with this id. Raises KeyError."""
        return self._table[name]

    def dependants(self, name: str) -> tuple[str, ...]:
        """Return the ids of the steps that directly need this step, sorted. Raises KeyError."""
        return tuple(sorted(self._dependants[name]))

    def critical_path(self) -> tuple[str, ...]:
        """Return the ids along the path with the longest estimated time, first to last."""
        return self._critical_path

    @property
    def estimate(self) -> float:
        """Nominal seconds along the critical path."""
        return sum(self._table[name].estimate for name in self._critical_path)


LENGTH = 12


def _drop_early_waits(step: Step) -> Step:
    return replace(step, waits=tuple(wait for wait in step.waits if not wait.early)) if step.waits else step


def digest(plan: Plan) -> str:
    """Return the first `LENGTH` hexadecimal digits of a SHA-256 over the plan's content.

    Secrets are masked, because a digest of a secret would help to guess it. References and all other values count. The
    conditions under which steps may start early do not count, because they do not change the result.
    """
    encode = json.JSONEncoder(sort_keys=True, separators=(",", ":"), ensure_ascii=True, check_circular=False).encode
    content_hash = hashlib.sha256()

    def add_list(items: Iterable[Mapping[str, object]]) -> None:
        separator = b"["
        for item in items:  # one by one: a large plan has millions of values
            content_hash.update(separator + encode(item).encode())
            separator = b","
        content_hash.update(b"[]" if separator == b"[" else b"]")

    content_hash.update(b'{"endpoints":')
    add_list(map(masked_json.endpoint, plan.endpoints))
    content_hash.update(f',"network":{encode(plan.network_name)},"platform":{encode(plan.platform)},"steps":'.encode())
    masked_trees: masked_json.MaskedTrees = {}
    add_list(masked_json.step(_drop_early_waits(step), masked_trees) for step in plan.steps)
    content_hash.update(b"}")
    return content_hash.hexdigest()[:LENGTH]
