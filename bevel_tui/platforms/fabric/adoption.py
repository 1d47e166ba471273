"""Describe a running Fabric network from its releases. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from bevel_tui.platforms.common.adoption_records import (
    AdoptedMember,
    AdoptedNamespace,
    Description,
    InstalledRelease,
    as_planned,
    given_names,
)
from bevel_tui.platforms.fabric import images
from bevel_tui.platforms.fabric.chart_facts import ORDERER_TLS, channel_participation
from bevel_tui.platforms.fabric.names import DEFAULT_CHANNEL, join_name
from bevel_tui.platforms.fabric.settings import FabricUser

#: a network keeps the Fabric version that founded it, and its nodes keep all other values
DECIDED: Mapping[str, Sequence[str]] = {}
#: enrolment and addresses, which are equal for all nodes of an organization
COMMON = (
    "certs.orgData.caAddress",
    "certs.orgData.caAdminUser",
    "certs.orgData.caAdminPassword",
    "certs.orgData.orgName",
    "certs.orgData.componentSubject",
    "orderer.localMspId",
    "peer.localMspId",
    "peer.ordererAddress",
)

endpoints = as_planned

_NODES = ("fabric-orderernode", "fabric-peernode")
_CHAINCODE = re.compile(r"fabric-(external-)?chaincode")
#: the parts of a preset's subject (`records.fields.Subject`), by the keys of Fabric's CA
_SUBJECT = re.compile(r"(C|ST|L|O|OU)=[^,=]+(,(C|ST|L|O|OU)=[^,=]+)*")


def shared(place: AdoptedNamespace) -> frozenset[str]:
    """The CA certificate of the orderers, which the namespace of every organization contains."""
    texts = (data.get("cacert", "") for name, data in place.config_maps.items() if name.endswith(ORDERER_TLS))
    return frozenset("".join(text.split()) for text in texts if text.strip())


def describe(places: Sequence[AdoptedNamespace]) -> Description:
    """See `Adoption.describe`."""
    founder = next((place for place in places if place.of("fabric-genesis")), None)
    if founder is None:
        place_names = ", ".join(map(str, places))
        raise ValueError(
            f"there is no fabric-genesis release in {place_names}; add the context of the organization that has this release"
        )
    genesis = founder.of("fabric-genesis")[0]
    places = sorted(places, key=lambda place: place is not founder)
    version, unknown = _find_closest_version(genesis, [node for place in places for node in place.of(*_NODES)])
    creators = {
        release.name: _organization_name(place) for place in places for release in place.of("fabric-channel-create")
    }
    channels = _list_channels(genesis, places, creators if version.startswith("2.2") else {})
    members = tuple(_describe_member(place, _organization_name(place), place is founder, channels) for place in places)
    for index, place in enumerate(places):
        unknown += [(f"organizations[{index}].{key}", sentence) for key, sentence in _list_unsupported_settings(place)]
    unknown += _report_chaincodes(places)
    with_peers = [member.name for member in members if member.nodes.get("peers")]
    usual = [{"name": DEFAULT_CHANNEL, "participants": with_peers}]
    return Description(
        platform={"version": version, **({} if channels == usual else {"channels": channels})},
        members=members,
        unknown=unknown,
    )


def _find_closest_version(
    genesis: InstalledRelease, nodes: Sequence[InstalledRelease]
) -> tuple[str, list[tuple[str, str]]]:
    """The preset's version that is closest to the running one, and a note if they differ."""
    running = next((text for node in (*nodes, genesis) if (text := _read_version(node))), "2.5.4")
    if images.is_supported(running):
        return running, []
    closest = "2.5.4" if channel_participation(running) else "2.2.2"
    return closest, [("platform.version", f"existing nodes keep version {running}; new nodes use {closest}")]


def _read_version(release: InstalledRelease) -> str:
    """The tag of a node's image. In an export of bevel-tui, it can differ from the chart's version."""
    changes = release.value("global.containerChanges", {})
    image = (changes.get(images.BEVEL_ORDERER) or changes.get(images.BEVEL_PEER) or {}).get("image")
    return image.rpartition(":")[2] if image else release.text("global.version")


def _organization_name(place: AdoptedNamespace) -> str:
    """The organization's name, as in certificates and MSP ids."""
    return next(
        (name for node in place.of(*_NODES) if (name := node.text("certs.orgData.orgName"))), place.organization
    )


