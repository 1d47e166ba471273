"""Notices that material is ready for another organization: one per organization and round, not one per certificate.

An organization receives its material in rounds. With Fabric, it first gets the orderers' CA, and later the channel,
when its own certificates have arrived. A round contains all material that depends on the same incoming bundles.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from bevel_tui.network.model import Network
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
        waits = {s.id for s in steps if isinstance(s, HandoffStep) and s.crossing == "import"} | set(
            awaited_steps(steps)
        )
        needs = run_needs(steps)
        awaited_by_step: dict[str, frozenset[str]] = {}
        for step in steps:
            awaited = frozenset().union(*(awaited_by_step[need] for need in needs[step.id]))
            awaited_by_step[step.id] = awaited | {step.id} if step.id in waits else awaited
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
