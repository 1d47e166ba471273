"""Find out who else depends on a gateway that bevel-tui is about to remove.

Removing a gateway deletes its CustomResourceDefinitions along with all their objects, and releases its address.
"""

from __future__ import annotations

import contextlib
from collections.abc import Collection, Iterable, Sequence

from bevel_tui.kubernetes_objects.kinds import find_kind
from bevel_tui.network.model import Network
from bevel_tui.plan.decide.proposal import PlannedProposal
from bevel_tui.plan.observed.observed_state import Forbidden, ObservedState, UnknownKind, apply_to_each, collect_each
from bevel_tui.plan.observed.recorded_state_loader import list_other_recorded_states
from bevel_tui.plan.observed.release_records import release_of
from bevel_tui.plan.step_queries import list_rendered, select_releases
from bevel_tui.records.effects import Effect, Fact
from bevel_tui.records.errors import BevelError
from bevel_tui.records.gateways.routes import read_routes
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import AddressStep, DnsStep, NamespaceStep, ObjectRef, ReleaseStep, Step
from bevel_tui.text import address_names

_INGRESS = ("networking.k8s.io/v1", "Ingress")
_CRD = "CustomResourceDefinition"


def list_gateway_removals(
    proposal: PlannedProposal, steps: Sequence[Step], removed: Sequence[Step], *, keeps_ledger: bool
) -> list[Effect]:
    """Return an effect for each cluster whose gateway is being removed.

    `steps` holds all of the network's steps, and `removed` the ones to remove.
    """
    effects = []
    for cluster in proposal.running.clusters:
        own_steps = [step for step in steps if step.cluster == cluster]
        leaving = [step for step in removed if step.cluster == cluster]
        releases = _select_gateway_releases(own_steps, leaving)
        if releases:
            effects.append(_describe_removal(proposal, releases, own_steps, leaving, keeps_ledger=keeps_ledger))
    return effects


def _select_gateway_releases(steps: Iterable[Step], leaving: Iterable[Step]) -> list[ReleaseStep]:
    """Return the removed gateway releases that are in the Service's namespace or that install CRDs."""
    namespaces = {step.service.namespace for step in steps if isinstance(step, AddressStep)}
    shared = [step for step in select_releases(leaving) if step.origin == "gateways" and step.organization is None]
    return [step for step in shared if step.namespace in namespaces or list_rendered(step, _CRD)]


def _describe_removal(
    proposal: PlannedProposal,
    gateway: Sequence[ReleaseStep],
    steps: Sequence[Step],
    leaving: Sequence[Step],
    *,
    keeps_ledger: bool,
) -> Effect:
    """Return the effect of removing a gateway. `steps` and `leaving` must be limited to the gateway's cluster."""
    cluster = gateway[0].cluster
    namespaces = {step.namespace for step in gateway}
    emptied = {step.namespace for step in leaving if isinstance(step, NamespaceStep) and step.organization}
    if keeps_ledger and _has_address_in_ledger(proposal.network, steps):
        network = proposal.network.name
    else:
        network = _find_dependent_ledger(proposal, cluster, namespaces)
    return Effect(
        action="remove-shared",
        subject=f"the gateway in cluster {cluster}",
        steps=tuple(step.id for step in leaving if not step.organization and step.namespace in namespaces),
        users=list_foreign_routes(proposal.running, gateway, steps, emptied),
        words={"network": network},
    ).with_facts({Fact.IN_LEDGER: network})


def describe_reinstallation(running: ObservedState, step: ReleaseStep, steps: Sequence[Step]) -> Effect:
    """Return the effect of reinstalling a release whose removal was interrupted and must finish first.

    Reinstalling brings everything back except the custom resources of the release's CRDs.
    """
    users = list_foreign_routes(running, [step], steps, ()) if list_rendered(step, _CRD) else ()
    return Effect(action="reinstall", subject=f"release {step.release}", steps=(step.id,), users=users)


