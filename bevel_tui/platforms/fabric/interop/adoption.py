"""Derive a preset for a running Fabric network from its Helm releases. This module does no I/O."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import product

from bevel_tui.platforms.common.interop.adoption_records import (
    AdoptedMember,
    AdoptedNamespace,
    Description,
    InstalledRelease,
    given_names,
    name_single,
    put_first,
)
from bevel_tui.platforms.fabric import chart_names, images
from bevel_tui.platforms.fabric.charts.chart_facts import ORDERER_TLS, uses_channel_participation
from bevel_tui.platforms.fabric.names import join_name
from bevel_tui.platforms.fabric.settings import DEFAULT_CHANNEL, FabricUser
from bevel_tui.records.objects import JsonView

_NODES = (chart_names.ORDERER, chart_names.PEER)
_CHAINCODE = re.compile(r"fabric-(external-)?chaincode")
#: a subject that is valid in a preset (`records.fields.Subject`), written with the keys that Fabric's CA uses
_SUBJECT = re.compile(r"(C|ST|L|O|OU)=[^,=]+(,(C|ST|L|O|OU)=[^,=]+)*")


def shared(place: AdoptedNamespace) -> frozenset[str]:
    """Return the orderers' CA certificates, which identify the network because every organization has a copy."""
    texts = (data.get("cacert", "") for name, data in place.config_maps.items() if name.endswith(ORDERER_TLS))
    return frozenset("".join(text.split()) for text in texts if text.strip())


def describe(places: Sequence[AdoptedNamespace]) -> Description:
    """Describe the Fabric network that runs in the given namespaces. See `Adoption.describe`."""
    founder = next((place for place in places if place.of(chart_names.GENESIS)), None)
    if founder is None:
        place_names = ", ".join(map(str, places))
        raise ValueError(
            f"there is no fabric-genesis release in {place_names}; add the context of the organization that installed it"
        )
    genesis = founder.of(chart_names.GENESIS)[0]
    places = put_first(founder, places)
    version, unknown = _find_closest_version(genesis, places)
    participants = _list_participants(genesis, places)
    members = tuple(_describe_member(place, participants, is_founder=place is founder) for place in places)
    for index, place in enumerate(places):
        unknown += [(f"organizations[{index}].{key}", sentence) for key, sentence in _list_unsupported_settings(place)]
    unknown += _report_chaincodes(places)
    platform: dict[str, object] = {"version": version}
    channels = _describe_channels(participants, places, version)
    with_peers = [member.name for member in members if member.nodes["peers"]]
    if channels not in ([], [{"name": DEFAULT_CHANNEL, "participants": with_peers}]):
        platform["channels"] = channels
    return Description(platform=platform, members=members, unknown=unknown)


def _find_closest_version(
    genesis: InstalledRelease, places: Sequence[AdoptedNamespace]
) -> tuple[str, list[tuple[str, str]]]:
    """Return the supported Fabric version that is closest to the running one, and a note if the two differ."""
    nodes = [node for place in places for node in place.of(*_NODES)]
    versions = (_read_version(node) for node in (*nodes, genesis))
    running = next(filter(None, versions), "2.5.4")
    if images.is_supported(running):
        return running, []
    closest = "2.5.4" if uses_channel_participation(running) else "2.2.2"
    return closest, [("platform.version", f"existing nodes keep version {running}; new nodes use {closest}")]


def _read_version(release: InstalledRelease) -> str:
    """Return the Fabric version that a release runs.

    The image tag takes precedence, because in a bevel-tui export it can differ from ``global.version``.
    """
    changes = JsonView(release.value("global.containerChanges"))
    image = (changes.part(images.BEVEL_ORDERER) or changes.part(images.BEVEL_PEER)).text("image")
    return image.rpartition(":")[2] if image else release.text("global.version")


def _read_organization_name(place: AdoptedNamespace) -> str:
    """Return the organization's name as it appears in certificates and MSP IDs."""
    stated_names = (node.text("certs.orgData.orgName") for node in place.of(*_NODES))
    return next(filter(None, stated_names), place.organization)


def _list_participants(genesis: InstalledRelease, places: Sequence[AdoptedNamespace]) -> dict[str, list[str]]:
    """Return the participants of each channel.

    The channels of the genesis release come first, followed by any others that peers have joined.
    """
    declared = map(JsonView, genesis.value("channels", ()))
    participants = {channel.text("name").lower(): list(channel.texts("participants")) for channel in declared}
    for place in places:
        for join in place.of(chart_names.CHANNEL_JOIN):
            members = participants.setdefault(_read_joined_channel(join), [])
            if _read_organization_name(place) not in members:
                members.append(_read_organization_name(place))
    return participants


