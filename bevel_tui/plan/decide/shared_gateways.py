"""Gateways that several networks in one cluster share. The module performs no I/O.

Every network leaves an inventory, from which the others can plan its steps: the ports that it uses at the gateway, and
the gateway's releases that it needs. A gateway is installed with the ports of all networks, and stays as long as one of
them needs it.
"""

from __future__ import annotations

import contextlib
from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, field, replace
from ipaddress import ip_network
from typing import Any

from bevel_tui.network.access_effects import is_within
from bevel_tui.plan.removal_order import cluster_of
from bevel_tui.platforms.common.shared_charts import EXISTING_STORAGE_CLASS
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.gateways.external_dns_annotations import ANNOTATIONS
from bevel_tui.records.steps import AddressStep, DnsStep, NamespaceStep, ObjectRef, ReleaseStep, Step

#: origins of a gateway's releases, which networks share
EDGE = frozenset({"gateways", "own"})
_RANGES_ANNOTATION = "service.beta.kubernetes.io/load-balancer-source-ranges"


@dataclass(frozen=True, slots=True)
class Neighbour:
    """Another network and its steps in a cluster. `steps` is empty if its inventory is unreadable."""

    network: str
    steps: tuple[Step, ...] = ()
    readable: bool = True
    is_stopped: bool = False
    #: ports in the founding record, which also has those of nodes that `steps` may lack
    recorded_ports: frozenset[int] = frozenset()


@dataclass(frozen=True, slots=True)
class OtherNetworks:
    """The other networks of each cluster.

    `owners` has the network in the label of each shared release, by (cluster, namespace, release).
    """

    neighbours: Mapping[str, tuple[Neighbour, ...]] = field(default_factory=dict)
    owners: Mapping[tuple[str, str, str], str] = field(default_factory=dict)
    #: the release that owns each StorageClass, as (namespace, name), by (cluster, class); None: no release owns it
    storage_classes: Mapping[tuple[str, str], tuple[str, str] | None] = field(default_factory=dict)
    #: networks that were removed with their data kept. They need no gateway, but their ledgers contain their ports
    stopped: Mapping[str, tuple[Neighbour, ...]] = field(default_factory=dict)

    def used_by(self, step: Step) -> str | None:
        """Return another network that needs the objects of this step, or None."""
        for neighbour in self.neighbours.get(cluster_of(step), ()):
            if not neighbour.readable and isinstance(step, ReleaseStep) and step.origin in EDGE:
                return neighbour.network
            for other_step in neighbour.steps:
                if _depends_on(other_step, step):
                    return neighbour.network
        return None

    def owner(self, step: Step, network: str) -> str:
        """Return the network in the label of this step's release: another network if that one still exists."""
        if not isinstance(step, ReleaseStep) or step.origin not in EDGE:
            return network
        label_network = self.owners.get((step.cluster, str(step.namespace), step.release))
        names = {neighbour.network for neighbour in self.neighbours.get(step.cluster, ())}
        return label_network if label_network in names else network

    def without(self, gone: Collection[tuple[str, str, str]]) -> OtherNetworks:
        """Return a copy without the StorageClasses of removed releases, given as (cluster, namespace, release)."""
        stay = {
            key: owner for key, owner in self.storage_classes.items() if owner is None or (key[0], *owner) not in gone
        }
        return replace(self, storage_classes=stay)

    def taken(self) -> dict[str, set[int]]:
        """Return the ports that other networks use or keep at the gateways, by cluster."""
        ports: dict[str, set[int]] = {}
        for cluster, neighbours in (*self.neighbours.items(), *self.stopped.items()):
            for neighbour in neighbours:
                planned = {port for step in neighbour.steps if isinstance(step, AddressStep) for port in step.ports}
                ports.setdefault(cluster, set()).update((planned | neighbour.recorded_ports) - {80, 443})
        return ports


def _depends_on(other_step: Step, step: Step) -> bool:
    if isinstance(step, NamespaceStep):
        return other_step.namespace == step.namespace
    if isinstance(step, DnsStep):
        return isinstance(other_step, DnsStep) and other_step.domain == step.domain
    if not isinstance(step, ReleaseStep) or step.origin not in EDGE:
        return False
    if isinstance(other_step, ReleaseStep):
        return (other_step.namespace, other_step.release) == (step.namespace, step.release)
    # with an existing gateway, a network needs its Service and everything in the Service's namespace
    return isinstance(other_step, AddressStep) and other_step.service.namespace == step.namespace


