"""Validation rules for release names and hostnames, which must be unique and within Helm, Kubernetes and DNS length
limits.

Namespaces need no length rule, because a 30-character name plus the longest suffix is still under 63 characters.
"""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.model import Network, Organization
from bevel_tui.platforms import names_and_ports
from bevel_tui.platforms.common import shared_names
from bevel_tui.platforms.common.naming import NamedRelease
from bevel_tui.platforms.common.shared_names import HELM_RELEASE, LABEL
from bevel_tui.platforms.common.volumes import uses_cluster_class
from bevel_tui.platforms.registry import platform
from bevel_tui.records.preset_problem import PresetProblem, error, warning
from bevel_tui.text.yaml_paths import YamlPath

HOST = 253


def _locate_name(position: int, release: NamedRelease) -> YamlPath:
    """Return the path of the preset field that determines a release's name."""
    return release.declared_at or ("organizations", position, "name")


def check_unique_releases(network: Network) -> Iterator[PresetProblem]:
    """Check that each release name is unique within its namespace."""
    for i, organization in enumerate(network.organizations):
        releases_by_name: dict[str, NamedRelease] = {}
        for release in names_and_ports.releases(network, organization):
            earlier_release = releases_by_name.setdefault(release.name, release)
            # duplicate join or chaincode releases come from duplicate channels or chaincodes, which other rules report
            if earlier_release is not release and earlier_release.role not in ("join", "chaincode"):
                roles = (earlier_release.role, release.role)
                remedy = "rename the channel" if "channel" in roles else "correct release_names"
                yield error(
                    "release-duplicate",
                    _locate_name(i, release),
                    f"two releases of {organization.name} would be named {release.name} "
                    f"(the {' and the '.join(roles)}); {remedy}",
                )


def _list_class_creators(network: Network) -> list[tuple[int, Organization]]:
    """Return (index, organization) for each organization whose charts create StorageClasses."""
    resolved = resolve_defaults(network)
    others = {cluster.name for cluster in network.clusters if uses_cluster_class(resolved, cluster)}
    return [
        (i, organization) for i, organization in enumerate(network.organizations) if organization.cluster not in others
    ]


def check_storage_classes(network: Network) -> Iterator[PresetProblem]:
    """Check that no two releases in a cluster create the same StorageClass.

    ``storage-<release>`` is cluster-scoped and owned by its release, and Helm rejects a second owner. Fabric peers are
    exempt, because a second peer0 in a cluster is installed with storage.enabled=false.
    """
    keys = {c.name: shared_names.cluster_key(network, c) for c in network.clusters}
    owners: dict[tuple[object, str], str] = {}
    for i, organization in _list_class_creators(network):
        for release in names_and_ports.releases(network, organization):
            if not release.owns_storage_class:
                continue
            place = (keys.get(organization.cluster, organization.cluster), release.name)
            first_owner = owners.setdefault(place, organization.name)
            if first_owner != organization.name:
                yield error(
                    "storage-class-collision",
                    ("organizations", i, "cluster"),
                    f"{first_owner} and {organization.name} both have a release named {release.name} in cluster "
                    f"{organization.cluster}, and each creates StorageClass "
                    f"{shared_names.storage_class(release.name)}; put the organizations in different clusters",
                )


def check_storage_word(network: Network) -> Iterator[PresetProblem]:
    """Refuse release names that contain `storage`, because their volumes would request the wrong StorageClass."""
    alias = platform(network.platform.type).storage_alias
    for i, organization in _list_class_creators(network):
        for release in names_and_ports.releases(network, organization):
            volumes = release.owns_storage_class or release.role == "peer"
            if volumes and shared_names.full_name(alias, release.name) != f"{alias}-{release.name}":
                yield error(
                    "storage-word",
                    ("organizations", i, "name"),
                    f"release {release.name} contains the word `{alias}`, so the chart names its StorageClass "
                    f"{shared_names.full_name(alias, release.name)} but its volumes request "
                    f"{alias}-{release.name}; choose an organization name without that word",
                )
                break


