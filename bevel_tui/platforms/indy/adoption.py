"""Describe a running Indy network from its releases. Pure."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from typing import Any, get_args

from bevel_tui.platforms.common.adoption_records import (
    AdoptedMember,
    AdoptedNamespace,
    Description,
    as_planned,
    given_names,
)
from bevel_tui.platforms.indy.expected_objects import GENESIS
from bevel_tui.platforms.indy.settings import Indy

#: empty, because nodes may run versions that a preset does not support
DECIDED: Mapping[str, Sequence[str]] = {}
COMMON = ("image.indyNode",)

endpoints = as_planned

_IPV4 = re.compile(r"(\d{1,3}\.){3}\d{1,3}")


def shared(place: AdoptedNamespace) -> frozenset[str]:
    """The pool's genesis, which the namespace of every organization contains."""
    text = "".join(place.data("ptg", GENESIS["ptg"]).split())
    return frozenset({text}) if text else frozenset()


def describe(places: Sequence[AdoptedNamespace]) -> Description:
    """See `Adoption.describe`."""
    founder_places = [p for p in places if any(not r.on("settings.secondaryGenesis") for r in p.of("indy-genesis"))]
    if not founder_places:
        place_names = ", ".join(map(str, places))
        raise ValueError(
            f"the genesis in {place_names} is a copy; also specify the context of the organization that created the original"
        )
    places = sorted(places, key=lambda place: place is not founder_places[0])
    unknown: list[tuple[str, str]] = []
    members = []
    for index, place in enumerate(places):
        member, unknown_settings = _describe_member(place)
        members.append(member)
        unknown += [(f"organizations[{index}].{key}", sentence) for key, sentence in unknown_settings]
    nodes = [node for place in places for node in place.of("indy-node")]
    running = next((tag for node in nodes if (tag := node.text("image.indyNode.tag"))), "")
    preset_versions = get_args(Indy.model_fields["version"].annotation)
    if running and running not in preset_versions:
        unknown.append(
            (
                "platform.version",
                f"nodes are running {running}, which a preset does not support; they keep this version",
            )
        )
    return Description(
        platform={"version": running} if running in preset_versions else {},
        members=members,
        unknown=unknown,
        clusters=_find_addresses(places),
    )


def _find_addresses(places: Sequence[AdoptedNamespace]) -> dict[str, dict[str, Any]]:
    """The address of each cluster in the genesis."""
    addresses_by_cluster: dict[str, dict[str, Any]] = {}
    for place in places:
        for node in place.of("indy-node"):
            address = node.text("settings.node.publicIp")
            if _IPV4.fullmatch(address):
                addresses_by_cluster.setdefault(place.cluster, {"public_ip": address})
    return addresses_by_cluster


def _describe_member(place: AdoptedNamespace) -> tuple[AdoptedMember, list[tuple[str, str]]]:
    """Describe an organization by the identities whose keys it has."""
    name = place.organization
    keys = place.of("indy-key-mgmt")
    identities: Mapping[str, Any] = keys[0].value("settings.identities", {}) if keys else {}
    stewards = [node.name for node in place.of("indy-node")]
    ports = {node.name: int(node.value("settings.node.externalPort", 0)) for node in place.of("indy-node")}
    unknown = [
        (f"indy.{role}", f"its name is {identities[role]}, but registration requires the name {name}-{role}")
        for role in ("trustee", "endorser")
        if identities.get(role) not in (None, "", f"{name}-{role}")
    ]
    apart = [
        node.name
        for node in place.of("indy-node")
        if node.value("settings.client.externalPort") != ports[node.name] + 1
    ]
    if apart:
        unknown.append(
            ("release_ports", f"the client port of {', '.join(apart)} does not directly follow the p2p port")
        )
    return (
        AdoptedMember(
            place=place,
            name=name,
            nodes={
                "trustee": bool(identities.get("trustee")),
                "endorser": bool(identities.get("endorser")),
                "stewards": len(stewards),
            },
            names={
                **given_names([f"{name}-keys"], [release.name for release in keys][:1]),
                **given_names(["genesis"], [release.name for release in place.of("indy-genesis")][:1]),
                **given_names([f"{name}-steward-{i + 1}" for i in range(len(stewards))], stewards),
            },
            ports={node: port for node, port in ports.items() if port},
        ),
        unknown,
    )
