"""Who else needs a gateway that bevel-tui is about to remove.

The removal of a gateway deletes its CustomResourceDefinitions with all their objects, and gives its address away.
"""

from __future__ import annotations

import contextlib
from collections.abc import Collection, Sequence

from bevel_tui.network.model import Network
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.running.past import list_other_pasts
from bevel_tui.plan.running.running import Forbidden, Running, UnknownKind, apply_to_each
from bevel_tui.records.effects import Effect, Fact
from bevel_tui.records.errors import BevelError
from bevel_tui.records.gateways.routes import read_routes
from bevel_tui.records.kubernetes.kinds import find_kind
from bevel_tui.records.kubernetes.readiness import is_being_deleted
from bevel_tui.records.objects import (
    Object,
    get_annotations,
    get_name,
    get_namespace,
    get_spec,
    ref_of,
)
from bevel_tui.records.steps import (
    AddressStep,
    DnsStep,
    NamespaceStep,
    ObjectRef,
    ReleaseStep,
    Step,
)
from bevel_tui.records.text import address_names

_INGRESS = ("networking.k8s.io/v1", "Ingress")


_DEFINITION = "CustomResourceDefinition"


def list_gateway_removals(
    proposal: Proposal, steps: Sequence[Step], removed: Sequence[Step], *, keeps_ledger: bool
) -> list[Effect]:
    """Return an effect for each cluster whose gateway is among the `removed` of the network's `steps`."""
    effects = []
    for cluster in proposal.running.clusters:
        own_steps = [step for step in steps if step.cluster == cluster]
        leaving = [step for step in removed if step.cluster == cluster and step.organization is None]
        gateway_namespaces = {step.service.namespace for step in own_steps if isinstance(step, AddressStep)}
        releases = [
            step
            for step in leaving
            if isinstance(step, ReleaseStep)
            and step.origin == "gateways"
            and (step.namespace in gateway_namespaces or any(item.ref.kind == _DEFINITION for item in step.expects))
        ]
        if not releases:
            continue
        namespaces = {step.namespace for step in releases}
        emptied = {
            s.namespace for s in removed if isinstance(s, NamespaceStep) and s.cluster == cluster and s.organization
        }
        if keeps_ledger and _has_address_in_ledger(proposal.network, own_steps):
            network = proposal.network.name
        else:
            network = _find_kept_ledger(proposal, cluster, namespaces)
        effects.append(
            Effect(
                action="remove-shared",
                subject=f"the gateway in cluster {cluster}",
                steps=tuple(step.id for step in leaving if step.namespace in namespaces),
                users=list_foreign_routes(proposal.running, releases, own_steps, emptied),
                facts=Fact.IN_LEDGER if network else Fact.NONE,
                words={"network": network},
            )
        )
    return effects


def describe_reinstallation(running: Running, step: ReleaseStep, steps: Sequence[Step]) -> Effect:
    """Return the end of a release's interrupted removal. Only the objects of its definitions do not return."""
    has_definitions = any(item.ref.kind == _DEFINITION for item in step.expects)
    users = list_foreign_routes(running, [step], steps, ()) if has_definitions else ()
    return Effect(action="reinstall", subject=f"release {step.release}", steps=(step.id,), users=users)


def _find_kept_ledger(proposal: Proposal, cluster: str, namespaces: Collection[str | None]) -> str:
    """Return another network whose ledger contains the address of the gateway in these namespaces; empty if none does."""
    if proposal.command.plan is not None:
        return ""
    for past in list_other_pasts(proposal.running, cluster):
        with contextlib.suppress(BevelError):  # today's rules may refuse what an earlier version deployed
            steps = proposal.command.planner(past.applied, past).steps
            uses_gateway = any(isinstance(step, AddressStep) and step.service.namespace in namespaces for step in steps)
            if uses_gateway and _has_address_in_ledger(past.applied, steps):
                return past.founding.name
    return ""


def _has_address_in_ledger(network: Network, steps: Sequence[Step]) -> bool:
    """Whether nodes are known by the gateway's address, or by host names that contain it."""
    for step in steps:
        if isinstance(step, DnsStep) and address_names.read_address(step.domain, network.dns.service) is not None:
            return True
        if isinstance(step, ReleaseStep) and any(endpoint.address is not None for endpoint in step.endpoints):
            return True
    return False


def list_foreign_routes(
    running: Running, gateway: Sequence[ReleaseStep], steps: Sequence[Step], emptied: Collection[str | None]
) -> tuple[str, ...]:
    """Return the objects of others that the gateway's releases define or serve. Kinds that cannot be read count as used.

    `emptied` are namespaces that are deleted in any case.
    """
    cluster = gateway[0].cluster
    rendered = [item.ref for step in gateway for item in step.expects]
    classes = {ref.name for ref in rendered if ref.kind == "IngressClass"}
    definitions = [ref for ref in rendered if ref.kind == _DEFINITION]
    kinds = list(filter(None, apply_to_each(lambda ref: _find_defined_kind(running, cluster, ref), definitions)))
    releases = [step for step in steps if isinstance(step, ReleaseStep)]
    own_releases = {(step.namespace, step.release) for step in releases}
    own_objects = {item.ref for step in releases for item in step.expects}

    def is_foreign(obj: Object) -> bool:
        notes = get_annotations(obj)
        if obj["kind"] == "Ingress" and classes.isdisjoint(route.gateway for route in read_routes("Ingress", [obj])):
            return False
        release = (notes.get("meta.helm.sh/release-namespace"), notes.get("meta.helm.sh/release-name"))
        return get_namespace(obj) not in emptied and release not in own_releases and ref_of(obj) not in own_objects

    def list_kind(api_version: str, kind: str) -> list[str]:
        try:
            objects = running.list(cluster, api_version, kind)
        except UnknownKind:
            return []
        except Forbidden:
            return [f"objects of kind {kind} that you may not list"]
        foreign = (obj for obj in objects if is_foreign(obj) and not is_being_deleted(obj))
        return [f"{kind} {get_namespace(obj)}/{get_name(obj)}" for obj in foreign]

    names = apply_to_each(lambda kind: list_kind(*kind), (*kinds, *([_INGRESS] if classes else [])))
    return tuple(name for kind_names in names for name in kind_names)


def _find_defined_kind(running: Running, cluster: str, definition: ObjectRef) -> tuple[str, str] | None:
    """Return the API version and the kind of a definition. The stored version can be listed without a conversion webhook."""
    if known_kind := find_kind(definition.name.partition(".")[0]):
        return known_kind
    spec = get_spec(running.get(cluster, definition) or {})
    versions = [version for version in spec.get("versions") or () if version.get("served")]
    if not versions:
        return None
    version = next((version for version in versions if version.get("storage")), versions[0])
    return f"{spec['group']}/{version['name']}", spec["names"]["kind"]
