"""Find the traits in which one node differs from others."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import NamedTuple

from bevel_tui.diagnosis.object_fields import age, quote
from bevel_tui.diagnosis.siblings.replicas import Replica
from bevel_tui.masking.redaction import mask_text
from bevel_tui.records.node_traits import NodeDifference, PodReading, Trait, TraitSource

#: Traits from these sources are deviations from the node's own release, so they need no sibling to be compared with.
_DEVIATIONS: frozenset[TraitSource] = frozenset({"release", "revision", "pod", "edit", "resolver", "process", "log"})
#: A trait that is missing from these sources is unknown. In all others, it is not set.
_INCOMPLETE: frozenset[TraitSource] = frozenset({"image", "ledger"})

Descriptions = Mapping[Replica, PodReading]


class Deviation(NamedTuple):
    """A trait of `replica` that none of `others` has. `usual` is theirs, or None if they have no such trait."""

    replica: Replica
    trait: Trait
    others: tuple[Replica, ...] = ()
    usual: Trait | None = None

    def acquit(self) -> Deviation:
        """Return the deviation as one that is shown, but not blamed."""
        return self._replace(trait=replace(self.trait, is_suspect=False))

    def publish(self) -> NodeDifference:
        """Return the row of the table."""
        trait = self.trait
        subject = trait.origin.replace("/", " ") if trait.source == "edit" else trait.name
        texts = subject, trait.value, self.usual.value if self.usual else trait.planned
        name, value, usual = (quote(mask_text(text)) for text in texts)
        others = tuple(dict.fromkeys(str(other.node) for other in self.others))
        seconds = None if trait.since is None else round(age(self.replica.cluster, trait.since))
        return NodeDifference(str(self.replica.node), trait.source, name, value, usual, others, seconds)


def list_deviations(replica: Replica, others: Sequence[Replica], descriptions: Descriptions) -> Iterator[Deviation]:
    """Yield the traits of a replica that none of `others` shares.

    A value in which the others also differ among themselves belongs to each node, like its name, and is left out.
    """
    indexes = {other: {(one.source, one.name): one for one in descriptions[other].traits} for other in others}
    own = {(trait.source, trait.name): trait for trait in descriptions[replica].traits if not trait.is_expected}
    for key, trait in own.items():
        known = [other for other in others if trait.source in descriptions[other].sources]
        if trait.source in _INCOMPLETE:
            known = [other for other in known if key in indexes[other]]
        theirs = [indexes[other].get(key) for other in known]
        if not known:
            if trait.source in _DEVIATIONS and (trait.is_suspect or (trait.source == "log" and not others)):
                yield Deviation(replica, trait)
        elif not any(is_same(trait, one) for one in theirs) and all(is_same(theirs[0], one) for one in theirs):
            may_be_own = len(known) == 1 and theirs[0] is not None and trait.source in {"pod", "file"}
            deviation = Deviation(replica, trait, tuple(known), theirs[0])
            yield deviation.acquit() if may_be_own else deviation


def is_same(first: Trait | None, second: Trait | None) -> bool:
    """Return whether two nodes have the same value. An image can have several digests, and one match is enough."""
    if first is None or second is None:
        return first is second
    if first.source == "image":
        return not set(first.identity.split()).isdisjoint(second.identity.split())
    return first.identity == second.identity


def sort_deviations(deviations: Iterable[Deviation]) -> list[Deviation]:
    """Return the suspects, newest first, then the warnings, and then the rest. What has no time follows what has."""

    def rank(deviation: Deviation) -> tuple[bool, bool, bool, float]:
        trait = deviation.trait
        seconds = age(deviation.replica.cluster, trait.since)
        return not trait.is_suspect, trait.source != "log", trait.since is None, seconds

    return sorted(deviations, key=rank)