def _find_dependent_ledger(proposal: PlannedProposal, cluster: str, namespaces: Collection[str | None]) -> str:
    """Return the name of another network whose ledger contains this gateway's address, or "" if there is none."""
    if proposal.command.plan is not None:
        return ""
    for recorded_state in list_other_recorded_states(proposal.running, cluster):
        with contextlib.suppress(BevelError):  # the current rules may refuse a network that an earlier version deployed
            steps = proposal.command.planner(recorded_state.applied, recorded_state).steps
            uses_gateway = any(isinstance(step, AddressStep) and step.service.namespace in namespaces for step in steps)
            if uses_gateway and _has_address_in_ledger(recorded_state.applied, steps):
                return recorded_state.founding.name
    return ""


def _has_address_in_ledger(network: Network, steps: Sequence[Step]) -> bool:
    """Return whether the ledger identifies nodes by the gateway's address, or by hostnames that contain it."""
    for step in steps:
        if isinstance(step, DnsStep) and address_names.read_address(step.domain, network.dns.service) is not None:
            return True
        if isinstance(step, ReleaseStep) and any(endpoint.address is not None for endpoint in step.endpoints):
            return True
    return False


def list_foreign_routes(
    running: ObservedState, gateway: Sequence[ReleaseStep], steps: Sequence[Step], emptied: Collection[str | None]
) -> tuple[str, ...]:
    """Return the objects outside this network that depend on the gateway's CRDs or ingress classes.

    A kind that the user may not list is assumed to be in use. Objects in the `emptied` namespaces are ignored, because
    they are deleted anyway.
    """
    cluster = gateway[0].cluster
    releases = select_releases(steps)
    classes = {ref.name for step in gateway for ref in list_rendered(step, "IngressClass")}

    def list_foreign(kind: tuple[str, str]) -> list[str]:
        try:
            objects = map(KubeObject, running.list(cluster, *kind))
        except UnknownKind:
            return []
        except Forbidden:
            return [f"any {kind[1]} objects (you are not allowed to list them)"]
        users = (obj for obj in objects if _uses_gateway(obj, classes) and obj.namespace not in emptied)
        return [f"{kind[1]} {obj.namespace}/{obj.name}" for obj in users if not _belongs_to(obj, releases)]

    return tuple(collect_each(list_foreign, _list_route_kinds(running, gateway)))


def _uses_gateway(obj: KubeObject, ingress_classes: Collection[str]) -> bool:
    if obj.is_being_deleted:
        return False
    return obj.kind != "Ingress" or any(
        route.gateway in ingress_classes for route in read_routes("Ingress", [obj.json])
    )


def _belongs_to(obj: KubeObject, releases: Iterable[ReleaseStep]) -> bool:
    owner = release_of(obj)
    ref = obj.ref
    return any(owner == (step.namespace, step.release) or ref in list_rendered(step) for step in releases)


def _list_route_kinds(running: ObservedState, gateway: Sequence[ReleaseStep]) -> list[tuple[str, str]]:
    """Return the API version and kind of every resource that the gateway's releases define or serve."""
    definitions = [ref for step in gateway for ref in list_rendered(step, _CRD)]
    defined_kinds = apply_to_each(lambda ref: _find_defined_kind(running, gateway[0].cluster, ref), definitions)
    kinds = [kind for kind in defined_kinds if kind is not None]
    return [*kinds, _INGRESS] if any(list_rendered(step, "IngressClass") for step in gateway) else kinds


def _find_defined_kind(running: ObservedState, cluster: str, definition: ObjectRef) -> tuple[str, str] | None:
    """Return the API version and kind that a CRD defines.

    The storage version is preferred, because it can be listed without a conversion webhook.
    """
    known_kind = find_kind(definition.name.partition(".")[0])
    if known_kind:
        return known_kind
    spec = running.view(cluster, definition).spec
    versions = [version for version in spec.parts("versions") if version.flag("served")]
    if not versions:
        return None
    version = next((version for version in versions if version.flag("storage")), versions[0])
    return f"{spec['group']}/{version['name']}", spec["names"]["kind"]
