"""Look up a gateway's Service in the observed state, and the hostnames that it publishes through external-dns."""

from __future__ import annotations

from bevel_tui.plan.observed.observed_state import ObservedState
from bevel_tui.records.gateways.external_dns_annotations import ANNOTATIONS, announced, list_names
from bevel_tui.records.gateways.gateway_service import convert_to_service
from bevel_tui.records.objects import Object
from bevel_tui.records.steps import AddressStep, DnsStep


def find_gateway_service(running: ObservedState, step: AddressStep) -> Object | None:
    """Return the observed gateway in the form of a Service (see `convert_to_service`)."""
    gateway = running.get(step.cluster, step.service) if step.address is None else None
    names = running.get(step.cluster, step.names_service) if step.names_service else None
    return convert_to_service(step, gateway, names)


def find_missing_names(step: DnsStep, service: Object | None) -> tuple[str, ...]:
    """Return the DNS step's hostnames that are missing from the Service's external-dns annotations."""
    announced_names = [{name.strip(".") for name in announced(service, annotation)} for annotation in ANNOTATIONS]
    wanted_names = list_names(step.domain, step.hosts)
    return tuple(name for name in wanted_names if not all(name in names for names in announced_names))
