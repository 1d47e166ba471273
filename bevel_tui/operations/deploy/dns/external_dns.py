"""Annotations on a gateway's Service, from which external-dns creates DNS records, and checks of external-dns itself.

The annotation holds one value that several networks and users may share. It is therefore read and written as a whole,
and the change is repeated if another client changed the Service meanwhile. On a Service of a Helm release, the entry of
bevel-tui in ``managedFields`` is removed afterwards. Otherwise Helm's server-side apply would always report a conflict.

The checks read the cluster's external-dns Deployments, their permissions and their logs.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, MutableMapping
from contextlib import suppress
from typing import Any

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.gateway_service import read_gateway_service
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.reachability.dns import external_dns, external_dns_log
from bevel_tui.reachability.dns.external_dns import CHECK, ExternalDnsController, ExternalDnsFacts
from bevel_tui.reachability.dns.private_zones import PROBE_LABEL
from bevel_tui.reachability.dns.resolver import Resolver
from bevel_tui.reachability.dns_records import is_ip, leads_there
from bevel_tui.reachability.gateway_addresses import is_private
from bevel_tui.records.checks import CheckResult, CheckStatus
from bevel_tui.records.gateways.external_dns_annotations import ANNOTATIONS, TARGETS, announced, list_names
from bevel_tui.records.kubernetes.readiness import balancer_addresses
from bevel_tui.records.objects import get_status
from bevel_tui.records.steps import AddressStep, DnsStep, ObjectRef

#: maximum number of attempts if other clients change the Service too
_TRIES = 5
#: number of lines that are searched for the controller's error; a round logs one line for each record
_LOG_LINES = 200
_HELM = "meta.helm.sh/release-name"


def names_of(step: DnsStep) -> tuple[str, ...]:
    """Return the names for a domain's Service: the wildcard, and hosts outside the domain."""
    return list_names(step.domain, step.hosts)


def find_missing_names(step: DnsStep, service: dict[str, Any] | None) -> tuple[str, ...]:
    """Return the names of a domain that are missing on its Service."""
    announced_names = [{name.strip(".") for name in announced(service, annotation)} for annotation in ANNOTATIONS]
    return tuple(name for name in names_of(step) if not all(name in names for names in announced_names))


async def announce(access: ConnectedCluster, step: DnsStep, ref: ObjectRef, targets: tuple[str, ...] = ()) -> bool:
    """Add the domain's names to the Service. Return whether the Service was changed. Raises ApiError.

    `targets` are the addresses for the records, if the Service has none of its own.
    """

    def with_ours(known: tuple[str, ...]) -> Iterable[str]:
        present_names = {name.strip(".") for name in known}
        return (*known, *(f"{name}." for name in names_of(step) if name not in present_names))

    return await _change_names(access, ref, with_ours, own=not step.annotate, targets=targets)


async def unannounce(access: ConnectedCluster, step: DnsStep, ref: ObjectRef) -> bool:
    """Remove the domain's names from the Service, so that external-dns deletes their records. Raises ApiError."""
    ours = set(names_of(step))

    def without_ours(known: tuple[str, ...]) -> Iterable[str]:
        return (name for name in known if name.strip(".") not in ours)

    return await _change_names(access, ref, without_ours, own=not step.annotate)


async def _change_names(
    access: ConnectedCluster,
    ref: ObjectRef,
    names: Callable[[tuple[str, ...]], Iterable[str]],
    *,
    own: bool,
    targets: tuple[str, ...] = (),
) -> bool:
    """Replace the names in each annotation with the result of `names`.

    Return False if nothing changes or no Service exists.
    """
    for tries_left in reversed(range(_TRIES)):
        service = await access.client.get(ref)
        current_names = {annotation: announced(service, annotation) for annotation in ANNOTATIONS}
        new_names = {annotation: tuple(names(present_names)) for annotation, present_names in current_names.items()}
        for annotation in TARGETS if targets else ():
            current_names[annotation], new_names[annotation] = announced(service, annotation), targets
        if service is None or new_names == current_names:
            return False
        annotations = service["metadata"].setdefault("annotations", {})
        for annotation, listed_names in new_names.items():
            if listed_names:
                annotations[annotation] = ",".join(listed_names)
            else:
                annotations.pop(annotation, None)
        try:
            written = await access.client.replace(service)
        except ApiError as error:
            if error.status != 409 or not tries_left:
                raise
            continue
        if own:
            await _release_field(access, written)
        return True
    return False


async def _release_field(access: ConnectedCluster, service: dict[str, Any]) -> None:
    """Remove bevel-tui from the managers of the annotation, so that Helm owns it. The Service itself does not change."""
    meta = service["metadata"]
    if _HELM not in (meta.get("annotations") or {}):
        return
    entries = meta.get("managedFields") or []
    other_entries = [entry for entry in entries if entry.get("operation") != "Update" or not _manages_annotation(entry)]
    if other_entries and other_entries != entries:
        meta["managedFields"] = other_entries
        try:
            await access.client.replace(service)
        except ApiError as error:
            if error.status != 409:  # if another client was faster, Helm may report the conflict
                raise


def _manages_annotation(entry: dict[str, Any]) -> bool:
    fields = (entry.get("fieldsV1") or {}).get("f:metadata") or {}
    return any(f"f:{annotation}" in (fields.get("f:annotations") or {}) for annotation in ANNOTATIONS)