# ---------------------------------------------------------------- one gateway for all


def join_shared_releases(steps: Iterable[Step], shared: OtherNetworks, network: str) -> tuple[Step, ...]:
    """Return the plan's steps. The releases of gateways get the values that all networks of the cluster need.

    Raises BevelError(GATEWAY_SHARED) if two networks cannot share a cluster.
    """
    steps = tuple(_with_existing_class(step, shared) for step in steps)
    if not shared.neighbours:
        return steps
    _check_conflicts(steps, shared)
    return tuple(_join_release(step, shared, network) for step in steps)


def _with_existing_class(step: Step, shared: OtherNetworks) -> Step:
    """Make a release use an existing StorageClass of another release. Helm allows only one release to own an object."""
    if not isinstance(step, ReleaseStep):
        return step
    own_release = (str(step.namespace), step.release)
    foreign = {
        item
        for item in step.expects
        if item.ref.kind == "StorageClass"
        and shared.storage_classes.get((step.cluster, item.ref.name), own_release) != own_release
    }
    if not foreign:
        return step
    own_objects = tuple(item for item in step.expects if item not in foreign)
    return replace(step, expects=own_objects, patches=(*step.patches, EXISTING_STORAGE_CLASS))


def _join_release(step: Step, shared: OtherNetworks, network: str) -> Step:
    if not isinstance(step, ReleaseStep) or step.origin not in EDGE:
        return step
    other_releases = _find_other_releases(step, shared)
    if not other_releases:
        return step
    # The owner's chart and values are the basis, so that every network finds the release as planned. Ports and names of all
    # networks are added.
    base = other_releases.get(shared.owner(step, network), step)
    values: Any = base.values
    for release_step in (step, *other_releases.values()):
        values = merge_ports_and_names(values, release_step.values)
    form = {name: getattr(base, name) for name in ("chart_version", "patches", "expects", "earlier", "corrections")}
    return replace(step, values=values, **form)


def _find_other_releases(step: ReleaseStep, shared: OtherNetworks) -> dict[str, ReleaseStep]:
    """Return the same release as each other network plans it."""
    place = (step.namespace, step.release)
    return {
        neighbour.network: release_step
        for neighbour in shared.neighbours.get(step.cluster, ())
        for release_step in neighbour.steps
        if isinstance(release_step, ReleaseStep) and (release_step.namespace, release_step.release) == place
    }


def merge_ports_and_names(base: Any, more: Any) -> Any:
    """Return the values of `base` with the ports and DNS names of `more`. Other differences are ignored."""
    if isinstance(base, Mapping) and isinstance(more, Mapping):
        result = {key: merge_ports_and_names(value, more[key]) if key in more else value for key, value in base.items()}
        result |= {key: value for key, value in more.items() if key not in base and value and _is_port_list(value)}
        for key in ANNOTATIONS:
            if isinstance(more.get(key), str):
                result[key] = _merge_names(base.get(key), more[key])
        return result
    if _is_port_list(base) and _is_port_list(more):
        by_port = {port_entry["port"]: port_entry for port_entry in (*more, *base)}
        return [by_port[port] for port in sorted(by_port)]
    return base


def _is_port_list(value: Any) -> bool:
    return isinstance(value, list | tuple) and all(isinstance(item, Mapping) and "port" in item for item in value)


def _merge_names(first: Any, second: str) -> str:
    first_names = str(first).split(",") if first else []
    return ",".join(sorted({*first_names, *second.split(",")}))


def refuse_shared_domains(steps: Iterable[Step], shared: OtherNetworks) -> None:
    """Check that no domain of a new network leads to the gateway of another network already.

    All names of a domain lead to one gateway, so a run would wait for the DNS records forever. Raises
    BevelError(GATEWAY_SHARED).
    """
    gateways = _gateways_by_domain(steps)
    problems = []
    for cluster, neighbours in shared.neighbours.items():
        for neighbour in neighbours:
            for domain, service in _gateways_by_domain(neighbour.steps).items():
                if gateways.get(domain, service) != service:
                    problems.append(
                        f"cluster {cluster}: {domain} already resolves to the gateway of network {neighbour.network}"
                    )
    if problems:
        raise BevelError(
            Code.GATEWAY_SHARED,
            "Another network already uses this domain with a different gateway. Nothing was changed.",
            details=tuple(problems),
            remedy="Use a different domain for this network (clusters[].domain), or use the same gateway.",
        )


