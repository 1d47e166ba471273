"""The gateway step, which waits until a gateway's Service has an address and exposes the planned ports."""

from __future__ import annotations

import json

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.gateway_service import read_gateway_service
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.local_networks import find_by_context
from bevel_tui.kubernetes_objects.readiness import balancer_addresses
from bevel_tui.network.rules.load_balancers import describe_tls_termination
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.task_scheduler import Result, skip_for
from bevel_tui.reachability.gateway_addresses import EXISTING_GATEWAY_REMEDY
from bevel_tui.records.commands import DIAGNOSE, kubectl
from bevel_tui.records.errors import Code
from bevel_tui.records.events import AddressKnown
from bevel_tui.records.gateways.gateway_service import convert_to_service
from bevel_tui.records.gateways.node_ports import describe_forwarding, list_machines
from bevel_tui.records.objects import KubeService, Object
from bevel_tui.records.remedy import advise
from bevel_tui.records.steps import AddressStep, DnsStep, Step
from bevel_tui.text.shell import quoted

#: Seconds to wait for missing ports after the Service has an address.
PORT_TIMEOUT_SECONDS = 30.0
_TYPES_WITHOUT_ADDRESS = ("ClusterIP", "NodePort", "ExternalName")
_UNDO_CHANGE = advise("Undo the manual change to the Service. `", DIAGNOSE, "` prints the command.")


async def perform(ctx: RunContext, step: AddressStep) -> Result:
    """Wait until the gateway's Service is ready, watching it only if it is not ready already. Raises ApiError."""
    client = ctx.access(step).client
    if step.node_ports:  # which machines respond depends on where the gateway's pods run
        needs = ctx.progress.needs.get(step.id, ())
        await ctx.cancel.unless_stopped(ctx.progress.wait_for_end(needs))
        unfinished = ctx.progress.find_unfinished(needs)
        if unfinished:
            return Result("cancelled", "stopped") if ctx.cancel.stopping.is_set() else skip_for(unfinished[0])
    service = KubeService(await read_gateway_service(client.get, step))
    if balancer_addresses(service) and not _find_missing_ports(step, service):
        await _record_addresses(ctx, step, service)
        return Result("unchanged")
    if step.node_ports and step.managed and service and service.type != "NodePort":
        return Result.failed(f"{step.title} is of type {service.type} instead of NodePort.", _UNDO_CHANGE.spell())
    object_cache = ctx.tools.watcher.object_cache(step.cluster, client, step.service.namespace)
    kind = step.service.kind
    await object_cache.follow((kind, "Event"))
    reported = ""
    seconds_left = PORT_TIMEOUT_SECONDS
    while not ctx.cancel.stopping.is_set():
        # This step starts before the gateway's pods are ready, so it has to stop if the gateway fails.
        failed_needs = [need for need in ctx.progress.find_unfinished(step.needs) if need in ctx.progress.results]
        if failed_needs:
            return skip_for(failed_needs[0])
        if kind in object_cache.errors:
            raise object_cache.errors[kind]
        stamp = object_cache.stamp
        gateway = object_cache.get(kind, step.service.name)
        service = KubeService(convert_to_service(step, gateway))
        has_address = bool(balancer_addresses(service))
        missing = _find_missing_ports(step, service)
        if has_address and not missing:
            await _record_addresses(ctx, step, service)
            return Result("ok")
        if gateway and not has_address:
            refusal = await _refuse_service_type(ctx, step, service)
            if refusal:
                return refusal
            await assign_local_address(ctx.access(step), gateway)
        waiting = _describe_wait(step, service, missing)
        if waiting != reported:
            reported = waiting
            ctx.report_wait(step, waiting)
        if has_address:
            if seconds_left <= 0:
                ports = f"{'ports' if len(missing) > 1 else 'port'} {', '.join(map(str, missing))}"
                remedy = _advise_ports(ctx.access(step).context, step, missing)
                return Result.failed(f"{step.title} does not expose {ports}.", remedy)
            seconds_left -= 1.0
        await object_cache.changed(stamp, 1.0)
    return Result("cancelled", "stopped while waiting for an address")


