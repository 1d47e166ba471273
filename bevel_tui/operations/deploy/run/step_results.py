"""Track the progress of a run's steps. `Run.report_step` records the results, and other steps can wait for them."""

from __future__ import annotations

import asyncio
from collections import Counter
from collections.abc import Collection, Hashable, Iterable, Mapping

from bevel_tui.operations.deploy.run.task_scheduler import DONE, Result
from bevel_tui.plan.removal_order import cluster_of, step_object
from bevel_tui.plan.step_queries import list_rendered
from bevel_tui.records.errors import Code
from bevel_tui.records.operator_waits import OperatorWait
from bevel_tui.records.steps import ObjectRef, ReleaseStep, Step


class Progress:
    """The state of a run's steps, by step ID.

    - `needs`: each step's dependencies in this run, in topological order
    - `partial_needs`: the dependencies for which a milestone of the other step is enough
    - `results`: the results of the steps that have finished
    - `attempts`: how many times each step has started
    - `hosts`: the actual host of each endpoint, by endpoint ID
    - `gateway_addresses`: the addresses of each gateway, by the ID of its address step
    - `changed`: the steps that have written to a cluster (each step adds itself)
    - `created`: the subset of those that created new objects, which a rollback removes
    - `inherited`: new releases that reused data from an earlier installation, which a rollback retains
    - `codes`: error codes that determine the exit code, such as a chart that cannot be rendered or a lost Lease
    - `losses`: a sentence for each loss of data that the run has found and stored
    - `waits`: what each step needs from other operators, until it has succeeded
    - `unsent`: the organizations that need a bundle from this operator
    - `rolled_back`: whether the run was rolled back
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
        self.losses: list[str] = []
        self.waits: dict[str, OperatorWait] = {}
        self.unsent: tuple[str, ...] = ()
        self.rolled_back = False
        self._new_result = asyncio.Event()
        self._pending: dict[str, tuple[frozenset[str], frozenset[ObjectRef]]] = {}

    def replace_steps(self, steps: Iterable[Step]) -> None:
        """Replace the steps with those of another plan. Only call this before any step has run."""
        self.steps = {step.id: step for step in steps}
        self.needs = {step.id: step.needs for step in self.steps.values()}

    def record_result(self, step: str, result: Result) -> None:
        """Record a finished step's result and wake up any steps waiting for it."""
        self.results[step] = result
        if result.outcome in DONE:
            self.waits.pop(step, None)
        self._wake_waiting()

    def is_postponed(self, step: str) -> bool:
        """Return whether a step was left for a later run, because it or one that it needs waits for other operators."""
        result = self.results[step]
        return result.outcome == "skipped" and (result.blocked_by or step) in self.waits

    def forget_result(self, step: str) -> None:
        """Discard the result of a step that will run again."""
        self.results.pop(step, None)
        self._wake_waiting()

    def _wake_waiting(self) -> None:
        self._new_result.set()
        self._new_result = asyncio.Event()

    def find_unfinished(self, steps: Collection[str]) -> list[str]:
        """Return the steps that have not succeeded, including those that have not finished yet."""
        return [step for step in steps if step not in self.results or self.results[step].outcome not in DONE]

    async def wait_for_success(self, steps: Collection[str]) -> None:
        """Wait until all `steps` have succeeded. If one of them fails, this may never return."""
        while self.find_unfinished(steps):
            await self._new_result.wait()

    async def wait_for_results(self, count: int) -> None:
        """Wait until at least this many steps have finished."""
        while len(self.results) < count:
            await self._new_result.wait()

    async def wait_for_end(self, steps: Collection[str]) -> None:
        """Wait until all `steps` have finished, whatever their outcome."""
        while any(step not in self.results for step in steps):
            await self._new_result.wait()

    async def wait_for_failure(self, steps: Collection[str]) -> str:
        """Wait until one of `steps` finishes unsuccessfully, and return its ID.

        If that step was skipped, return the ID of the step that blocked it.
        """
        while True:
            for step in steps:
                result = self.results.get(step)
                if result is not None and result.outcome not in DONE:
                    return result.blocked_by or step
            await self._new_result.wait()

    def find_pending_objects(self, plan_steps: Iterable[Step], cluster: str) -> frozenset[ObjectRef]:
        """Return the objects that the plan's unfinished steps have yet to create in a cluster."""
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