def refuse_taken_ports(steps: Iterable[Step], shared: OtherNetworks) -> None:
    """Check that no other running network has one of the TCP ports at the same gateway. A port leads to one node.

    Raises BevelError(GATEWAY_SHARED).
    """
    steps = tuple(steps)
    gateways = {step.cluster: step.service for step in steps if isinstance(step, AddressStep)}
    endpoints = [
        (step, endpoint)
        for step in steps
        if isinstance(step, ReleaseStep)
        for endpoint in step.endpoints
        if endpoint.exposed and endpoint.protocol == "tcp" and not endpoint.node_port
    ]
    problems = [
        f"cluster {step.cluster}: port {endpoint.port} of {step.namespace}/{step.release} is routed to network {neighbour.network}"
        for step, endpoint in endpoints
        for neighbour in shared.neighbours.get(step.cluster, ())
        for other in neighbour.steps
        if isinstance(other, AddressStep)
        and other.service == gateways.get(step.cluster)
        and endpoint.port in other.ports
    ]
    if problems:
        raise BevelError(
            Code.GATEWAY_SHARED,
            "Another network uses the gateway ports under which this ledger knows its nodes. Nothing was changed.",
            details=tuple(dict.fromkeys(problems)),
            remedy="For a new network, set another range in `gateway.p2p_ports`. If both ledgers exist, only one of them can run in "
            "that cluster. Remove the other one first; its data stays.",
        )


def refuse_unenforced_ranges(steps: Iterable[Step], shared: OtherNetworks, network: str) -> None:
    """Check that each shared gateway accepts only addresses that all of its networks allow.

    `steps` are those of the network alone. A gateway has the ranges of the network that installed it. Raises
    BevelError(GATEWAY_SHARED).
    """
    problems = []
    for step in steps:
        if not isinstance(step, ReleaseStep) or step.origin != "gateways" or not step.managed:
            continue
        releases = {network: step, **_find_other_releases(step, shared)}
        wishes = {name: _find_source_ranges(release.values) for name, release in releases.items()}
        owner = shared.owner(step, network) if shared.owner(step, network) in wishes else network
        problems += [
            f"cluster {step.cluster}: network {name} allows only {', '.join(ranges)}, but the gateway follows network "
            f"{owner} and would accept {', '.join(wishes[owner]) or 'all addresses'}"
            for name, ranges in wishes.items()
            if network in (name, owner) and not is_within(wishes[owner], ranges)
        ]
    if problems:
        raise BevelError(
            Code.GATEWAY_SHARED,
            "A shared gateway would not enforce the source ranges of one of its networks. Nothing was changed.",
            details=tuple(problems),
            remedy="Set the same `exposure.source_ranges` in both presets. To narrow the ranges, first deploy the network "
            "that the gateway follows. To widen them, deploy that network last. Or use separate clusters.",
        )


def describe_ignored_annotations(steps: Iterable[Step], shared: OtherNetworks, network: str) -> list[str]:
    """Return a warning for each shared gateway whose annotations are not those that this network wants.

    `steps` are those of the network alone. Annotations can decide whether a load balancer is public.
    """
    warnings = []
    for step in steps:
        if not isinstance(step, ReleaseStep) or step.origin != "gateways" or not step.managed:
            continue
        owner = shared.owner(step, network)
        installed = _find_other_releases(step, shared).get(owner, step)
        differences = _find_annotations(step.values) ^ _find_annotations(installed.values)
        if names := sorted({name for name, _ in differences}.difference(ANNOTATIONS, [_RANGES_ANNOTATION])):
            warnings.append(
                f"The gateway in cluster {step.cluster} has the annotations of network {owner}, which installed it. They differ "
                f"from this network's in: {', '.join(names)}. Set the same `clusters[].gateway_annotations` in both presets."
            )
    return warnings


def _find_annotations(values: Any) -> set[tuple[str, str]]:
    """Return the annotations of the Service in the values of a gateway."""
    if not isinstance(values, Mapping):
        return set()
    annotations = (values.get("service") or {}).get("annotations") or {}
    own = {(name, str(text)) for name, text in annotations.items()}
    return own.union(*map(_find_annotations, values.values()))


