"""Handle releases, gateways and CRDs that someone else installed, by reusing them or leaving them alone.

A release belongs to bevel-tui if its Helm record is labelled with this network, or with a network that shares it.
Anything else that conflicts with a planned release is refused before the first change, and the error shows the preset
setting that would reuse it. Such a release can only be replaced with ``--allow-destructive CLUSTER/NAMESPACE/RELEASE``.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace
from functools import partial

from bevel_tui.gateways.detect_running import RunningGateway, running_gateways
from bevel_tui.network.model import Network
from bevel_tui.plan.decide.decision import pair_releases
from bevel_tui.plan.decide.proposal import Additions, DecidedProposal, ReviewedProposal
from bevel_tui.plan.decide.repair_table import TABLE, TAKE_OVER, Repair, find_situation, hooks_of
from bevel_tui.plan.decide.steps.gitops_releases import WORKLOADS, find_gitops_tool_of
from bevel_tui.plan.observed.cluster_view import ObservedClusterView
from bevel_tui.plan.observed.observed_state import ObservedState, apply_to_each, find_named
from bevel_tui.plan.observed.release_records import release_of
from bevel_tui.plan.step_queries import list_rendered, locate_release, select_releases
from bevel_tui.platforms.common.step_ids import external_dns_id, gateway_ready_id
from bevel_tui.records.commands import next_command
from bevel_tui.records.effects import Effect
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.labels import is_ours
from bevel_tui.records.objects import KubeObject, Object
from bevel_tui.records.release_revision import Record
from bevel_tui.records.remedy import Remedy, advise
from bevel_tui.records.steps import ObjectRef, ReleaseStep
from bevel_tui.text.shell import quoted

#: cluster-scoped kinds that are read one object at a time, because listing all CRDs can return many megabytes
_READ_INDIVIDUALLY = frozenset({"CustomResourceDefinition", "Namespace"})


def full_name(step: ReleaseStep) -> str:
    """Return ``CLUSTER/NAMESPACE/RELEASE``, the name to pass to ``--allow-destructive``.

    No other value of that option allows a foreign release to be replaced.
    """
    return "/".join(locate_release(step))


def choose_action(proposal: ReviewedProposal, step: ReleaseStep) -> Repair | None:
    """Return the action for a release that bevel-tui did not install.

    Return None if bevel-tui did install it, or if nothing conflicts with it. Raise BevelError if the cluster does not
    respond.
    """
    running = proposal.running
    network = proposal.plan.network_name
    records = running.revisions(step)
    owner = proposal.shared.owner(step, network)
    if records and records[-1].network == owner:
        return None
    if not records or records[-1].status == "uninstalled":
        return _choose_for_unrecorded(proposal, step)
    newest = records[-1]
    inventory = ObservedClusterView(running, step.cluster).inventory(network)
    if newest.network is not None and (proposal.shared.used_by(step) or _has_gateway(inventory, step)):
        state = find_situation(records, digest=None, network=newest.network, now=running.time)
        inherited = TABLE[state, hooks_of(step.expects)]
        cause = f"network {newest.network}, which installed it, no longer exists"
        return replace(inherited, cause=cause) if state == "different" else inherited
    if newest.network is None and any(record.network == owner for record in records):
        return replace(TABLE["different", "none"], cause="it was upgraded without bevel-tui")
    is_adopted = newest.network is None and _was_adopted(inventory, step)
    return _choose_for_foreign(proposal, step, newest, is_adopted=is_adopted)


def _choose_for_foreign(proposal: ReviewedProposal, step: ReleaseStep, newest: Record, *, is_adopted: bool) -> Repair:
    """Take over a release from another tool or network if that is allowed and possible, and refuse otherwise."""
    program = _find_gitops_tool(_find_existing_objects(proposal.running, step))
    replaceable = not program and not newest.status.startswith("pending-")
    if replaceable and (is_adopted or full_name(step) in proposal.command.allowed):
        return TAKE_OVER
    installer = program or (f"network {newest.network}" if newest.network else "another tool")
    advice = _advise_reuse(proposal, step)
    return Repair("refuse", f"{installer} installed it with Helm", replaceable=replaceable, advice=advice)


def _choose_for_unrecorded(proposal: ReviewedProposal, step: ReleaseStep) -> Repair | None:
    """Return the action for a release that has no Helm record in its namespace, but whose objects may still exist."""
    existing = _find_existing_objects(proposal.running, step)
    # a moving organization leaves behind cluster-scoped objects from its previous releases, which this run removes
    own_releases = {
        (s.namespace, s.release) for s in (step, *select_releases(proposal.removed)) if s.cluster == step.cluster
    }
    foreign = [obj for obj in existing if release_of(obj) not in own_releases]
    if _is_complete_crd_release(foreign, step):
        return Repair("none", "another tool installed its CRDs; they are left unchanged")
    if foreign:
        reason = _describe_creation(foreign)
    elif existing:
        reason = _describe_unrecorded_workload(proposal, step, existing)
    else:
        reason = _describe_conflicting_gateway(proposal, step)
    return Repair("refuse", reason, advice=_advise_reuse(proposal, step)) if reason else None


def _is_complete_crd_release(objects: Sequence[KubeObject], step: ReleaseStep) -> bool:
    """Return whether `objects` includes everything that the release renders, and at least one CRD."""
    is_complete = len(objects) == len(list_rendered(step, with_hooks=False))
    return is_complete and any(obj.kind == "CustomResourceDefinition" for obj in objects)


def _describe_unrecorded_workload(proposal: ReviewedProposal, step: ReleaseStep, existing: Sequence[KubeObject]) -> str:
    if not any(obj.kind in WORKLOADS for obj in existing):
        return ""
    observed = ObservedClusterView(proposal.running, step.cluster)
    stored = observed.stored_elsewhere(str(step.namespace), step.release)
    program = _find_gitops_tool(existing)
    if stored is not None:
        place = f"{stored.kind}s in namespace {stored.namespace}"
        return f"{program or 'another tool'} installed it with Helm and stores the release record in {place}"
    if program:
        return f"{program} installed it with Helm"
    if not _inventory_contains(observed.inventory(proposal.plan.network_name), step):
        return "it is running, but bevel-tui cannot find a Helm record for it"
    return ""


def _describe_conflicting_gateway(proposal: ReviewedProposal, step: ReleaseStep) -> str:
    if step.id == gateway_ready_id(step.cluster):
        for gateway in _find_running_gateways(proposal, step.cluster):
            if gateway.serves_default:
                return f"another gateway is running in namespace {gateway.namespace} and would serve the same routes"
    return ""


def defer_to_gitops(running: ObservedState, step: ReleaseStep, repair: Repair) -> Repair:
    """Adjust the action for one of bevel-tui's own releases if a GitOps tool has taken it over.

    In that case, only the GitOps tool may change the release. Raise BevelError if the cluster does not respond.
    """
    program = _find_gitops_tool(_find_existing_objects(running, step)) if repair.action in ("upgrade", "repair") else ""
    if not program:
        return repair
    if repair.action == "repair":
        return Repair("none", f"{program} manages and repairs it")
    return Repair("refuse", f"{program} manages it: make this change in the Git repository that {program} syncs from")


def check_foreign_releases(proposal: DecidedProposal) -> Additions:
    """Add a refusal for each release that the plan would change but that belongs to another tool."""
    effects = []
    for step, decision in pair_releases(proposal.plan.steps, proposal.decisions):
        # an operation in progress only fails the step, not the whole run
        if decision.action == "refuse" and decision.repair is not TABLE["unknown", "none"]:
            permission = full_name(step) if decision.repair is not None and decision.repair.replaceable else ""
            subject = f"{full_name(step)}: {decision.cause}"
            advice = decision.repair.advice if decision.repair else Remedy()
            effects.append(
                Effect(action="replace-release", subject=subject, steps=(step.id,), name=permission, postscript=advice)
            )
    return Additions(gated_effects=effects)


# ---------------------------------------------------------------- existing objects


def _find_existing_objects(running: ObservedState, step: ReleaseStep) -> list[KubeObject]:
    """Return the release's objects that already exist but were not created by bevel-tui, excluding hooks."""
    observed = ObservedClusterView(running, step.cluster)
    refs = list_rendered(step, with_hooks=False)
    if _get_if_allowed(observed, ObjectRef("v1", "Namespace", str(step.namespace))) is None:
        refs = [ref for ref in refs if ref.namespace != step.namespace]
    objects = map(KubeObject, apply_to_each(partial(_get_if_allowed, observed), refs))
    return [obj for obj in objects if obj and not obj.is_being_deleted and not is_ours(obj)]


