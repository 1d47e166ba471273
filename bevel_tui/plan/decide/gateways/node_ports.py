"""Check gateways that use node ports or a public address for port conflicts, sharing and required forwarding."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

from bevel_tui.plan.decide.gateways.shared_gateways import find_source_ranges
from bevel_tui.plan.decide.neighbour_networks import Neighbour, OtherNetworks
from bevel_tui.plan.decide.proposal import Additions, DecidedProposal
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.records.effects import make_effect
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.events import Notice
from bevel_tui.records.gateways.node_ports import describe_forwarding, format_forwarding, list_machines
from bevel_tui.records.network import NODE_PORT_FIREWALL
from bevel_tui.records.objects import KubeService, Object
from bevel_tui.records.steps import AddressStep, DnsStep, ReleaseStep, Step
from bevel_tui.text import address_names
from bevel_tui.text.name_syntax import is_ip


def check_gateway_node_ports(proposal: DecidedProposal) -> Additions:
    """Add a warning for each gateway with new node ports, since traffic has to be forwarded to them.

    Raise BevelError(GATEWAY_SHARED) if a node port is already in use.
    """
    effects = []
    for step in _select_gateways(proposal.plan.steps):
        if not step.node_ports or step.cluster not in proposal.running.clusters:
            continue
        services = proposal.running.list_if_allowed(step.cluster, "v1", "Service")
        refuse_taken_node_ports(step, services)
        gateway = KubeService(next((each for each in services if _is_gateway(step, each)), None))
        open_ports = _read_node_ports(gateway).items() if gateway.type == "NodePort" else ()
        added = dict(step.node_ports.items() - open_ports)
        if added:
            nodes = proposal.running.list_if_allowed(step.cluster, "v1", "Node")
            pods = proposal.running.list_if_allowed(step.cluster, "v1", "Pod", step.service.namespace)
            text = describe_forwarding(replace(step, node_ports=added), list_machines(step, gateway, nodes, pods))
            effects.append(make_effect("forward-ports", step.cluster, text, "warning"))
    return Additions(effects=effects)


def refuse_taken_node_ports(step: AddressStep, services: Iterable[Object]) -> None:
    """Raise BevelError(GATEWAY_SHARED) if one of the step's node ports is already in use.

    The port may be in use by another Service or by another port of the same gateway.
    """
    users: dict[int, str] = {}
    for service in map(KubeService, services):
        name = f"Service {service.namespace}/{service.name}"
        if not _is_gateway(step, service):
            numbers = [*(port.number("nodePort") for port in service.ports), service.spec.number("healthCheckNodePort")]
            users |= dict.fromkeys(numbers, name)
        elif service.type == "NodePort":
            others = {port: number for port, number in _read_node_ports(service).items() if port not in step.node_ports}
            users |= {number: f"port {port} of {name}" for port, number in others.items()}
    taken = {}
    for port, number in step.node_ports.items():
        if number in users:
            taken[port] = f"node port {number} (for port {port}) is used by {users[number]}"
        users[number] = f"port {port} of the same gateway"
    if not taken:
        return
    free_numbers = (number for number in range(32000, 32768) if number not in users)
    wanted = ", ".join(f"{port}: {number}" for port, number in zip(taken, free_numbers, strict=False))
    raise BevelError(
        Code.GATEWAY_SHARED,
        f"The gateway in cluster {step.cluster} needs node ports that are already in use. Nothing was changed.",
        details=tuple(taken.values()),
        remedy=f"Free these ports, or choose others for cluster {step.cluster} in the preset: gateway_node_ports: {{{wanted}}}",
    )


def _is_gateway(step: AddressStep, service: Object) -> bool:
    view = KubeService(service)
    return (view.namespace, view.name) == (step.service.namespace, step.service.name)


def _read_node_ports(service: KubeService) -> dict[int, int]:
    return {port.number("port"): port.number("nodePort") for port in service.ports}


def _select_gateways(steps: Iterable[Step]) -> list[AddressStep]:
    return [step for step in steps if isinstance(step, AddressStep) and step.managed]


def _find_release(steps: Iterable[Step], gateway: AddressStep) -> ReleaseStep | None:
    """Return the release that installs a gateway, or None for an existing gateway."""
    releases = select_releases(steps)
    return next((each for each in releases if each.id in gateway.needs and each.origin == "gateways"), None)


def compare_shared_gateways(steps: Sequence[Step], shared: OtherNetworks, network: str) -> Iterator[Notice]:
    """Check that networks sharing a gateway agree on its Service type and address.

    The network that installed the gateway controls these settings. Raise BevelError(GATEWAY_SHARED) if `network` is
    another network and its settings differ. The controlling network only gets a warning, because one network has to be
    able to change the settings first.
    """
    for own in _select_gateways(steps):
        release = _find_release(steps, own)
        if release is None:
            continue
        owner = shared.owner(release, network)
        for neighbour in shared.neighbours.get(own.cluster, ()):
            other = next((each for each in _select_gateways(neighbour.steps) if each.service == own.service), None)
            other_release = _find_release(neighbour.steps, other) if other else None
            if other is None or other_release is None or _has_same_settings(own, other):
                continue
            if neighbour.network == owner:
                _refuse_source_ranges(other, network, release)
                raise BevelError(
                    Code.GATEWAY_SHARED,
                    f"The gateway in cluster {own.cluster} is managed by network {owner}, whose settings differ. Nothing was changed.",
                    remedy=f"Use the same settings for cluster {own.cluster}: {_describe_settings(other)}. "
                    f"To change them, deploy network {owner} first.",
                )
            if network == owner:
                _refuse_source_ranges(own, neighbour.network, other_release)
                _refuse_other_address(own, neighbour)
                text = (
                    f"Network {neighbour.network} shares the gateway in cluster {own.cluster}, and may be unreachable until "
                    f"you deploy it with the same settings: {_describe_settings(own)}."
                )
                yield Notice(level="warning", cluster=own.cluster, text=text, code="gateway-settings-differ")


def _has_same_settings(own: AddressStep, other: AddressStep) -> bool:
    if own.public_address != other.public_address or bool(own.node_ports) != bool(other.node_ports):
        return False
    return all(other.node_ports.get(port, number) == number for port, number in own.node_ports.items())


def _describe_settings(step: AddressStep) -> str:
    address = f"gateway_address: {step.public_address}" if step.public_address else "no gateway_address"
    if not step.node_ports:
        return f"gateway_service: LoadBalancer, {address}"
    return f"gateway_service: NodePort, {address} (node ports {format_forwarding(step.node_ports)})"


def _refuse_source_ranges(gateway: AddressStep, network: str, release: ReleaseStep) -> None:
    if gateway.node_ports and find_source_ranges(release.values):
        raise BevelError(
            Code.GATEWAY_SHARED,
            f"Network {network} has source ranges, which Kubernetes does not enforce on the node ports of the shared gateway "
            f"in cluster {gateway.cluster}. Nothing was changed.",
            remedy=f"Remove the source ranges from network {network}, and {NODE_PORT_FIREWALL}.",
        )


def _refuse_other_address(gateway: AddressStep, neighbour: Neighbour) -> None:
    domains = [step.domain for step in neighbour.steps if isinstance(step, DnsStep) and step.mode == "skip"]
    endpoints = [endpoint for step in select_releases(neighbour.steps) for endpoint in step.endpoints]
    addresses = [address for address in map(address_names.read_address, domains) if address]
    addresses += [each.host for each in endpoints if each.exposed and (each.address is not None or is_ip(each.host))]
    if any(address != gateway.public_address for address in addresses):
        raise BevelError(
            Code.GATEWAY_SHARED,
            f"The ledger of network {neighbour.network} contains the address of the shared gateway in cluster "
            f"{gateway.cluster}. Nothing was changed.",
            remedy="Keep the cluster's previous gateway_service and gateway_address.",
        )