def _find_source_ranges(values: Any) -> tuple[str, ...]:
    """Return the allowed sources in the values of a gateway. The Service's field overrides its annotation."""
    if not isinstance(values, Mapping):
        return ()
    if ranges := values.get("loadBalancerSourceRanges"):
        return tuple(ranges)
    if isinstance(text := values.get(_RANGES_ANNOTATION), str):
        with contextlib.suppress(ValueError):  # Kubernetes refuses such a Service
            return tuple(str(ip_network(part.strip(), strict=False)) for part in text.split(","))
    return next(filter(None, map(_find_source_ranges, values.values())), ())


def _gateways_by_domain(steps: Iterable[Step]) -> dict[str, ObjectRef]:
    """Return the gateway's Service for each domain whose records a run waits for."""
    steps = tuple(steps)
    services = {step.id: step.service for step in steps if isinstance(step, AddressStep)}
    return {
        step.domain: services[step.address_step]
        for step in steps
        if isinstance(step, DnsStep) and step.domain and step.mode != "skip" and step.address_step in services
    }


def _check_conflicts(steps: tuple[Step, ...], shared: OtherNetworks) -> None:
    problems: list[str] = []
    remedy = "Use the other network's gateway (clusters[].existing_gateway), choose other names or domains for the organizations, or use another cluster."
    for cluster, neighbours in shared.neighbours.items():
        own_steps = [step for step in steps if step.cluster == cluster]
        for neighbour in neighbours:
            if _list_ledger_releases(own_steps) & _list_ledger_releases(neighbour.steps):
                remedy = (
                    f"A network keeps its name: if you renamed it, set `name: {neighbour.network}` in the preset again. "
                    "For a second network, choose other names for the organizations, or use another cluster."
                )
            problems += [f"cluster {cluster}: {text}" for text in _find_conflicts(own_steps, neighbour)]
    if problems:
        raise BevelError(
            Code.GATEWAY_SHARED,
            "This network conflicts with another network in the same cluster. Nothing was changed.",
            details=tuple(problems),
            remedy=remedy,
        )


def _list_ledger_releases(steps: Iterable[Step]) -> set[tuple[str | None, str]]:
    return {
        (step.namespace, step.release) for step in steps if isinstance(step, ReleaseStep) and step.origin == "ledger"
    }


def _find_conflicts(own_steps: Iterable[Step], neighbour: Neighbour) -> list[str]:
    own_steps = tuple(own_steps)
    name = neighbour.network
    if not neighbour.readable:
        edge = [s for s in own_steps if isinstance(s, ReleaseStep) and s.origin == "gateways"]
        return [f"the inventory of network {name} cannot be read, so its gateway cannot be shared"] if edge else []
    conflicts = []
    other_releases = [s for s in neighbour.steps if isinstance(s, ReleaseStep)]
    for step in (s for s in own_steps if isinstance(s, ReleaseStep)):
        for other_release in other_releases:
            if step.origin in EDGE or other_release.origin in EDGE:
                one_place = step.namespace == other_release.namespace and {step.origin, other_release.origin} == {
                    "gateways"
                }
                same = (step.release, step.chart) == (other_release.release, other_release.chart)
                if one_place and not same and step.id.rpartition("/")[2] == other_release.id.rpartition("/")[2]:
                    conflicts.append(
                        f"network {name} has {other_release.chart} {other_release.chart_version} in namespace "
                        f"{other_release.namespace}, but this network needs {step.chart} {step.chart_version} "
                        "there"
                    )
                continue
            if (step.namespace, step.release) == (other_release.namespace, other_release.release):
                conflicts.append(f"network {name} also has a release {other_release.namespace}/{other_release.release}")
                continue
            both = {item.ref for item in step.expects} & {item.ref for item in other_release.expects}
            conflicts += [
                f"{ref.kind} {ref.name} belongs to {other_release.namespace}/{other_release.release} of network {name}"
                for ref in sorted(both)
                if ref.namespace is None and ref.kind != "StorageClass"
            ]
            hosts = {(e.host, e.port) for e in step.endpoints if e.exposed}
            other_hosts = {(e.host, e.port) for e in other_release.endpoints if e.exposed}
            conflicts += [
                f"{host}:{port} is already routed to network {name}" for host, port in sorted(hosts & other_hosts)
            ]
    return list(dict.fromkeys(conflicts))