def _get_if_allowed(observed: ObservedClusterView, ref: ObjectRef) -> Object | None:
    is_listed = ref.namespace is None and ref.kind not in _READ_INDIVIDUALLY  # one list request covers all releases
    all_objects = observed.everywhere(ref.api_version, ref.kind) if is_listed else ()
    if all_objects:
        return find_named(all_objects, ref.name)
    try:
        return observed.get(ref)
    except BevelError as error:
        if error.code is Code.ACCESS_DENIED:  # `check_deploy_permissions` lists all missing permissions later
            return None
        raise


def _find_gitops_tool(objects: Iterable[Object]) -> str:
    """Return the name of the GitOps tool that manages any of the objects, or "" if there is none."""
    return next((tool.program for tool in map(find_gitops_tool_of, objects) if tool), "")


def _describe_creation(objects: Sequence[KubeObject]) -> str:
    """Return a clause that states which release or tool created the objects."""
    release = release_of(objects[0])
    owner = _find_gitops_tool(objects[:1]) or (f"Helm release {'/'.join(release)}" if release else "another tool")
    names = ", ".join(f"{obj.kind} {obj.name}" for obj in objects[:3])
    more = f" and {len(objects) - 3} more objects" if len(objects) > 3 else ""
    return f"{owner} created {names}{more}"


