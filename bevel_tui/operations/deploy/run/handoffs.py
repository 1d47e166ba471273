"""The handoffs of a run. Another organization is told once for each round that its material is ready, not for each certificate.

An organization receives its material in rounds. With Fabric, it first gets the orderers' CA, and later the channel,
when its own certificates have arrived. A round contains all material that depends on the same incoming bundles.
"""

from __future__ import annotations

from collections.abc import Container, Iterable, Mapping
from dataclasses import dataclass, field

from bevel_tui.network.model import Network
from bevel_tui.plan.graph import Plan
from bevel_tui.plan.ownership import awaited_steps, owed_steps, run_needs, senders
from bevel_tui.records.steps import HandoffStep, Step


class Rounds:
    """Tracks the steps that must be done before each organization can be notified."""

    def __init__(self, open_rounds: Mapping[tuple[str, frozenset[str]], set[str]]) -> None:
        self._open = dict(open_rounds)

    @classmethod
    def of(cls, network: Network, steps: Iterable[Step]) -> Rounds:
        """Return the rounds of a plan for this operator."""
        steps = tuple(steps)
        awaited_by_step = _list_awaited_bundles(steps)
        table: dict[tuple[str, frozenset[str]], set[str]] = {}
        for step in steps:
            if isinstance(step, HandoffStep) and step.crossing == "export":
                for name in step.receivers:
                    table.setdefault((name, awaited_by_step[step.id]), set()).add(step.id)
        for owing, dependants in owed_steps(steps).items():
            for name in {name for dependant in dependants for name in senders(network, dependant)}:
                table.setdefault((name, awaited_by_step[owing]), set()).add(owing)
        return cls(table)

    def finished(self, step: str) -> tuple[str, ...]:
        """Mark a step as done. Return the organizations whose round is now complete."""
        complete = []
        for key, open_steps in self._open.items():
            if step in open_steps:
                open_steps.discard(step)
                if not open_steps:
                    complete.append(key[0])
        return tuple(sorted(complete))


def _list_awaited_bundles(steps: tuple[Step, ...]) -> dict[str, frozenset[str]]:
    """Return for each step the steps that wait for a bundle before it can end."""
    imports = {step.id for step in steps if isinstance(step, HandoffStep) and step.crossing == "import"}
    waits = imports.union(awaited_steps(steps))
    needs = run_needs(steps)
    awaited: dict[str, frozenset[str]] = {}
    for step in steps:
        awaited[step.id] = frozenset(waits & {step.id}).union(*(awaited[need] for need in needs[step.id]))
    return awaited


@dataclass(slots=True)
class Handoffs:
    """Material that releases and operators give to each other. Written by `install.handoff_step`."""

    #: chart files that this run has handed over: (release step, chart path) -> content
    files: dict[tuple[str, str], bytes] = field(default_factory=dict)
    #: handoffs that other operators wait for
    notices: Rounds = field(default_factory=lambda: Rounds({}))
    #: steps of other operators that own steps need directly, each with those own steps
    awaited_steps: Mapping[str, tuple[Step, ...]] = field(default_factory=dict)
    #: the keys of those `files` whose changes cause an upgrade of their release
    _followed: Container[tuple[str | None, str | None]] = ()

    @classmethod
    def of(cls, network: Network, plan: Plan) -> Handoffs:
        """Return the handoffs of a plan, of which none has happened."""
        handoffs = (step for step in plan.steps if isinstance(step, HandoffStep))
        followed = {(step.target_step, step.target_file) for step in handoffs if step.policy == "follow"}
        return cls({}, Rounds.of(network, plan.steps), awaited_steps(plan.steps), followed)

    def files_of(self, release: str) -> dict[str, bytes]:
        """Return the chart files of a release that this run has handed over, by path in the chart."""
        return {path: content for (target, path), content in self.files.items() if target == release}

    def followed_files(self, release: str) -> dict[str, bytes]:
        """Return those of `files_of` whose changes cause an upgrade of the release."""
        return {path: content for path, content in self.files_of(release).items() if (release, path) in self._followed}
