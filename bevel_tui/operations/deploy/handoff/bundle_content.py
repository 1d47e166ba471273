"""Choose what other operators need from this one, and put it into a bundle. This module does no I/O."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import dataclass, field
from datetime import datetime, timedelta

from bevel_tui.clusters.state.bundle_file import Bundle, Item, creation_time, pack_items
from bevel_tui.network.consortium.agreement import TermsRevision
from bevel_tui.network.consortium.signatures import SigningKey
from bevel_tui.network.consortium.terms import digest_terms, read_terms
from bevel_tui.network.model import Network
from bevel_tui.plan.graph import Plan
from bevel_tui.plan.ownership import facts_of, is_ledger_update, list_owed_steps, needs_report, owners_of
from bevel_tui.platforms.registry import platform
from bevel_tui.records.steps import ClusterFact, HandoffStep, Step
from bevel_tui.stored.formats import HANDOFF_BUNDLE


@dataclass(frozen=True, slots=True)
class NeededMaterial:
    """What the `receivers` need from the `senders`: handoffs, reports that steps are done, and gateway addresses."""

    senders: tuple[str, ...]
    receivers: tuple[str, ...]
    exports: tuple[HandoffStep, ...]
    reported: tuple[Step, ...]
    facts: tuple[ClusterFact, ...]
    #: Permanent steps that nobody awaits from a bundle in this plan. An operator who has not finished their change may
    #: still do so, and one who has lost their keys cannot ask the ledger whether it has their certificates
    past: tuple[Step, ...]

    @classmethod
    def find(cls, network: Network, plan: Plan, senders: Collection[str], receivers: Collection[str]) -> NeededMaterial:
        """Return the material that a plan passes from some of this operator's organizations to some of the others'."""
        own = [step for step in plan.steps if not owners_of(network, step).isdisjoint(senders)]
        waiting = (step for step in plan.steps if not owners_of(network, step).isdisjoint(receivers))
        exports = (step for step in own if isinstance(step, HandoffStep) and step.crossing == "export")
        owed = list_owed_steps(network, plan.steps)
        permanent = (step for step in own if is_ledger_update(step) or _is_admitting_step(network, step))
        clusters = {organization.cluster for organization in network.organizations if organization.name in senders}
        return cls(
            senders=tuple(senders),
            receivers=tuple(sorted(receivers)),
            exports=tuple(step for step in exports if not set(step.receivers).isdisjoint(receivers)),
            reported=tuple(step for step in own if not owed.get(step.id, frozenset()).isdisjoint(receivers)),
            facts=tuple(facts_of((step for step in waiting if not step.managed), clusters)),
            past=tuple(step for step in permanent if step.id not in owed),
        )


def _is_admitting_step(network: Network, step: Step) -> bool:
    """Return whether a step may put organizations' certificates on the ledger."""
    return platform(network.platform.type).members_in_genesis and not needs_report(network, step)


@dataclass(slots=True)
class ReadyMaterial:
    """The part of `NeededMaterial` that exists: items by handoff, IDs of completed steps, and addresses by cluster."""

    items: dict[str, Item] = field(default_factory=dict)
    done: set[str] = field(default_factory=set)
    addresses: dict[str, str] = field(default_factory=dict)

    @classmethod
    def of(cls, bundle: Bundle) -> ReadyMaterial:
        """Return what a bundle has for any of its receivers."""
        items = {item.handoff: item for item in bundle.select_for(bundle.receivers).items}
        return cls(items, set(bundle.done), dict(bundle.addresses))


def build_bundle(network: Network, needed: NeededMaterial, ready: ReadyMaterial, memory: Mapping[str, str]) -> Bundle:
    """Return a sealed bundle without signatures. `network` must be resolved."""
    deliveries = [
        (ready.items[step.id], [name for name in step.receivers if name in needed.receivers])
        for step in needed.exports
        if step.id in ready.items
    ]
    clusters = sorted({str(fact.cluster) for fact in needed.facts})
    pending = [step.id for step in needed.exports if step.id not in ready.items]
    pending += [step.id for step in needed.reported if step.id not in ready.done]
    pending += [f"address of cluster {name}" for name in clusters if name not in ready.addresses]
    is_shared = len(needed.receivers) > 1
    content = {
        "network": network.name,
        "platform": network.platform.type,
        "plan": digest_terms(read_terms(network)),
        "from": needed.senders,
        "for": needed.receivers,
        "created": creation_time(),
        "items": pack_items(deliveries) if is_shared else [item for item, _ in deliveries],
        "done": sorted(step.id for step in (*needed.reported, *needed.past) if step.id in ready.done),
        "addresses": {name: ready.addresses[name] for name in clusters if name in ready.addresses},
        "memory": memory,
        "pending": pending,
    }
    return Bundle.model_validate(content | ({"apiVersion": HANDOFF_BUNDLE.mark} if is_shared else {})).sealed()


@dataclass(frozen=True, slots=True)
class BundleSigner:
    """Signs bundles in the name of organizations that have deployed `revision`."""

    consortium: str
    revision: TermsRevision
    keys: Mapping[str, SigningKey]

    def sign(self, bundle: Bundle, *, after: datetime | None = None) -> Bundle:
        """Return the signed bundle. It is dated later than `after`, even if this machine's clock is behind."""
        created = bundle.created if after is None else max(bundle.created, after + timedelta(seconds=1))
        statement = {"consortium": self.consortium, "revision": self.revision, "plan": self.revision.digest}
        sealed = bundle.model_copy(update={**statement, "apiVersion": HANDOFF_BUNDLE.mark, "created": created}).sealed()
        signatures = {
            name: self.keys[name].sign_bundle(self.consortium, name, sealed.digest) for name in bundle.senders
        }
        return sealed.model_copy(update={"signatures": signatures})