def _find_running_gateways(proposal: ReviewedProposal, cluster: str) -> Sequence[RunningGateway]:
    """Return the running gateways of the network's type in a cluster, regardless of who installed them."""
    observed = ObservedClusterView(proposal.running, cluster)
    workloads = [*observed.everywhere("apps/v1", "Deployment"), *observed.everywhere("apps/v1", "DaemonSet")]
    return running_gateways(proposal.network.gateway.type, workloads, observed.everywhere("v1", "Service"))


# ---------------------------------------------------------------- remedies


def _advise_reuse(proposal: ReviewedProposal, step: ReleaseStep) -> Remedy:
    """Return advice on changing the preset to use the existing release, without a final full stop."""
    if step.id == external_dns_id(step.cluster):
        return advise("To use that external-dns instance, remove dns.external_dns from the preset")
    if step.origin == "ledger" or step.organization is not None:
        adopt = next_command(f"adopt --context {quoted(proposal.running.clusters[step.cluster].context)}")
        return advise(
            "To manage that network, generate a preset for it: ",
            adopt,
            ". To deploy a second network, use a different name for the organization",
        )
    names = [cluster.name for cluster in proposal.network.clusters]
    path = f"clusters[{names.index(step.cluster)}].existing_gateway"
    running = _find_running_gateways(proposal, step.cluster)
    if not running:
        return advise(f"To use that gateway, set {path} in the preset to the gateway's Service")
    if not running[0].service:
        return advise(
            f"No Service exposes {running[0].namespace}/{running[0].workload} externally. To use that gateway, create a Service "
            f"of type LoadBalancer, and set {path} in the preset to that Service"
        )
    return advise(f"To use that gateway, set {path} in the preset to {running[0].setting}")


# ---------------------------------------------------------------- inventory


def _inventory_contains(inventory: Network | None, step: ReleaseStep) -> bool:
    """Return whether the inventory covers the release.

    For a ledger release, the inventory must list its organization. For any other release, it must include a gateway in
    the release's cluster.
    """
    if inventory is None:
        return False
    if step.origin != "ledger":
        return _has_gateway(inventory, step)
    names = {organization.name for organization in inventory.organizations if organization.cluster == step.cluster}
    return step.organization is None or step.organization in names


def _has_gateway(inventory: Network | None, step: ReleaseStep) -> bool:
    """Return whether the last applied network installed a gateway in the release's cluster."""
    if inventory is None or step.origin == "ledger" or inventory.gateway.type == "none":
        return False
    return any(cluster.name == step.cluster and cluster.existing_gateway is None for cluster in inventory.clusters)


def _was_adopted(inventory: Network | None, step: ReleaseStep) -> bool:
    """Return whether the release belongs to an organization that was adopted with `adopt`."""
    return inventory is not None and any(
        (organization.name, organization.cluster, organization.state) == (step.organization, step.cluster, "existing")
        for organization in inventory.organizations
    )
