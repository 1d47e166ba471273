"""What a command changes, judging by the preset and the plans alone: the edited fields and the changed steps.

The majority rule, pending work, the effects and the list of changes all read `PlannedChanges`, so they cannot disagree.
Whether a cluster has drifted from the plan is another question, which each step's `Decision` answers.
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from functools import cached_property

from bevel_tui.network.changes.changed_fields import ChangedField, list_changed_fields
from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.model import Network
from bevel_tui.plan.graph import Plan
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.records.steps import AddressStep, CheckStep, HandoffStep, ReleaseStep, Step

#: fields that only say how this machine connects to a cluster
_CONNECTION_FIELDS = ("clusters.context", "clusters.kubeconfig")


@dataclass(frozen=True)
class PlannedChanges:
    """The differences between the last deployment and the preset. Each is computed when it is first needed."""

    #: None for a new network
    facts: PermanentFacts | None
    former_steps: tuple[Step, ...]
    network: Network
    #: the plan for the whole network, whoever takes part in the run
    plan: Plan

    @cached_property
    def edits(self) -> list[ChangedField]:
        """The fields that differ from the last complete deployment."""
        return [] if self.facts is None else self._list_edits(self.facts.deployed)

    @cached_property
    def unstored_edits(self) -> list[ChangedField]:
        """The fields that differ from the stored preset, which an incomplete deployment may have replaced."""
        if self.facts is None or self.facts.completed is None:
            return self.edits
        return self._list_edits(self.facts.applied)

    @property
    def stored_edits(self) -> list[str]:
        """The edited fields that later commands read from the stored preset. They matter even if no step changes."""
        applied = self.facts.applied if self.facts else self.network
        sections = ("access", "ignore_drift", "consortium")
        edited = [name for name in sections if getattr(applied, name) != getattr(self.network, name)]
        return [*edited, "signing_key"] if _list_signing_keys(applied) != _list_signing_keys(self.network) else edited

    def _list_edits(self, former: Network) -> list[ChangedField]:
        if former == self.network:
            return []
        return [field for field in list_edited_fields(former, self.network) if field.key not in _CONNECTION_FIELDS]

    @cached_property
    def step_ids(self) -> set[str]:
        """The IDs of the steps that are new, or are planned differently than before."""
        former = {step.id: step for step in self.former_steps}
        return {step.id for step in self.plan.steps if step.id not in former or has_changed(former[step.id], step)}

    @cached_property
    def steps(self) -> list[Step]:
        """Those of `step_ids` that create something in a cluster or update it, in the plan's order."""
        former_ids = {step.id for step in self.former_steps}
        changed = []
        for step in self.plan.steps:
            is_final = isinstance(step, ReleaseStep) and step.once and step.id in former_ids
            if step.id in self.step_ids and not (is_final or isinstance(step, AddressStep | CheckStep | HandoffStep)):
                changed.append(step)
        return changed


def _list_signing_keys(network: Network) -> dict[str, str]:
    return {one.name: one.signing_key for one in network.organizations if one.signing_key}


def has_changed(previous: Step, step: Step) -> bool:
    """Return whether two plans for a step have different results, regardless of when it runs and who runs it.

    For a release, this compares what its digest covers.
    """
    if isinstance(previous, ReleaseStep) and isinstance(step, ReleaseStep):
        return (previous.chart, previous.values, previous.patches) != (step.chart, step.values, step.patches)
    return replace(previous, needs=step.needs, waits=step.waits, managed=step.managed) != step


def list_edited_fields(before: Network, after: Network) -> list[ChangedField]:
    """Return what the resolved network `after` changes. Omitting a setting that a running network keeps is no edit."""
    if before.platform.type != after.platform.type:
        key = "platform.type"
        return [ChangedField(("platform", "type"), key, key, before.platform.type, after.platform.type)]
    kept_keys = ("organizations.exposure", *after.platform.kept_if_omitted)
    fields = list_changed_fields(add_implicit_settings(resolve_defaults(before)), add_implicit_settings(after))
    return [field for field in fields if field.after is not None or not field.key.startswith(kept_keys)]


def add_implicit_settings(network: Network) -> Network:
    """Fill in the list entries that the ledger creates by default."""
    return network.model_copy(update={"platform": network.platform.with_implicit_entries()})


def list_newly_closed(former: PermanentFacts, new: PermanentFacts) -> list[str]:
    """Return the organizations that the run closes, whether because of the preset or of `bevel-tui close`."""
    was_open = [name for name, joined in former.joined.items() if joined.exposure != "closed"]
    return [name for name in was_open if name in new.joined and new.joined[name].exposure == "closed"]