def _describe_channels(
    participants: Mapping[str, list[str]], places: Sequence[AdoptedNamespace], version: str
) -> list[dict[str, object]]:
    creators = {
        one.name: _read_organization_name(place) for place in places for one in place.of(chart_names.CHANNEL_CREATE)
    }
    channels: list[dict[str, object]] = []
    for name, members in participants.items():
        channels.append({"name": name, "participants": members})
        if name in creators and version.startswith("2.2"):
            channels[-1]["creator"] = creators[name]
    return channels


def _read_joined_channel(join: InstalledRelease) -> str:
    return join.text("peer.channelName", DEFAULT_CHANNEL).lower()


def _describe_member(place: AdoptedNamespace, channels: Iterable[str], *, is_founder: bool) -> AdoptedMember:
    peers = place.of(chart_names.PEER)
    nodes: dict[str, object] = {"orderers": len(place.of(chart_names.ORDERER)), "peers": len(peers)}
    if peers and peers[-1].on("peer.cliEnabled"):
        nodes["cli"] = True
    if place.of(chart_names.CONSOLE):
        nodes["console"] = True
    users = [user for user in _list_users(peers) if _is_valid_user(user)]
    if users:
        nodes["users"] = users
    subject = next((node.text("certs.orgData.componentSubject") for node in place.of(*_NODES)), "")
    names = _find_existing_names(place, channels, is_founder=is_founder)
    more = {"subject": subject} if _SUBJECT.fullmatch(subject) else {}
    return AdoptedMember(place=place, name=_read_organization_name(place), nodes=nodes, names=names, more=more)


def _find_existing_names(place: AdoptedNamespace, channels: Iterable[str], *, is_founder: bool) -> dict[str, str]:
    """Map bevel-tui's default release names to the existing names, wherever the two differ."""
    name = _read_organization_name(place)
    prefix = "orderer" if is_founder else f"orderer-{name}-"
    peers = [f"peer{index}" for index in range(len(place.of(chart_names.PEER)))]
    planned_names = {
        chart_names.CA: [f"{name}-ca"],
        chart_names.ORDERER: [f"{prefix}{index + 1}" for index in range(len(place.of(chart_names.ORDERER)))],
        chart_names.PEER: peers,
        chart_names.CONSOLE: [f"{name}console"],
    }
    names: dict[str, str] = {}
    for chart, planned in planned_names.items():
        names |= given_names(planned, [release.name for release in place.of(chart)])
    names |= name_single("genesis", place.of(chart_names.GENESIS))
    joins = {
        (join.text("peer.name", "peer0"), _read_joined_channel(join)): join
        for join in place.of(chart_names.CHANNEL_JOIN)
    }
    for channel, peer in product(channels, peers):
        join = joins.get((names.get(peer, peer), channel))
        if join:
            names |= name_single(join_name(peer, channel), [join])
    return names


def _list_users(peers: Sequence[InstalledRelease]) -> Iterator[dict[str, object]]:
    """Yield the users that the first peer's release enrols."""
    for user in map(JsonView, peers[0].value("certs.users.usersList", ()) if peers else ()):
        if user.flag("identity"):
            attributes = {str(entry["key"]): str(entry["value"]) for entry in user.parts("attributes")}
            yield {"name": user.text("identity"), **({"attributes": attributes} if attributes else {})}


def _is_valid_user(user: Mapping[str, object]) -> bool:
    """Return whether a user can be expressed in a preset."""
    try:
        FabricUser.model_validate(user)
    except ValueError:
        return False
    return True


def _list_unsupported_settings(place: AdoptedNamespace) -> Iterator[tuple[str, str]]:
    """Yield (field, explanation) for users that a preset cannot express and for non-standard MSP IDs."""
    name = _read_organization_name(place)
    users = [str(user["name"]) for user in _list_users(place.of(chart_names.PEER)) if not _is_valid_user(user)]
    if users:
        yield "fabric.users", f"these users cannot be expressed in a preset and are left unchanged: {', '.join(users)}"
    ids = {node.text("peer.localMspId") for node in place.of(chart_names.PEER)}
    ids |= {node.text("orderer.localMspId") for node in place.of(chart_names.ORDERER)}
    other_ids = ", ".join(sorted(ids - {"", f"{name}MSP"}))
    if other_ids:
        yield (
            "name",
            f"the organization's MSP ID is {other_ids}, but bevel-tui can only update its channels if the ID is {name}MSP",
        )


def _report_chaincodes(places: Sequence[AdoptedNamespace]) -> list[tuple[str, str]]:
    release_names = sorted(
        {release.name for place in places for release in place.releases if _CHAINCODE.match(release.chart)}
    )
    if not release_names:
        return []
    return [
        (
            "platform.chaincodes",
            f"releases {', '.join(release_names)} are left unchanged; the preset does not include chaincodes",
        )
    ]
