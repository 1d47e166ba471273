"""Changes of a chaincode that Fabric would refuse or ignore, found before its server is replaced. Pure.

The records tell what a deployment has tried, not what the channel has committed. So the user can overrule these rules for a
definition that never was committed.
"""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.platforms.common.permanent_facts import Past
from bevel_tui.platforms.fabric.chaincode_rules import find_policy_problems
from bevel_tui.platforms.fabric.definitions.sequences import list_sequences
from bevel_tui.platforms.fabric.history import channels_of
from bevel_tui.platforms.fabric.names import chaincodes
from bevel_tui.platforms.fabric.settings import Chaincode
from bevel_tui.records.effects import CONTRACT, Effect
from bevel_tui.records.network import Network
from bevel_tui.records.preset_problem import format_path


def check_chaincodes(past: Past, wanted: Network) -> Iterator[Effect]:
    """The effects for all chaincodes of `wanted`."""
    sequences = list_sequences(channels_of(past).sequences, past.applied)
    applied = {chaincode.name: chaincode for chaincode in chaincodes(past.applied)}
    for i, chaincode in enumerate(chaincodes(wanted)):
        path, before = f"platform.chaincodes[{i}]", applied.get(chaincode.name)
        places = (f"{chaincode.name}/{channel}" for channel in chaincode.channels)
        last = max((sequences[place].last for place in places if place in sequences), default=0)
        if chaincode.source is None and chaincode.sequence < last:
            reason = f"{chaincode.name} was deployed with sequence {last}, and Fabric accepts no older one; to return to earlier code, use sequence {last + 1}"
            yield _make_risk(chaincode, f"{path}.sequence", last, chaincode.sequence, reason)
        if before is not None and set(before.channels) & set(chaincode.channels):
            yield from _check_definition(before, chaincode, path)
        known = (
            set() if before is None else {problem.message for problem in find_policy_problems(past.applied, before, ())}
        )
        for problem in find_policy_problems(wanted, chaincode, ("platform", "chaincodes", i)):
            if problem.severity == "error" and problem.message not in known:
                yield _make_risk(
                    chaincode,
                    format_path(problem.path),
                    "none" if before is None else "usable",
                    "unusable",
                    problem.message,
                )


def _check_definition(before: Chaincode, chaincode: Chaincode, path: str) -> Iterator[Effect]:
    is_counted_by_user = before.source is None and chaincode.source is None
    if is_counted_by_user and before.sequence == chaincode.sequence and _describe(before) != _describe(chaincode):
        reason = f"the version, policy, collections or initialization of {chaincode.name} changed, which needs sequence {chaincode.sequence + 1}"
        yield _make_risk(chaincode, f"{path}.sequence", before.sequence, chaincode.sequence, reason)
    collections = {collection.name: collection for collection in chaincode.collections}
    for old in before.collections:
        if old.name not in collections:
            yield _make_risk(chaincode, f"{path}.collections", old.name, "none", "Fabric cannot remove a collection")
        elif old.blocks_to_live != collections[old.name].blocks_to_live:
            reason = f"Fabric cannot change blocks_to_live of collection {old.name}"
            yield _make_risk(
                chaincode, f"{path}.collections", old.blocks_to_live, collections[old.name].blocks_to_live, reason
            )


def _describe(chaincode: Chaincode) -> tuple[object, ...]:
    """What the channel's definition contains."""
    return (
        chaincode.version,
        (chaincode.endorsement or "").replace(" ", ""),
        chaincode.collections,
        chaincode.init is None,
    )


def _make_risk(chaincode: Chaincode, path: str, before: object, after: object, reason: str) -> Effect:
    return Effect(path, str(before), str(after), "risk", f"{CONTRACT}{chaincode.name}", reason)