async def check_external_dns(
    access: ConnectedCluster,
    domain: str,
    gateway: AddressStep,
    resolver: Resolver,
    owners: MutableMapping[str, tuple[str, str]],
) -> CheckResult:
    """Return the result of the check `external-dns` for a cluster.

    `owners` maps known owner ids to cluster and domain. The id of this cluster's controller is added to it.
    """
    service = f"{gateway.annotated_service.namespace}/{gateway.annotated_service.name}"
    try:
        controllers = external_dns.find_controllers(await access.client.list("apps/v1", "Deployment"))
    except ApiError as error:
        if error.status != 403:
            raise
        return _build_result(
            access, domain, "skipped", "not checked: you do not have permission to list Deployments in the cluster"
        )
    if not controllers and access.simulation is not None and access.simulation.external_dns:
        return _build_result(access, domain, "ok", "the sandbox acts as external-dns")
    service_object = await read_gateway_service(access.client.get, gateway)
    gateway_addresses = balancer_addresses(service_object or {})
    metadata = (service_object or {}).get("metadata")
    lookup = await resolver.lookup(f"{PROBE_LABEL}.{domain}")
    is_private_zone = lookup.source == "private-zone" or (
        not lookup.addresses and bool(gateway_addresses) and all(map(is_private, gateway_addresses))
    )
    controller = external_dns.choose_controller(controllers, domain, service, metadata, is_private=is_private_zone)
    registry = None
    if controller is not None:
        registry = {name: await resolver.texts(name, lookup) for name in controller.registry_names(f"*.{domain}")}
    # the addresses behind a load balancer's host name change, so any record counts there
    is_current = bool(lookup.addresses) and (
        not all(map(is_ip, gateway_addresses)) or leads_there(lookup.addresses, (), gateway_addresses, ())
    )
    facts = ExternalDnsFacts(
        domain,
        service,
        controllers,
        may_list=await _may_list(access, controller) if controller else None,
        annotated=announced(service_object, *(controller.annotations if controller else ())),
        registry=registry,
        exists=bool(lookup.addresses),
        others={
            owner: cluster
            for owner, (cluster, other_domain) in owners.items()
            if cluster != access.name and controller is not None and controller.manages_domain(other_domain)
        },
        metadata=metadata,
        is_private=is_private_zone,
        error=await _read_error(access, controller) if controller and not (is_current and controller.ready) else "",
        answered=lookup.outcome not in {"no-authority", "timeout"},
        missing_secret=await _find_missing_secret(access, controller) if controller and not controller.ready else "",
        context=access.context,
        zone=lookup.zone.name if "." in (lookup.zone.name or "") else None,  # not a top-level domain
    )
    if controller is not None:
        owners.setdefault(controller.owner, (access.name, domain))
    verdict = external_dns.judge(facts)
    return CheckResult(
        id=CHECK,
        category="dns",
        cluster=access.name,
        target=domain,
        status=verdict.status,
        summary=verdict.words,
        code=verdict.code,
        evidence=verdict.evidence,
        remedy=verdict.remedy,
        command=verdict.command,
    )


async def _read_error(access: ConnectedCluster, controller: ExternalDnsController) -> str:
    """Return the current error of a controller's newest pod. Empty if it has none, or if the user may not read its log."""
    with suppress(ApiError):
        pods = await access.client.list("v1", "Pod", controller.namespace, labels=controller.selector)
        if pods:
            newest = max((pod["metadata"] for pod in pods), key=lambda meta: meta.get("creationTimestamp") or "")
            lines = await access.client.logs(
                controller.namespace, newest["name"], controller.container, tail=_LOG_LINES
            )
            return external_dns_log.find_error(lines)
    return ""


async def _find_missing_secret(access: ConnectedCluster, controller: ExternalDnsController) -> str:
    """Return the name of a controller's Secret that does not exist. Empty if all exist, or if the user may not read them."""
    with suppress(ApiError):
        for name in controller.secrets:
            if await access.client.get(ObjectRef("v1", "Secret", name, controller.namespace)) is None:
                return name
    return ""


async def find_obstacle(access: ConnectedCluster, domain: str, ref: ObjectRef | None = None) -> str | None:
    """Return why no external-dns of the cluster will remove the domain's records, or None. `ref` is the Service with the names.

    If the user may not list Deployments, the function assumes that external-dns works. Raises ApiError.
    """
    try:
        controllers = external_dns.find_controllers(await access.client.list("apps/v1", "Deployment"))
    except ApiError as error:
        if error.status != 403:
            raise
        return None
    service = await access.client.get(ref) if ref is not None else None
    name = f"{ref.namespace}/{ref.name}" if ref is not None else None
    controller = external_dns.choose_controller(controllers, domain, name, (service or {}).get("metadata"))
    if controller is None:
        # in a simulated cluster without a controller, the sandbox itself acts as external-dns
        simulated = access.simulation is not None and access.simulation.external_dns
        return None if simulated else "external-dns is not running in the cluster"
    return external_dns.reason_to_keep(controller, domain)


async def _may_list(access: ConnectedCluster, controller: ExternalDnsController) -> bool | None:
    """Whether a controller's account may list Services. None if the user may not create a SubjectAccessReview."""
    review = {
        "apiVersion": "authorization.k8s.io/v1",
        "kind": "SubjectAccessReview",
        "spec": {
            "user": f"system:serviceaccount:{controller.namespace}:{controller.account}",
            "groups": [
                "system:serviceaccounts",
                f"system:serviceaccounts:{controller.namespace}",
                "system:authenticated",
            ],
            "resourceAttributes": {"verb": "list", "resource": "services", "version": "v1"},
        },
    }
    try:
        answer = await access.client.create(review)
    except ApiError:
        return None
    return bool(get_status(answer).get("allowed"))


def _build_result(access: ConnectedCluster, domain: str, status: CheckStatus, summary: str) -> CheckResult:
    return CheckResult(id=CHECK, category="dns", cluster=access.name, target=domain, status=status, summary=summary)
