"""Provide a single way to determine a gateway's address, whatever the type of gateway.

Gateway objects and addresses from the preset are both converted to the shape of a Service. The code for DNS records,
automatic domains and checks can then read the address with `balancer_addresses`, without special cases.
"""

from __future__ import annotations

from bevel_tui.records.objects import KubeObject, KubeService, MutableObject, Object
from bevel_tui.records.steps import AddressStep


def convert_to_service(step: AddressStep, gateway: Object | None, names: Object | None = None) -> MutableObject | None:
    """Return the gateway as a Service with the addresses that clients use, or None if it does not exist.

    `gateway` and `names` are the objects that `step.service` and `step.names_service` refer to. If `step.address` is
    set, `gateway` is ignored and the result has the planned ports; the checks later test whether they are open.
    """
    service: MutableObject
    if step.address is not None:
        service = {
            "metadata": {"name": step.service.name, "namespace": step.service.namespace},
            "spec": {"externalIPs": [step.address], "ports": [{"port": port} for port in step.ports]},
        }
    elif not gateway:
        return None
    elif KubeObject(gateway).kind == "Gateway":
        view = KubeObject(gateway)
        addresses = [entry["value"] for entry in view.status.parts("addresses")]
        service = {"metadata": view["metadata"], "spec": {"externalIPs": addresses, "ports": view.spec["listeners"]}}
    else:
        service = _use_public_address(step, KubeService(gateway))
    return {**service, "metadata": names["metadata"]} if names else service


def _use_public_address(step: AddressStep, service: KubeService) -> MutableObject:
    """Return the Service with its addresses replaced by the preset's public address, if there is one.

    The result has no address until the public address can be forwarded to node ports or to a load balancer.
    """
    if step.public_address is None:
        return dict(service)
    has_target = (
        service.type == "NodePort"
        if step.node_ports
        else bool(service.balancer_entries) or service.spec.flag("externalIPs")
    )
    addresses = [step.public_address] if has_target else []
    return {**service, "spec": {**service.spec, "externalIPs": addresses}, "status": {}}