def check_unique_hosts(network: Network) -> Iterator[PresetProblem]:
    """Check that each host and port maps to only one backend.

    Nodes of different organizations can collide, because only Fabric includes the namespace in its hostnames.
    """
    owners: dict[tuple[str, int], str] = {}
    ports = names_and_ports.p2p_ports(network)
    for i, organization in enumerate(network.organizations):
        for release in names_and_ports.releases(network, organization):
            for host in names_and_ports.hosts(network, organization, release, ports):
                owner = f"{organization.name}/{release.name}"
                first_owner = owners.setdefault((host.host, host.port), owner)
                if first_owner != owner:
                    yield error(
                        "host-collision",
                        _locate_name(i, release),
                        f"{first_owner} and {owner} would both have the address {host.host}:{host.port}",
                    )


def check_preserved_names(network: Network) -> Iterator[PresetProblem]:
    """Check that the keys of `release_names` and `release_ports` match the organization's releases.

    If a key does not match, a deployment would install a new release instead of keeping the existing one.
    """
    for i, organization in enumerate(network.organizations):
        if not organization.release_names and not organization.release_ports:
            continue
        plain = organization.model_copy(update={"release_names": {}})
        planned = {release.name for release in names_and_ports.releases(network, plain)}
        for name in organization.release_names:
            if name not in planned:
                yield error(
                    "release-name-unused",
                    ("organizations", i, "release_names", name),
                    f"{organization.name} has no release named {name}; if you changed the organization's "
                    "name or nodes, update this key too",
                )
        release_names = {release.name for release in names_and_ports.releases(network, organization)}
        for name in organization.release_ports:
            if name not in release_names:
                yield warning(
                    "release-port-unused",
                    ("organizations", i, "release_ports", name),
                    f"{organization.name} has no release named {name}, so this port has no effect",
                )


def check_release_lengths(network: Network) -> Iterator[PresetProblem]:
    """Report names that are too long, showing only the worst case for each organization."""
    list_objects = platform(network.platform.type).names().object_names
    for i, organization in enumerate(network.organizations):
        excesses = [
            (
                len(name) - limit,
                release,
                f"{kind} {name} of {organization.name} would have {len(name)} characters, but the limit is {limit}",
            )
            for release in names_and_ports.releases(network, organization)
            for kind, name, limit in (("Helm release", release.name, HELM_RELEASE), *list_objects(network, release))
            if len(name) > limit
        ]
        if excesses:
            excess_length, release, fact = max(excesses, key=lambda excess: excess[0])
            advice = f"shorten the organization's name to {max(len(organization.name) - excess_length, 1)} characters"
            yield error("name-too-long", _locate_name(i, release), f"{fact}; {advice}")


def check_host_lengths(network: Network) -> Iterator[PresetProblem]:
    """Check the DNS limits of 63 characters per label and 253 in total, reporting at most one host per organization."""
    ports = names_and_ports.p2p_ports(network)
    for i, organization in enumerate(network.organizations):
        releases = names_and_ports.releases(network, organization)
        for host in (
            h.host for release in releases for h in names_and_ports.hosts(network, organization, release, ports)
        ):
            label = max(host.split("."), key=len)
            if len(host) > HOST:
                position = [cluster.name for cluster in network.clusters].index(organization.cluster)
                message = f"host {host} would have {len(host)} characters, but the limit is {HOST}; shorten the domain"
                yield error("host-too-long", ("clusters", position, "domain"), message)
                break
            if len(label) > LABEL:
                message = f"host {host} would contain the label {label} with {len(label)} characters, but the limit is {LABEL}"
                yield error("host-too-long", ("organizations", i, "name"), message)
                break


RULES = (
    check_unique_releases,
    check_storage_classes,
    check_storage_word,
    check_unique_hosts,
    check_preserved_names,
    check_release_lengths,
    check_host_lengths,
)
