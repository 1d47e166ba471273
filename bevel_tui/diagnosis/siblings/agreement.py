"""Find the nodes that differ where replicas must agree: in the chain's genesis and rules, or in a chaincode's code."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from bevel_tui.diagnosis.siblings.compare import Deviation, is_same
from bevel_tui.diagnosis.siblings.replicas import GENESIS_FILE, Replica
from bevel_tui.diagnosis.siblings.snapshot_traits import describe_changes, describe_images, describe_ledger_facts
from bevel_tui.records.node_traits import PodReading, Trait

#: a node and its value of one term
_Holder = tuple[Replica, Trait]


def list_disagreements(replicas: Sequence[Replica]) -> list[Deviation]:
    """Return the deviations of the nodes that should follow the others."""
    genesis = list(_compare_genesis(replicas))
    edited = {deviation.replica for deviation in genesis}
    unedited = [replica for replica in replicas if replica not in edited]
    return [*genesis, *_compare_rules(unedited), *_compare_chaincodes(replicas)]


def _compare_chaincodes(replicas: Sequence[Replica]) -> Iterator[Deviation]:
    images: dict[tuple[str, str], list[_Holder]] = {}
    for replica in (one for one in replicas if one.node.role == "chaincode"):
        for trait in describe_images(replica):
            images.setdefault((replica.job, trait.name), []).append((replica, trait))
    for holders in images.values():
        yield from _list_dissenters(holders)


def _compare_rules(replicas: Sequence[Replica]) -> Iterator[Deviation]:
    """Compare the rules that nodes report. Versions list the same rules differently, so each is compared by itself."""
    by_version: dict[str, dict[Replica, dict[str, Trait]]] = {}
    for replica in replicas:
        facts = {trait.name: trait for trait in describe_ledger_facts(replica)}
        rules = {name: trait for name, trait in facts.items() if name.startswith("rules.")}
        if rules and "version" in facts:
            by_version.setdefault(facts["version"].value, {})[replica] = rules
    for documents in by_version.values():
        yield from _compare_fields(documents)


def _compare_genesis(replicas: Sequence[Replica]) -> Iterator[Deviation]:
    """Compare the mounted genesis files by field. A file that could not be read is compared with its release."""
    files: dict[Replica, dict[str, Trait]] = {}
    for replica in (one for one in replicas if one.genesis_config_map):
        edits = [trait for trait in describe_changes(replica) if GENESIS_FILE in trait.name]
        reading = replica.cluster.readings.get(replica.pod.uid, PodReading())
        fields = [trait for trait in reading.traits if trait.source == "genesis"]
        if fields:
            files[replica] = {one.name: replace(one, is_expected=not edits) for one in fields}
        else:
            yield from (Deviation(replica, edit) for edit in edits)
    yield from _compare_fields(files)


def _compare_fields(files: Mapping[Replica, Mapping[str, Trait]]) -> Iterator[Deviation]:
    """Compare documents that were read in full, so that a missing field is a difference too."""
    for name in dict.fromkeys(name for file in files.values() for name in file):
        holders = []
        for replica, file in files.items():
            trait = file.get(name) or replace(next(iter(file.values())), name=name, value="", fingerprint="")
            holders.append((replica, trait))
        yield from _list_dissenters(holders)


def _list_dissenters(holders: Sequence[_Holder]) -> Iterator[Deviation]:
    """Yield the nodes outside the leading group.

    The leading value is one that is not known to be an edit, or else that of the most organizations, or else the oldest.
    """
    groups: list[list[_Holder]] = []
    for replica, trait in holders:
        group = next((one for one in groups if is_same(one[0][1], trait)), None)
        if group is None:
            groups.append([(replica, trait)])
        else:
            group.append((replica, trait))
    if len(groups) < 2:
        return
    leading, *others = sorted(groups, key=_rank_group)
    references = tuple(replica for replica, _ in leading)
    for group in others:
        yield from (Deviation(replica, trait, references, leading[0][1]) for replica, trait in group)


def _rank_group(group: Sequence[_Holder]) -> tuple[bool, int, float]:
    is_planned = any(trait.is_expected for _, trait in group)
    organizations = {replica.node.organization for replica, _ in group}
    oldest = min(trait.since or replica.started_at or 0.0 for replica, trait in group)
    return not is_planned, -len(organizations), oldest
