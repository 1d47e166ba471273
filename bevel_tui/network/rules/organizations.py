"""Validation rules for organizations: unique names, existing clusters, separate namespaces, and nodes that fit the
platform.
"""

from __future__ import annotations

import unicodedata
from collections.abc import Iterator

from bevel_tui.network.model import Network
from bevel_tui.platforms.common import organizations, shared_names
from bevel_tui.platforms.registry import PLATFORMS, platform
from bevel_tui.records.network_record import HOME
from bevel_tui.records.preset_problem import PresetProblem, error, warning
from bevel_tui.text.spelling_suggestions import suggest_word

#: namespaces used by Kubernetes, the gateways and bevel-tui
RESERVED_NAMESPACES = {
    "default": "shared by all applications; an organization's keys and roles need their own namespace",
    "kube-system": "reserved for Kubernetes",
    "kube-public": "reserved for Kubernetes",
    "kube-node-lease": "reserved for Kubernetes",
    "ingress-controller": "where HAProxy is installed",
    "ambassador": "where Ambassador is installed",
    "emissary": "where Ambassador is installed",
    "emissary-system": "where Ambassador's CRD conversion runs",
    **dict.fromkeys(("bevel-tui", HOME), "where bevel-tui keeps its inventory"),
}


def check_unique_organizations(network: Network) -> Iterator[PresetProblem]:
    """Check that organization names and signing keys are unique. The names appear in MSP IDs, releases, hostnames and
    exchanged files.
    """
    earlier_names: set[str] = set()
    for i, organization in enumerate(network.organizations):
        if organization.name in earlier_names:
            yield error(
                "organization-duplicate",
                ("organizations", i, "name"),
                f"two organizations are named {organization.name}; rename one",
            )
        earlier_names.add(organization.name)
        twins = [one.name for one in network.organizations[:i] if one.signing_key == organization.signing_key]
        if organization.signing_key and twins:
            yield error(
                "organization-duplicate",
                ("organizations", i, "signing_key"),
                f"{twins[0]} has the same key; each operator prints its own with `bevel-tui handoff key`",
            )


def check_clusters(network: Network) -> Iterator[PresetProblem]:
    """Check that each organization's cluster is listed in `clusters`."""
    cluster_names = [c.name for c in network.clusters]
    for i, organization in enumerate(network.organizations):
        if organization.cluster not in cluster_names:
            yield error(
                "cluster-unknown",
                ("organizations", i, "cluster"),
                f"there is no cluster named {organization.cluster}{suggest_word(organization.cluster, cluster_names)}",
            )


def check_namespaces(network: Network) -> Iterator[PresetProblem]:
    """Check that each organization has its own namespace, and that the namespace is not reserved.

    Namespaces cannot be shared because the charts use fixed names (Service `ca`, release `genesis`, ConfigMap
    `besu-peers`).
    """
    keys = {c.name: shared_names.cluster_key(network, c) for c in network.clusters}
    owners: dict[tuple[object, str], str] = {}
    for i, organization in enumerate(network.organizations):
        namespace = organizations.namespace_of(network, organization)
        path = ("organizations", i, "namespace" if organization.namespace else "name")
        if namespace in RESERVED_NAMESPACES:
            yield error(
                "namespace-reserved",
                path,
                f"an organization cannot use namespace {namespace}: it is {RESERVED_NAMESPACES[namespace]}",
            )
        place = (keys.get(organization.cluster, organization.cluster), namespace)
        if place in owners and owners[place] != organization.name:
            yield error(
                "namespace-collision",
                path,
                f"{owners[place]} and {organization.name} would share namespace {namespace} in cluster "
                f"{organization.cluster}; each organization needs its own, because Bevel's charts use fixed names",
            )
        owners.setdefault(place, organization.name)


def check_roles(network: Network) -> Iterator[PresetProblem]:
    """Refuse node counts that belong to a different platform."""
    platform_record = platform(network.platform.type)
    fields = dict.fromkeys(record.roles_field for record in PLATFORMS.values())
    for i, organization in enumerate(network.organizations):
        for field in fields:
            if field != platform_record.roles_field and getattr(organization, field) is not None:
                yield error(
                    "role-platform",
                    ("organizations", i, field),
                    f"`{field}` does not belong here: the network's platform is {platform_record.name}",
                )


def check_subjects(network: Network) -> Iterator[PresetProblem]:
    """Check that subjects are printable, and warn if the platform's certificates do not use them."""
    for i, organization in enumerate(network.organizations):
        if organization.subject is None:
            continue
        path = ("organizations", i, "subject")
        if not organization.subject.isprintable():
            yield error("subject", path, "contains a line break or another control character")
        elif unicodedata.normalize("NFC", organization.subject) != organization.subject:
            yield warning(
                "subject",
                path,
                "contains an accent as a separate character, which results in a different certificate name; type the "
                "letter again",
            )
        elif not platform(network.platform.type).subjects:
            yield warning(
                "subject-unused",
                path,
                f"the subject of {organization.name} has no effect: {network.platform.type} certificates do not "
                f"contain it",
            )


def check_managed(network: Network) -> Iterator[PresetProblem]:
    """Warn if no organization is managed."""
    if not any(o.managed for o in network.organizations):
        yield warning(
            "nothing-managed",
            ("organizations",),
            "every organization has `managed: false`, so there is nothing for this run to do",
        )


RULES = (check_unique_organizations, check_clusters, check_namespaces, check_roles, check_subjects, check_managed)
