"""Adapt an earlier Fabric preset to what the ledger has recorded since, so that it can be deployed as a rollback.

A chaincode goes back through an ordinary upgrade to its earlier version. A preset from the history has that version, so
its image is used without the source. This module does no I/O.
"""

from __future__ import annotations

from collections.abc import Container, Sequence

from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.fabric.configuration.capabilities import list_unsupported_channels
from bevel_tui.platforms.fabric.definitions.committed import Definition, Definitions, define, list_places
from bevel_tui.platforms.fabric.settings import INITIAL_BATCH, Batch, Chaincode, Channel, Fabric
from bevel_tui.records.network import Network
from bevel_tui.records.revisions import KeptSetting


def adapt_preset(
    facts: PermanentFacts,
    created_channels: Container[str],
    definitions: Definitions,
    earlier: Network,
    older: Sequence[Network],
) -> tuple[Network, list[KeptSetting]]:
    """Return the preset to deploy in place of `earlier`, and what it keeps. `older` are the presets before that one."""
    today = _read_settings(facts.applied)
    wanted = _read_settings(earlier)
    kept: list[KeptSetting] = []
    update: dict[str, object] = {}

    channels = [_state_batch(one, today, older, is_adopted=_is_adopted(earlier)) for one in wanted.channels]
    for channel in today.channels:
        if channel.name in created_channels and all(one.name != channel.name for one in channels):
            channels.append(channel)
            kept.append(KeptSetting(f"platform.channels.{channel.name}", "a channel cannot be deleted"))
    if tuple(channels) != wanted.channels:
        update["channels"] = tuple(channels)

    if list_unsupported_channels(facts, earlier):
        update["version"] = today.version
        kept.append(
            KeptSetting("platform.version", f"Fabric {wanted.version} cannot process the channels' capabilities")
        )

    chaincodes = {chaincode.name: chaincode for chaincode in wanted.chaincodes}
    for place, completed in list_places(earlier):
        committed = definitions[place].committed if place in definitions else None
        if committed is not None:
            chaincode = _keep_collections(chaincodes[completed.name], committed, kept)
            chaincodes[completed.name] = _follow_definition(chaincode, completed, committed, kept)
    update["chaincodes"] = tuple(chaincodes.values())
    return earlier.model_copy(update={"platform": earlier.platform.model_copy(update=update)}), kept


def _read_settings(network: Network) -> Fabric:
    assert isinstance(network.platform, Fabric)  # noqa: S101 - the caller has compared the platforms
    return network.platform.with_implicit_entries()


def _is_adopted(network: Network) -> bool:
    return any(organization.state == "existing" for organization in network.organizations)


def _state_batch(channel: Channel, today: Fabric, older: Sequence[Network], *, is_adopted: bool) -> Channel:
    """State the batch settings that were only set later, because a channel keeps those that a preset omits."""
    values = {} if is_adopted else dict(INITIAL_BATCH)
    for network in older:
        values |= _read_batch(_read_settings(network), channel.name)
    stated = channel.batch.model_dump(exclude_none=True) if channel.batch else {}
    later = {name: values[name] for name in _read_batch(today, channel.name) if name in values and name not in stated}
    return channel.model_copy(update={"batch": Batch.model_validate(stated | later)}) if later else channel


def _read_batch(settings: Fabric, channel: str) -> dict[str, object]:
    batch = next((one.batch for one in settings.channels if one.name == channel), None)
    return batch.model_dump(exclude_none=True) if batch else {}


def _keep_collections(chaincode: Chaincode, committed: Definition, kept: list[KeptSetting]) -> Chaincode:
    collections = {collection.name: collection for collection in chaincode.collections}
    for collection in committed.collections:
        if collection.name not in collections:
            collections[collection.name] = collection
            name = f"platform.chaincodes.{chaincode.name}.collections.{collection.name}"
            kept.append(KeptSetting(name, "a collection cannot be removed"))
    return chaincode.model_copy(update={"collections": tuple(collections.values())})


def _follow_definition(
    chaincode: Chaincode, completed: Chaincode, committed: Definition, kept: list[KeptSetting]
) -> Chaincode:
    """Return the chaincode as the successor of the committed definition. `completed` has its implicit fields."""
    update: dict[str, object] = {}
    if chaincode.init and (chaincode.version != committed.version or not committed.needs_init):
        update["init"] = None
        reason = "calling it again could overwrite the chaincode's data"
        kept.append(KeptSetting(f"platform.chaincodes.{chaincode.name}.init", reason, is_omitted=True))
    if committed.sequence > 1 and chaincode.source is None:
        definition = define(completed.model_copy(update={**update, "collections": chaincode.collections}))
        sequence = committed.sequence + (definition.content != committed.content)
        update["sequence"] = max(chaincode.sequence, sequence)
    return chaincode.model_copy(update=update)
