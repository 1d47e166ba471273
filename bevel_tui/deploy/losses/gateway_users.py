"""Who else needs a gateway that bevel-tui is about to remove. Only reads.

The removal of a gateway deletes its CustomResourceDefinitions with all their objects, and gives its address away.
"""

from __future__ import annotations

import contextlib
from collections.abc import Collection, Sequence

from bevel_tui.clusters.gather import gather_all
from bevel_tui.clusters.interfaces import Cluster
from bevel_tui.clusters.state import recorded_state
from bevel_tui.deploy.decide.irreversible_change import IrreversibleChange
from bevel_tui.deploy.run.run_lifecycle import Run
from bevel_tui.kube.client import ApiError, ref_of
from bevel_tui.kube.kinds import find_kind
from bevel_tui.kube.readiness import is_being_deleted
from bevel_tui.network.model import Network
from bevel_tui.records import address_names
from bevel_tui.records.errors import BevelError
from bevel_tui.records.gateways.routes import read_routes
from bevel_tui.records.objects import Object, get_annotations, get_name, get_namespace, get_spec
from bevel_tui.records.steps import AddressStep, DnsStep, NamespaceStep, ObjectRef, ReleaseStep, Step

_INGRESS = ("networking.k8s.io/v1", "Ingress")
_DEFINITION = "CustomResourceDefinition"


async def list_gateway_removals(
    run: Run, steps: Sequence[Step], removed: Sequence[Step], *, keeps_ledger: bool
) -> list[IrreversibleChange]:
    """Return a change for each cluster whose gateway is among the `removed` of the network's `steps`. Raises ApiError."""
    changes = []
    for cluster in run.clusters:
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
        client = run.clusters[cluster].client
        emptied = {
            s.namespace for s in removed if isinstance(s, NamespaceStep) and s.cluster == cluster and s.organization
        }
        if keeps_ledger and _has_address_in_ledger(run.network, own_steps):
            network = run.network.name
        else:
            network = await _find_kept_ledger(run, client, namespaces)
        changes.append(
            IrreversibleChange(
                kind="remove-shared",
                subject=f"the gateway in cluster {cluster}",
                steps=tuple(step.id for step in leaving if step.namespace in namespaces),
                users=await list_foreign_routes(client, releases, own_steps, emptied),
                is_in_ledger=bool(network),
                words={"network": network},
            )
        )
    return changes


async def describe_reinstallation(client: Cluster, step: ReleaseStep, steps: Sequence[Step]) -> IrreversibleChange:
    """Return the end of a release's interrupted removal. Only the objects of its definitions do not return. Raises ApiError."""
    has_definitions = any(item.ref.kind == _DEFINITION for item in step.expects)
    users = await list_foreign_routes(client, [step], steps, ()) if has_definitions else ()
    return IrreversibleChange(kind="reinstall", subject=f"release {step.release}", steps=(step.id,), users=users)


async def _find_kept_ledger(run: Run, client: Cluster, namespaces: Collection[str | None]) -> str:
    """Return another network whose ledger contains the address of the gateway in these namespaces; empty if none does."""
    if run.planner is None:
        return ""
    for past in await recorded_state.read_other_pasts(client, run.plan.network_name):
        with contextlib.suppress(BevelError):  # today's rules may refuse what an earlier version deployed
            steps = run.planner(past.applied, past).steps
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


async def list_foreign_routes(
    client: Cluster, gateway: Sequence[ReleaseStep], steps: Sequence[Step], emptied: Collection[str | None]
) -> tuple[str, ...]:
    """Return the objects of others that the gateway's releases define or serve. Kinds that cannot be read count as used.

    `emptied` are namespaces that are deleted in any case.
    """
    rendered = [item.ref for step in gateway for item in step.expects]
    classes = {ref.name for ref in rendered if ref.kind == "IngressClass"}
    kinds = [kind for ref in rendered if ref.kind == _DEFINITION and (kind := await _read_defined_kind(client, ref))]
    releases = [step for step in steps if isinstance(step, ReleaseStep)]
    own_releases = {(step.namespace, step.release) for step in releases}
    own_objects = {item.ref for step in releases for item in step.expects}

    def is_foreign(obj: Object) -> bool:
        notes = get_annotations(obj)
        if obj["kind"] == "Ingress" and classes.isdisjoint(route.gateway for route in read_routes("Ingress", [obj])):
            return False
        release = (notes.get("meta.helm.sh/release-namespace"), notes.get("meta.helm.sh/release-name"))
        return get_namespace(obj) not in emptied and release not in own_releases and ref_of(obj) not in own_objects

    async def list_kind(api_version: str, kind: str) -> list[str]:
        try:
            objects = await client.list(api_version, kind)
        except ApiError as error:
            if error.status == 404:
                return []
            if error.status == 403:
                return [f"objects of kind {kind} that you may not list"]
            raise
        foreign = (obj for obj in objects if is_foreign(obj) and not is_being_deleted(obj))
        return [f"{kind} {get_namespace(obj)}/{get_name(obj)}" for obj in foreign]

    names = await gather_all(list_kind(*kind) for kind in (*kinds, *([_INGRESS] if classes else [])))
    return tuple(name for kind_names in names for name in kind_names)


async def _read_defined_kind(client: Cluster, definition: ObjectRef) -> tuple[str, str] | None:
    """Return the API version and the kind of a definition. The stored version can be listed without a conversion webhook."""
    if known_kind := find_kind(definition.name.partition(".")[0]):
        return known_kind
    spec = get_spec(await client.get(definition) or {})
    versions = [version for version in spec.get("versions") or () if version.get("served")]
    if not versions:
        return None
    version = next((version for version in versions if version.get("storage")), versions[0])
    return f"{spec['group']}/{version['name']}", spec["names"]["kind"]
