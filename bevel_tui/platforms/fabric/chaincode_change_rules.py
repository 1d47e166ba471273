"""What a deployment does to the chaincodes, and the changes that Fabric would refuse or ignore. Pure.

Somebody can commit a definition without bevel-tui, so the user can overrule each refusal.
"""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.fabric.chaincode_rules import KEEP_COLLECTION, find_policy_problems
from bevel_tui.platforms.fabric.definitions.committed import Definition, Definitions, define, list_places
from bevel_tui.platforms.fabric.names import chaincodes
from bevel_tui.platforms.fabric.settings import Chaincode
from bevel_tui.records.effects import CONTRACT, Effect, make_effect
from bevel_tui.records.network import Network
from bevel_tui.records.preset_problem import format_path


def list_chaincode_effects(past: PermanentFacts, recorded: Definitions, wanted: Network) -> Iterator[Effect]:
    """The effects for all chaincodes. A refusal that several channels share is listed once."""
    positions = {chaincode.name: index for index, chaincode in enumerate(chaincodes(wanted))}
    effects: list[Effect] = []
    for place, chaincode in list_places(wanted):
        index = positions[chaincode.name]
        last = recorded.get(place)
        committed = last and last.committed
        refusals = [*_check_policies(wanted, chaincode, committed, index)]
        if last is not None and committed is not None:
            refusals += _check_sequence(chaincode, committed, last, f"platform.chaincodes[{index}].sequence")
            refusals += _check_package(chaincode, committed, f"platform.chaincodes[{index}].version")
            refusals += _check_collections(chaincode, committed, f"platform.chaincodes[{index}].collections")
        effects += refusals or _describe_commit(chaincode, last)
    yield from dict.fromkeys(effects)
    yield from _find_removed_servers(past, recorded, wanted)
    yield from _find_staying_definitions(past, recorded, wanted)


def _find_staying_definitions(past: PermanentFacts, recorded: Definitions, wanted: Network) -> Iterator[Effect]:
    wanted_places = dict(list_places(wanted))
    wanted_names = {chaincode.name for chaincode in chaincodes(wanted)}
    for place, chaincode in list_places(past.applied):
        is_running = chaincode.name in wanted_names or not chaincode.server_image
        if place in recorded and place not in wanted_places and is_running:
            sentence = (
                f"{chaincode.name} stays committed on channel {chaincode.channel}: Fabric cannot remove a chaincode"
            )
            yield make_effect("definition-stays", chaincode.name, sentence, "warning")


def _check_sequence(chaincode: Chaincode, committed: Definition, last: Definition, path: str) -> Iterator[Effect]:
    """`last` is the definition that was tried last, which may be committed too."""
    name = chaincode.name
    sequence = committed.sequence
    if chaincode.source is not None or not sequence:
        return
    if chaincode.sequence < sequence:
        reason = f"{name} is committed with sequence {sequence}, and Fabric accepts no older one; to return to earlier code, use sequence {sequence + 1}"
    elif chaincode.sequence > max(sequence, last.sequence) + 1:
        reason = f"{name} is committed with sequence {sequence}, and Fabric accepts only the next one, {sequence + 1}"
    elif chaincode.sequence == sequence and committed.version and define(chaincode).content != committed.content:
        reason = (
            f"the version, policy, collections or initialization of {name} changed, which needs sequence {sequence + 1}"
        )
    elif chaincode.sequence == sequence and committed.init and committed.init != chaincode.init:
        reason = f"{name} is already initialized; to call its init function again, you need sequence {sequence + 1} and a new version"
    else:
        return
    yield _make_risk(chaincode, path, sequence, chaincode.sequence, reason)


def _check_package(chaincode: Chaincode, committed: Definition, path: str) -> Iterator[Effect]:
    """The installation Job skips a version that the peer has."""
    if chaincode.version == committed.version and committed.package not in {"", define(chaincode).package}:
        reason = f"the code or the address of {chaincode.name} changed, which needs a new version and the next sequence"
        yield _make_risk(chaincode, path, committed.version, chaincode.version, reason)


def _check_collections(chaincode: Chaincode, committed: Definition, path: str) -> Iterator[Effect]:
    collections = {collection.name: collection for collection in chaincode.collections}
    for old in committed.collections:
        if old.name not in collections:
            yield _make_risk(chaincode, path, old.name, "none", KEEP_COLLECTION)
        elif old.blocks_to_live != collections[old.name].blocks_to_live:
            reason = f"Fabric cannot change blocks_to_live of collection {old.name}"
            yield _make_risk(chaincode, path, old.blocks_to_live, collections[old.name].blocks_to_live, reason)


