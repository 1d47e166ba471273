"""Derive a preset from the releases of a running Indy network (no I/O)."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from typing import get_args

from bevel_tui.platforms.common.interop.adoption_records import (
    AdoptedMember,
    AdoptedNamespace,
    Description,
    InstalledRelease,
    find_founder,
    list_installed,
    name_numbered,
    name_single,
    put_first,
)
from bevel_tui.platforms.indy.expected_objects import GENESIS
from bevel_tui.platforms.indy.settings import Indy

_IPV4 = re.compile(r"(\d{1,3}\.){3}\d{1,3}")


def shared(place: AdoptedNamespace) -> frozenset[str]:
    """Return the pool genesis, which identifies the network because every organization's namespace has a copy."""
    text = "".join(place.data("ptg", GENESIS["ptg"]).split())
    return frozenset({text}) if text else frozenset()


def describe(places: Sequence[AdoptedNamespace]) -> Description:
    """Derive the preset's settings and organizations from the installed releases. See `Adoption.describe`."""
    founder = find_founder(places, "indy-genesis")
    if founder is None:
        place_names = ", ".join(map(str, places))
        raise ValueError(
            f"the genesis in {place_names} is a copy; also specify the context of the organization that created the original"
        )
    places = put_first(founder, places)
    unknown = [
        (f"organizations[{index}].{key}", sentence)
        for index, place in enumerate(places)
        for key, sentence in _list_unsupported_settings(place)
    ]
    tags = (node.text("image.indyNode.tag") for node in list_installed(places, "indy-node"))
    running = next(filter(None, tags), "")
    preset_versions = get_args(Indy.model_fields["version"].annotation)
    if running and running not in preset_versions:
        sentence = f"nodes are running {running}, which presets do not support; they will stay on this version"
        unknown.append(("platform.version", sentence))
    return Description(
        platform={"version": running} if running in preset_versions else {},
        members=[_describe_member(place) for place in places],
        unknown=unknown,
        clusters=_find_addresses(places),
    )


def _find_addresses(places: Sequence[AdoptedNamespace]) -> dict[str, dict[str, str]]:
    """Return each cluster's public IP address, as recorded in the genesis."""
    addresses_by_cluster: dict[str, dict[str, str]] = {}
    for place in places:
        for node in place.of("indy-node"):
            address = node.text("settings.node.publicIp")
            if _IPV4.fullmatch(address):
                addresses_by_cluster.setdefault(place.cluster, {"public_ip": address})
    return addresses_by_cluster


def _read_identities(place: AdoptedNamespace) -> Mapping[str, object]:
    keys = place.of("indy-key-mgmt")
    return dict(keys[0].value("settings.identities", {})) if keys else {}


def _read_port(node: InstalledRelease) -> int:
    return int(node.value("settings.node.externalPort", 0))


def _describe_member(place: AdoptedNamespace) -> AdoptedMember:
    """Describe an organization based on the identities that it holds keys for."""
    name = place.organization
    identities = _read_identities(place)
    stewards = place.of("indy-node")
    return AdoptedMember(
        place=place,
        name=name,
        nodes={**{role: bool(identities.get(role)) for role in ("trustee", "endorser")}, "stewards": len(stewards)},
        names={
            **name_single(f"{name}-keys", place.of("indy-key-mgmt")),
            **name_single("genesis", place.of("indy-genesis")),
            **name_numbered(f"{name}-steward", stewards),
        },
        ports={node.name: _read_port(node) for node in stewards if _read_port(node)},
    )


def _list_unsupported_settings(place: AdoptedNamespace) -> Iterator[tuple[str, str]]:
    """Yield (field, explanation) for an organization's settings that a preset cannot express."""
    identities = _read_identities(place)
    nodes = place.of("indy-node")
    for role in ("trustee", "endorser"):
        required = f"{place.organization}-{role}"
        if identities.get(role) not in (None, "", required):
            yield f"indy.{role}", f"its name is {identities[role]}, but registration requires the name {required}"
    nonadjacent = [node.name for node in nodes if node.value("settings.client.externalPort") != _read_port(node) + 1]
    if nonadjacent:
        yield "release_ports", f"the client port of {', '.join(nonadjacent)} does not directly follow the p2p port"
