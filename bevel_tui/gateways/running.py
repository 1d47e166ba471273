"""Gateways that run in a cluster, whoever installed them and under which names. Pure.

A controller is recognised by its image. Labels and names differ between charts, manifests and operators.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from dataclasses import dataclass
from itertools import zip_longest

from bevel_tui.platforms.common.versions.image_tags import read_name_and_tag
from bevel_tui.records.objects import ContainerSpec, KubeService, Object, Workload

#: The last part of the image's path, by `gateway.type`. The controller of HAProxy Technologies, kubernetes-ingress, reads
#: the annotations of Bevel's charts, too [haproxytech/kubernetes-ingress: documentation/annotations.md].
_IMAGES = {
    "haproxy": re.compile(r"haproxy-ingress(?:-controller)?|kubernetes-ingress"),
    "ambassador": re.compile(r"emissary(?:-ingress)?|aes|ambassador"),
}
#: the class that both controllers serve unless an argument names another one
_CLASS = "haproxy"


@dataclass(frozen=True, slots=True)
class RunningGateway:
    """A gateway's workload, and its Service. `service` is empty if no Service leads to it from outside.

    `ingress_class` is empty for gateways without classes.
    """

    namespace: str
    workload: str
    service: str = ""
    ingress_class: str = ""

    @property
    def setting(self) -> str:
        """Return the value for ``existing_gateway`` in a preset, as YAML in one line."""
        other_class = f", ingress_class: {self.ingress_class}" if self.ingress_class not in ("", _CLASS) else ""
        return f"{{namespace: {self.namespace}, service: {self.service}{other_class}}}"

    @property
    def serves_default(self) -> bool:
        """Whether it would serve the routes of a gateway that bevel-tui installs, too."""
        return self.ingress_class in ("", _CLASS)


def running_gateways(kind: str, workloads: Iterable[Object], services: Iterable[Object]) -> tuple[RunningGateway, ...]:
    """Return the gateways of a type among Deployments and DaemonSets. Those with a Service come first."""
    public_services = [service for service in map(KubeService, services) if _is_public(service)]
    gateways = []
    for workload in map(Workload, workloads):
        controller = _find_controller(kind, workload)
        if controller is None or _has_own_routes(controller):
            continue
        service = _find_service_name(workload, public_services)
        ingress_class = _read_ingress_class(controller) if kind == "haproxy" else ""
        gateways.append(RunningGateway(workload.namespace or "", workload.name, service, ingress_class))
    return tuple(sorted(gateways, key=lambda gateway: (not gateway.service, gateway.namespace, gateway.workload)))


def _find_controller(kind: str, workload: Workload) -> ContainerSpec | None:
    for container in workload.pod_spec.containers:
        if kind in _IMAGES and _IMAGES[kind].fullmatch(read_name_and_tag(container.image)[0]):
            return container
    return None


def _has_own_routes(container: ContainerSpec) -> bool:
    """Whether an Ambassador serves only routes with its own ``ambassador_id``, which Bevel's routes do not have."""
    variables = {variable.text("name"): variable.text("value") for variable in container.env}
    return variables.get("AMBASSADOR_ID", "") not in ("", "default")


def _read_ingress_class(container: ContainerSpec) -> str:
    """Return the IngressClass in the arguments of a controller."""
    arguments = container.texts("command") + container.texts("args")
    for argument, next_argument in zip_longest(arguments, arguments[1:], fillvalue=""):
        name, equals, value = argument.lstrip("-").partition("=")
        if name in ("ingress-class", "ingress.class") and argument.startswith("-"):
            return value if equals else next_argument
    return _CLASS


def _is_public(service: KubeService) -> bool:
    return service.type == "LoadBalancer" or service.spec.flag("externalIPs")


def _find_service_name(workload: Workload, services: Iterable[KubeService]) -> str:
    """Return the first Service that selects the workload's pods. Empty if there is none."""
    for service in services:
        selects_pods = service.selector and service.selector.items() <= workload.template.labels.items()
        if selects_pods and service.namespace == workload.namespace:
            return service.name
    return ""
