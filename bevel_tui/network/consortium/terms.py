"""Split a preset into the common terms, on which all operators must agree, and each operator's own settings.

A field is a term unless it is listed here or in `PlatformSettings.own_fields`, so a new field is compared until somebody
decides otherwise. Paths are dotted, and pass through lists.
"""

from __future__ import annotations

import hashlib
import json
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from bevel_tui.network.model import Network, Organization
from bevel_tui.platforms.common.organizations import domain_of, founder, namespace_of

#: the value of each term as text, by a path such as ``organizations.bank.fabric.peers``
Terms = Mapping[str, str]

_SECTIONS = "dns exposure charts registry vault placement pods probe monitoring ignore_drift consortium"
_CLUSTER_FIELDS = (
    "context kubeconfig provider storage existing_gateway gateway_annotations gateway_service gateway_address "
    "gateway_node_ports public_ip dns pods"
)
#: Keys are no terms, because they can be rotated. A wrong one shows as a rejected signature.
_ORGANIZATION_FIELDS = "managed subject signing_key"
_OWN_FIELDS = (
    *_SECTIONS.split(),
    *(f"clusters.{name}" for name in _CLUSTER_FIELDS.split()),
    *(f"organizations.{name}" for name in _ORGANIZATION_FIELDS.split()),
)
#: A newcomer starts from the others' values, but each operator changes them when it is ready, or the genesis sets them.
_UNCOMPARED_FIELDS = (
    "defaults",
    "access",
    "gateway.edition",
    "gateway.p2p_ports",
    "organizations.exposure",
    "platform.version",
    "platform.images",
    "platform.chain_id",
    "platform.service_names",
)
_LONGEST_VALUE = 200


def read_terms(network: Network) -> dict[str, str]:
    """Return the common terms of a resolved network. The order of list entries is not among them."""
    tree = network.model_dump(mode="json", by_alias=True, exclude_defaults=True)
    tree["founder"] = founder(network).name
    for entry, organization in zip(tree["organizations"], network.organizations, strict=True):
        entry |= {"namespace": namespace_of(network, organization), "domain": domain_of(network, organization)}
    omitted = (*list_own_fields(network), *_UNCOMPARED_FIELDS, "clusters", "apiVersion", "kind")
    return dict(sorted(_flatten(replace_fields(tree, {}, omitted), "")))


def list_own_fields(network: Network) -> tuple[str, ...]:
    """Return the paths of the settings that never leave their operator."""
    return (*_OWN_FIELDS, *network.platform.own_fields)


def keep_neighbours_settings(preset: Network, recorded: Network) -> Network:
    """Return the preset with the recorded own settings of other operators' organizations in this operator's clusters.

    They share one record. If it lost a neighbour's users, for example, the removal of one would not revoke it.
    """
    own_clusters = {one.cluster for one in preset.organizations if one.managed}
    donors = {one.name: one for one in recorded.organizations if one.cluster in own_clusters}
    prefix = "organizations."
    paths = [path.removeprefix(prefix) for path in preset.platform.own_fields if path.startswith(prefix)]

    def restore(organization: Organization) -> Organization:
        if organization.managed or organization.name not in donors:
            return organization
        tree, donor = (
            one.model_dump(mode="json", by_alias=True, exclude_unset=True)
            for one in (organization, donors[organization.name])
        )
        return Organization.model_validate(replace_fields(tree, donor, ("subject", *paths)))

    return preset.model_copy(update={"organizations": tuple(map(restore, preset.organizations))})


def replace_fields(tree: Any, donor: Any, paths: Iterable[str]) -> Any:
    """Return a preset's data with the donor's values at `paths`, and without those that the donor lacks."""
    for path in paths:
        tree = _replace_field(tree, donor, path.split("."))
    return tree


def _replace_field(tree: Any, donor: Any, path: list[str]) -> Any:
    if isinstance(tree, list):
        donors = {entry["name"]: entry for entry in donor or ()}
        return [_replace_field(entry, donors.get(entry["name"]), path) for entry in tree]
    key, *rest = path
    donated = (donor or {}).get(key)
    if rest:
        return {**tree, key: _replace_field(tree[key], donated, rest)} if tree.get(key) is not None else tree
    others = {name: value for name, value in tree.items() if name != key}
    return others if donated is None else {**others, key: donated}


def _flatten(value: Any, path: str) -> Iterator[tuple[str, str]]:
    if isinstance(value, dict):
        for key, item in value.items():
            yield from _flatten(item, f"{path}.{key}" if path else key)
    elif isinstance(value, list) and all(isinstance(entry, dict) and "name" in entry for entry in value):
        for entry in value:
            yield from _flatten(entry, f"{path}.{entry['name']}")
    elif value is not None:
        yield path, _format_value(path, value)


def _format_value(path: str, value: Any) -> str:
    if isinstance(value, list):
        entries = [entry if isinstance(entry, str) else json.dumps(entry, sort_keys=True) for entry in value]
        are_arguments = path.endswith(".init")
        text = json.dumps(entries) if are_arguments else ", ".join(sorted(entries))
    else:
        text = value if isinstance(value, str) else json.dumps(value)
    return text if len(text) <= _LONGEST_VALUE else f"{text[:40]}... ({_hash_text(text)})"


def digest_terms(terms: Terms) -> str:
    """Return a short digest that identifies the terms."""
    return _hash_text(json.dumps(terms, sort_keys=True))


def _hash_text(text: str) -> str:
    return hashlib.sha256(text.encode(errors="replace")).hexdigest()[:24]


def list_differences(ours: Terms, theirs: Terms) -> list[tuple[str, str, str]]:
    """Return the path, our value and theirs for each term that differs. A list entry that only one has counts once."""
    paths = sorted(path for path in ours.keys() | theirs.keys() if ours.get(path) != theirs.get(path))
    entries = [path.removesuffix("name") for path in paths if path.endswith(".name")]
    differences = []
    for path in paths:
        entry = next((entry for entry in entries if path.startswith(entry)), None)
        if entry is None:
            differences.append((path, ours.get(path, "the default"), theirs.get(path, "the default")))
        elif path == f"{entry}name":
            differences.append((entry[:-1], *(("listed", "missing") if path in ours else ("missing", "listed"))))
    return differences
