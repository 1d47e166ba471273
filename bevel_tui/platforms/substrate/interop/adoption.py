"""Derive a preset from the releases of a running Substrate network (no I/O)."""

from __future__ import annotations

import hashlib
from collections.abc import Sequence

from bevel_tui.platforms.common.interop.adoption_records import (
    AdoptedMember,
    AdoptedNamespace,
    Description,
    InstalledRelease,
    choose_version,
    list_installed,
    name_numbered,
    name_single,
    put_first,
)


def shared(place: AdoptedNamespace) -> frozenset[str]:
    """Return the digest of the chain specification, which identifies the network because every namespace has a copy."""
    text = place.data("substrate-genesis", "genesis")
    return frozenset({hashlib.sha256(text.encode()).hexdigest()}) if text else frozenset()


def describe(places: Sequence[AdoptedNamespace]) -> Description:
    """Derive the preset's settings and organizations from the installed releases. See `Adoption.describe`."""
    founder = next((place for place in places if place.of("substrate-genesis")), None)
    if founder is None:
        place_names = ", ".join(map(str, places))
        raise ValueError(
            f"there is no substrate-genesis release in {place_names}; add the context of the organization that has it"
        )
    nodes = list_installed(places, "substrate-node")
    old = [node.name for node in nodes if _find_key_release(node) == node.name]
    if old:
        raise ValueError(
            f"{', '.join(old)} created their own keys, as in Bevel before v1.3.0, but a preset uses a separate release for the keys of "
            "each node"
        )
    settings, unknown = choose_version(nodes, "image.tag")
    chain = founder.of("substrate-genesis")[0].text("chain")
    if chain:
        settings["chain"] = chain
    members = [_describe_member(place) for place in put_first(founder, places)]
    return Description(platform=settings, members=members, unknown=unknown)


def _describe_member(place: AdoptedNamespace) -> AdoptedMember:
    name = place.organization
    nodes = place.of("substrate-node")
    validators = [node for node in nodes if node.text("node.role", "validator") == "validator"]
    members = [node for node in nodes if node not in validators]
    ipfs = place.of("dscp-ipfs-node")
    ports = {}
    for node in (*nodes, *ipfs):
        if node.text("proxy.provider") == "ambassador":
            port = node.value("proxy.p2p") or node.value("proxy.port")
            if port:
                ports[node.name] = int(port)
    return AdoptedMember(
        place=place,
        name=name,
        nodes={"validators": len(validators), "members": len(members), "ipfs": len(ipfs)},
        names={
            **name_single(f"{name}-genesis", place.of("substrate-genesis")),
            **_name_nodes(f"{name}-validator", validators),
            **_name_nodes(f"{name}-member", members),
            **name_numbered(f"dscp-ipfs-node-{name}", ipfs),
        },
        ports=ports,
    )


def _name_nodes(prefix: str, nodes: Sequence[InstalledRelease]) -> dict[str, str]:
    """Return the `release_names` entries for nodes and their key releases.

    A node and its key release get the same number, so that they remain a pair.
    """
    names: dict[str, str] = {}
    for number, node in enumerate(nodes, 1):
        names |= {f"{prefix}-{number}": _find_key_release(node), f"{prefix}-{number}-node": node.name}
    return {planned: actual for planned, actual in names.items() if planned != actual}


def _find_key_release(node: InstalledRelease) -> str:
    """Return the release that created a node's keys, based on the name of their Secret."""
    return node.text("node_keys_k8s", f"{node.name.removesuffix('-node')}-keys").removesuffix("-keys")
