"""Describe a running Substrate network from its releases. Pure."""

from __future__ import annotations

import hashlib
from collections.abc import Sequence

from bevel_tui.platforms.common.adoption_records import (
    AdoptedMember,
    AdoptedNamespace,
    Description,
    InstalledRelease,
    as_planned,
    given_names,
    natural_key,
)

DECIDED = {"substrate-node": ("image.tag",)}
COMMON = ("proxy.provider", "proxy.external_url")

endpoints = as_planned


def shared(place: AdoptedNamespace) -> frozenset[str]:
    """The digest of the chain's specification, which the namespace of every organization contains."""
    text = place.data("substrate-genesis", "genesis")
    return frozenset({hashlib.sha256(text.encode()).hexdigest()}) if text else frozenset()


def describe(places: Sequence[AdoptedNamespace]) -> Description:
    """See `Adoption.describe`."""
    founder = next((place for place in places if place.of("substrate-genesis")), None)
    if founder is None:
        place_names = ", ".join(map(str, places))
        raise ValueError(
            f"there is no substrate-genesis release in {place_names}; add the context of the organization that has it"
        )
    nodes = [node for place in places for node in place.of("substrate-node")]
    if old := [node.name for node in nodes if _find_key_release(node) == node.name]:
        raise ValueError(
            f"{', '.join(old)} created their own keys, as in Bevel before v1.3.0, but a preset uses a separate release for the keys of "
            "each node"
        )
    tags = sorted({tag for node in nodes if (tag := node.text("image.tag"))}, key=natural_key)
    chain = founder.of("substrate-genesis")[0].text("chain")
    several = f"nodes are running {', '.join(tags)}; the preset uses the latest of these"
    return Description(
        platform={**({"version": tags[-1]} if tags else {}), **({"chain": chain} if chain else {})},
        members=[_describe_member(place) for place in sorted(places, key=lambda place: place is not founder)],
        unknown=[("platform.version", several)] if len(tags) > 1 else [],
    )


def _describe_member(place: AdoptedNamespace) -> AdoptedMember:
    name = place.organization
    nodes = place.of("substrate-node")
    validators = [node for node in nodes if node.text("node.role", "validator") == "validator"]
    members = [node for node in nodes if node not in validators]
    ipfs = place.of("dscp-ipfs-node")
    names = given_names([f"{name}-genesis"], [release.name for release in place.of("substrate-genesis")][:1])
    for role, role_nodes in (("validator", validators), ("member", members)):
        keys = [f"{name}-{role}-{index + 1}" for index in range(len(role_nodes))]
        # in pairs, because a node and its keys belong together
        for planned, node in zip(keys, role_nodes, strict=True):
            actual_names = {planned: _find_key_release(node), f"{planned}-node": node.name}
            names |= {
                planned_name: actual_name
                for planned_name, actual_name in actual_names.items()
                if planned_name != actual_name
            }
    names |= given_names([f"dscp-ipfs-node-{name}-{i + 1}" for i in range(len(ipfs))], [node.name for node in ipfs])
    return AdoptedMember(
        place=place,
        name=name,
        nodes={"validators": len(validators), "members": len(members), "ipfs": len(ipfs)},
        names=names,
        ports={
            node.name: int(port)
            for node in (*nodes, *ipfs)
            if node.text("proxy.provider") == "ambassador"
            and (port := node.value("proxy.p2p") or node.value("proxy.port"))
        },
    )


def _find_key_release(node: InstalledRelease) -> str:
    """The release that created a node's keys, from the name of their Secret."""
    return node.text("node_keys_k8s", f"{node.name.removesuffix('-node')}-keys").removesuffix("-keys")
