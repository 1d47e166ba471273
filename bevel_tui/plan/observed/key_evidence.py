"""Tell the keys that have existed from those that an unfinished deployment has only planned.

The clusters store a preset before it is deployed, so its plan can list keys that nothing has created yet. Such a key
cannot be lost, and no backup has it. Deployments, backups and the diagnosis all use this module to decide that.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping
from dataclasses import dataclass, field

from bevel_tui.network.model import Network
from bevel_tui.network.permanent_facts import predict_facts
from bevel_tui.plan.graph import Plan
from bevel_tui.plan.observed import fingerprints, stored_records
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.records.steps import KeysStep, ObjectRef, Produced, ReleaseStep, Step


@dataclass(frozen=True, slots=True)
class KeyEvidence:
    """What a network's records show about its keys. With the defaults, every planned key has existed."""

    #: the objects of the last complete deployment as (cluster, object) pairs, or None if nothing is unfinished
    established: frozenset[tuple[str, ObjectRef]] | None = None
    #: the IDs of that deployment's steps
    step_ids: frozenset[str] = frozenset()
    #: the names of the Secrets in each organization's fingerprint
    fingerprinted: Mapping[str, Collection[str]] = field(default_factory=dict)

    def has_existed(self, step: Step, product: Produced, *, is_installed: bool = False) -> bool:
        """Return whether an object that a step creates or needs is known to have existed.

        `is_installed` means that the step's release is installed and its Jobs have finished. That proves only the keys
        of a new node itself, because an older revision may be installed, and users can be added to any revision.
        """
        ref = product.ref
        if self.established is None or (step.cluster, ref) in self.established:
            return True
        if ref.kind == "Secret" and ref.name in self.fingerprinted.get(step.organization or "", ()):
            return True
        return is_installed and step.id not in self.step_ids and product.reissue is None


def collect_key_evidence(
    founding: Mapping[str, str], planner: Callable[[Network, PermanentFacts | None], Plan]
) -> KeyEvidence:
    """Return what a founding record shows. If it is unreadable, no key is assumed to be new."""
    if not stored_records.is_unfinished(founding):
        return KeyEvidence()
    try:
        facts = stored_records.read_facts(founding)
        completed = facts.completed or facts.founding
        steps = planner(completed, predict_facts(facts, completed)).steps
    except stored_records.UNREADABLE:
        return KeyEvidence()
    return KeyEvidence(
        frozenset((step.cluster, product.ref) for step in steps for product in list_products(step)),
        frozenset(step.id for step in steps),
        {name: fingerprints.list_secrets(keys) for name, keys in fingerprints.read_recorded(founding).items()},
    )


def list_products(step: Step) -> Iterator[Produced]:
    """Yield the objects that a release's Jobs create, or the Secret that bevel-tui generates in a step."""
    if isinstance(step, ReleaseStep):
        yield from step.produces
    elif isinstance(step, KeysStep):
        yield Produced(ObjectRef("v1", "Secret", step.name, step.namespace), keep=True)