async def _refuse_service_type(ctx: RunContext, step: AddressStep, cached: KubeService) -> Result | None:
    """Return a failure if the gateway's Service is of a type that never gets an address, or else None. Raises ApiError."""
    if step.node_ports or step.service.kind != "Service":
        return None
    if cached.type not in _TYPES_WITHOUT_ADDRESS or ctx.progress.find_unfinished(step.needs):
        return None
    # The cache may not yet have the change that the gateway's release has just made.
    service = KubeService(await read_gateway_service(ctx.access(step).client.get, step))
    if service.type != cached.type or balancer_addresses(service):
        return None
    cause = f"{step.title} is of type {service.type}, so no load balancer will give it an address."
    return Result.failed(
        cause, _UNDO_CHANGE.spell() if step.needs else EXISTING_GATEWAY_REMEDY, code=Code.GATEWAY_ADDRESS
    )


async def assign_local_address(access: ConnectedCluster, service: Object) -> None:
    """Give a LoadBalancer Service in a local cluster the address of the cluster's node.

    Local clusters have no load balancer, but kube-proxy forwards traffic for any address in the Service's status.
    """
    local = find_by_context(access.context)
    if local is None or KubeService(service).type != "LoadBalancer":
        return
    address = local.clusters[access.context.rpartition(".")[2]].address
    try:
        await access.client.replace(
            {**service, "status": {"loadBalancer": {"ingress": [{"ip": address}]}}}, subresource="status"
        )
    except ApiError as error:
        if error.status != 409:  # the watch will deliver the updated Service
            raise


def _advise_ports(context: str, step: AddressStep, missing: tuple[int, ...]) -> str:
    if step.service.kind == "Gateway":
        return "Ask the Gateway's owner to add a listener for each of these ports (docs/gateways.md#gateway-api)."
    additions = [
        {"op": "add", "path": "/spec/ports/-", "value": {"name": f"tcp-{port}", "port": port}} for port in missing
    ]
    patch = quoted(json.dumps(additions, separators=(",", ":")))
    command = kubectl(step.service.namespace, f"patch service {step.service.name} --type json --patch {patch}")
    return (
        "Open the missing ports in any firewalls, and add them to the gateway's own configuration. Or add them to the Service: "
        f"{command.for_context(context).spell()}"
    )


def _find_missing_ports(step: AddressStep, service: KubeService) -> tuple[int, ...]:
    service_ports = {port.number("port") for port in service.ports}
    return tuple(port for port in step.ports if port not in service_ports)


def _describe_wait(step: AddressStep, service: KubeService, missing: tuple[int, ...]) -> str:
    if not service:
        return f"{step.title} to appear"
    if step.node_ports and service.type != "NodePort":
        return f"the node ports of {step.title}"
    if balancer_addresses(service):
        return f"ports {', '.join(map(str, missing))} on {step.title}"
    if step.service.kind == "Gateway":
        return f"an address for {step.title} from its controller, or from existing_gateway.address"
    return f"an address for {step.title} from the cluster's load balancer"


async def _record_addresses(ctx: RunContext, step: AddressStep, service: KubeService) -> None:
    addresses = ctx.progress.gateway_addresses[step.id] = balancer_addresses(service)
    # Preset validation cannot see an existing gateway's annotations, so check them here.
    text = describe_tls_termination(service.annotations)
    if text:
        ctx.warn(step, f"{step.title}: {text}")
    name = f"{step.service.namespace}/{step.service.name}"
    ctx.emit(AddressKnown(step=step.id, cluster=step.cluster, service=name, addresses=addresses))
    if step.node_ports:
        machines = await _read_machines(ctx.access(step), step, service)
        ctx.notify(step, f"{describe_forwarding(step, machines)}.", code="forward-ports")


async def _read_machines(access: ConnectedCluster, step: AddressStep, service: KubeService) -> list[str]:
    try:
        nodes = await access.client.list("v1", "Node")
        pods = await access.client.list("v1", "Pod", step.service.namespace)
    except ApiError:  # the machine names are only informational
        return []
    return list_machines(step, service, nodes, pods)


def is_gateway_new(ctx: RunContext, step: Step) -> bool:
    """Return whether `step` provides the address or hostnames of a gateway that this run installed.

    If so, the address or hostnames count as new, even if the step did not have to wait for them.
    """
    address_step = ctx.progress.steps.get(step.address_step) if isinstance(step, DnsStep) else step
    return isinstance(address_step, AddressStep) and not ctx.progress.created.isdisjoint(address_step.needs)
