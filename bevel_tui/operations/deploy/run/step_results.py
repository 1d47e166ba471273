"""Steps of a run, and what they have done so far. `Run.report_step` records it; steps can wait for the results of others."""

from __future__ import annotations

import asyncio
from collections import Counter
from collections.abc import Collection, Hashable, Iterable, Mapping

from bevel_tui.operations.deploy.run.task_scheduler import DONE, Result
from bevel_tui.plan.removal_order import cluster_of, step_object
from bevel_tui.plan.step_queries import list_rendered
from bevel_tui.records.errors import Code
from bevel_tui.records.steps import ObjectRef, ReleaseStep, Step


class Progress:
    """State of the steps of one run, by step id.

    - `needs`: the steps that each step waits for in this run, in an order in which needs come first
    - `partial_needs`: needs for which a part of the other step is sufficient
    - `results`: the results of the steps that have ended
    - `attempts`: the number of starts
    - `hosts`: the actual host of each endpoint, by endpoint id
    - `gateway_addresses`: the addresses of each gateway, by the id of its address step
    - `changed`: the steps that have written to a cluster. Each step adds itself
    - `created`: those among them that created new objects, which a rollback removes
    - `inherited`: new releases that found data of an earlier installation; a rollback keeps this data
    - `codes`: codes of errors that determine the exit code (a chart that cannot be rendered, a lost Lease)
    - `rolled_back`: whether the objects that this run created were removed again
    """

    def __init__(self) -> None:
        self.steps: dict[str, Step] = {}
        self.needs: dict[str, tuple[str, ...]] = {}
        self.partial_needs: Mapping[str, Mapping[str, Hashable]] = {}
        self.results: dict[str, Result] = {}
        self.attempts: Counter[str] = Counter()
        self.hosts: dict[str, str] = {}
        self.gateway_addresses: dict[str, tuple[str, ...]] = {}
        self.changed: set[str] = set()
        self.created: set[str] = set()
        self.inherited: set[str] = set()
        self.codes: set[Code] = set()
        self.rolled_back = False
        self._new_result = asyncio.Event()
        self._pending: dict[str, tuple[frozenset[str], frozenset[ObjectRef]]] = {}

    def replace_steps(self, steps: Iterable[Step]) -> None:
        """Use the steps of another plan, before any step has run."""
        self.steps = {step.id: step for step in steps}
        self.needs = {step.id: step.needs for step in self.steps.values()}

    def record_result(self, step: str, result: Result) -> None:
        """Record the result of a step that has ended."""
        self.results[step] = result
        self._wake_waiting()

    def forget_result(self, step: str) -> None:
        """Remove the result of a step that starts again."""
        self.results.pop(step, None)
        self._wake_waiting()

    def _wake_waiting(self) -> None:
        self._new_result.set()
        self._new_result = asyncio.Event()

    def find_unfinished(self, steps: Collection[str]) -> list[str]:
        """Return the steps that have not ended successfully, or not yet."""
        return [step for step in steps if step not in self.results or self.results[step].outcome not in DONE]

    async def wait_for_success(self, steps: Collection[str]) -> None:
        """Wait until all steps have ended successfully. This may never happen."""
        while self.find_unfinished(steps):
            await self._new_result.wait()

    async def wait_for_end(self, steps: Collection[str]) -> None:
        """Wait until all steps have a result, whatever it is."""
        while any(step not in self.results for step in steps):
            await self._new_result.wait()

    async def wait_for_failure(self, steps: Collection[str]) -> str:
        """Wait for the first step without success and return its id.

        For a skipped step, the id of the step that caused this is returned.
        """
        while True:
            for step in steps:
                result = self.results.get(step)
                if result is not None and result.outcome not in DONE:
                    return result.blocked_by or step
            await self._new_result.wait()

    def find_pending_objects(self, plan_steps: Iterable[Step], cluster: str) -> frozenset[ObjectRef]:
        """Return the objects that unfinished steps of the plan will still create in a cluster."""
        cached_ids, cached_refs = self._pending.get(cluster, (None, frozenset()))
        if cached_ids == self.results.keys():
            return cached_refs
        refs: set[ObjectRef] = set()
        for step in plan_steps:
            if step.id in self.results or cluster_of(step) != cluster:
                continue
            if isinstance(step, ReleaseStep):
                refs.update(list_rendered(step), (product.ref for product in step.produces))
            elif (ref := step_object(step)) is not None:
                refs.add(ref)
        self._pending[cluster] = (frozenset(self.results), frozenset(refs))
        return self._pending[cluster][1]