def _check_policies(
    wanted: Network, chaincode: Chaincode, committed: Definition | None, index: int
) -> Iterator[Effect]:
    """A committed definition may keep a policy that nobody can satisfy."""
    chaincode = chaincode.model_copy(update={"channels": (chaincode.channel,)})
    known: set[str] = set()
    if committed is not None:
        fields = {name: getattr(committed, name) for name in ("endorsement", "collections", "organizations")}
        known = {problem.message for problem in find_policy_problems(wanted, chaincode.model_copy(update=fields), ())}
    for problem in find_policy_problems(wanted, chaincode, ("platform", "chaincodes", index)):
        if problem.severity == "error" and problem.message not in known:
            before = "none" if committed is None else "usable"
            yield _make_risk(chaincode, format_path(problem.path), before, "unusable", problem.message)


def _make_risk(chaincode: Chaincode, path: str, before: object, after: object, reason: str) -> Effect:
    name = chaincode.name
    return Effect(path, str(before), str(after), "risk", f"{CONTRACT}{name}", reason, "definition-refused", name)


def _describe_commit(chaincode: Chaincode, last: Definition | None) -> Iterator[Effect]:
    name = chaincode.name
    channel = chaincode.channel
    wanted = define(chaincode)
    committed = last and last.committed
    if last is not None and last.state == "unknown" and last.sequence and last.content != wanted.content:
        sentence = (
            f"an earlier run may have committed sequence {last.sequence} of {name} on channel {channel}; "
            f"if it has, Fabric accepts only sequence {last.sequence + 1}"
        )
        yield make_effect("definition-unknown", name, sentence, "warning")
    if committed is not None and (committed.content == wanted.content or committed.sequence == wanted.sequence > 0):
        return
    number = f"sequence {wanted.sequence}" if wanted.sequence else f"version {wanted.version}"
    call = f", and {chaincode.init[0]} is called" if chaincode.init and committed is None else ""
    yield make_effect("definition-committed", name, f"{number} of {name} is committed on channel {channel}{call}")
    if committed is not None:
        yield from _describe_upgrade(chaincode, committed)


def _describe_upgrade(chaincode: Chaincode, committed: Definition) -> Iterator[Effect]:
    name = chaincode.name
    channel = chaincode.channel
    if chaincode.init:
        sentence = (
            f"{chaincode.init[0]} is called again, on the data that {name} has on channel {channel}; "
            "to prevent this, remove `init` from the preset"
        )
        yield make_effect("first-call-repeated", name, sentence, "warning")
    if chaincode.external and chaincode.external.address:
        sentence = f"calls of {name} fail unless the server at {chaincode.external.address} serves the new package"
        yield make_effect("server-unchecked", name, sentence, "warning")
    if committed.version:
        yield from _describe_collections(chaincode, committed)


def _describe_collections(chaincode: Chaincode, committed: Definition) -> Iterator[Effect]:
    holders = {collection.name: collection.organizations for collection in committed.collections}
    for collection in chaincode.collections:
        subject = f"collection {collection.name} of {chaincode.name}"
        old_holders = holders.get(collection.name)
        if old_holders is None:
            sentence = f"{subject} is created for {', '.join(collection.organizations)}, and cannot be removed again"
            yield make_effect("collection-created", collection.name, sentence)
            continue
        for name in collection.organizations:
            if name not in old_holders:
                sentence = f"{name} gains {subject}, with the earlier private data that members of the channel store"
                yield make_effect("collection-gained", name, sentence, "warning")
        for name in old_holders:
            if name not in collection.organizations:
                sentence = f"{name} loses {subject}: it gets no new private data, and keeps what its peers store"
                yield make_effect("collection-lost", name, sentence, "warning")


def _find_removed_servers(past: PermanentFacts, recorded: Definitions, wanted: Network) -> Iterator[Effect]:
    """A committed chaincode stays on its channel, also without its servers."""
    former = chaincodes(past.applied)
    served = {chaincode.name for chaincode in (*chaincodes(past.deployed), *former) if chaincode.server_image}
    served &= {place.partition("/")[0] for place in recorded}
    wanted_chaincodes = {chaincode.name: chaincode for chaincode in chaincodes(wanted)}
    staying = {organization.name for organization in wanted.organizations}
    for name in sorted(served):
        if name not in wanted_chaincodes:
            sentence = f"calls of {name} will fail: it stays committed, but its servers are removed"
            yield make_effect("calls-fail", name, sentence, "warning")
            continue
        before = {member for chaincode in former if chaincode.name == name for member in chaincode.organizations}
        without = sorted(before & staying - set(wanted_chaincodes[name].organizations))
        if without:
            sentence = f"calls of {name} will fail at the peers of {', '.join(without)}, whose server is removed"
            yield make_effect("calls-fail", name, sentence, "warning")