def _list_channels(
    genesis: InstalledRelease, places: Sequence[AdoptedNamespace], creators: Mapping[str, str]
) -> list[dict[str, Any]]:
    """The channels of the genesis, then other channels that peers have joined."""
    members_by_channel = {
        str(channel["name"]).lower(): [str(name) for name in channel.get("participants") or ()]
        for channel in genesis.value("channels", ())
    }
    for place in places:
        for join in place.of("fabric-channel-join"):
            members = members_by_channel.setdefault(_joined_channel(join), [])
            if _organization_name(place) not in members:
                members.append(_organization_name(place))
    return [
        {"name": name, "participants": members, **({"creator": creators[name]} if name in creators else {})}
        for name, members in members_by_channel.items()
    ]


def _joined_channel(join: InstalledRelease) -> str:
    return join.text("peer.channelName", DEFAULT_CHANNEL).lower()


def _describe_member(
    place: AdoptedNamespace, name: str, founds: bool, channels: Iterable[Mapping[str, Any]]
) -> AdoptedMember:
    orderers = [release.name for release in place.of("fabric-orderernode")]
    peers = place.of("fabric-peernode")
    prefix = "orderer" if founds else f"orderer-{name}-"
    planned = [f"peer{index}" for index in range(len(peers))]
    existing_names = {peer: given_names(planned, [p.name for p in peers]).get(peer, peer) for peer in planned}
    joins = {
        (join.text("peer.name", "peer0"), _joined_channel(join)): join.name for join in place.of("fabric-channel-join")
    }
    names: dict[str, str] = {
        **given_names([f"{name}-ca"], [release.name for release in place.of("fabric-ca-server")]),
        **given_names([f"{prefix}{index + 1}" for index in range(len(orderers))], orderers),
        **{peer: existing_name for peer, existing_name in existing_names.items() if peer != existing_name},
        **given_names([f"{name}console"], [release.name for release in place.of("fabric-operations-console")]),
        **given_names(["genesis"], [release.name for release in place.of("fabric-genesis")][:1]),
    }
    for channel in channels:
        for peer, existing_name in existing_names.items():
            join = joins.get((existing_name, channel["name"]))
            if join not in (None, join_name(peer, channel["name"])):
                names[join_name(peer, channel["name"])] = str(join)
    subjects = [node.text("certs.orgData.componentSubject") for node in place.of(*_NODES)]
    users = [user for user in _list_users(peers) if _is_valid_user(user)]
    return AdoptedMember(
        place=place,
        name=name,
        nodes={
            "orderers": len(orderers),
            "peers": len(peers),
            **({"cli": True} if peers and peers[-1].on("peer.cliEnabled") else {}),
            **({"console": True} if place.of("fabric-operations-console") else {}),
            **({"users": users} if users else {}),
        },
        names=names,
        more={"subject": subjects[0]} if subjects and _SUBJECT.fullmatch(subjects[0]) else {},
    )


def _list_users(peers: Sequence[InstalledRelease]) -> list[dict[str, Any]]:
    """The identities that the first peer's release enrols."""
    user_list = peers[0].value("certs.users.usersList", ()) if peers else ()
    return [
        {
            "name": str(user["identity"]),
            **(
                {"attributes": {str(a["key"]): str(a["value"]) for a in user["attributes"]}}
                if user.get("attributes")
                else {}
            ),
        }
        for user in user_list
        if user.get("identity")
    ]


def _is_valid_user(user: Mapping[str, Any]) -> bool:
    """Whether a preset can describe this identity."""
    try:
        FabricUser.model_validate(user)
    except ValueError:
        return False
    return True


def _list_unsupported_settings(place: AdoptedNamespace) -> list[tuple[str, str]]:
    """Names with which channel updates would not find the organization."""
    name = _organization_name(place)
    unsupported_users = [user["name"] for user in _list_users(place.of("fabric-peernode")) if not _is_valid_user(user)]
    users = (
        [("fabric.users", f"a preset cannot describe {', '.join(unsupported_users)}, so these users remain unchanged")]
        if unsupported_users
        else []
    )
    ids = {
        node.text(f"{'peer' if node.chart == 'fabric-peernode' else 'orderer'}.localMspId")
        for node in place.of(*_NODES)
    }
    unexpected_ids = sorted(ids - {"", f"{name}MSP"})
    if not unexpected_ids:
        return users
    sentence = f"its MSP is {', '.join(unexpected_ids)}, but bevel-tui can change this organization's channels only if its MSP is {name}MSP"
    return [*users, ("name", sentence)]


def _report_chaincodes(places: Sequence[AdoptedNamespace]) -> list[tuple[str, str]]:
    release_names = sorted(
        {release.name for place in places for release in place.releases if _CHAINCODE.match(release.chart)}
    )
    if not release_names:
        return []
    return [("platform.chaincodes", f"releases {', '.join(release_names)} stay unchanged; the preset has no chaincode")]
