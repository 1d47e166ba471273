"""Releases, gateways and definitions that another hand installed. They are used or left alone.

A release belongs to bevel-tui if Helm's record has the label of this network, or of a network that shares it. Everything
else that is in the way of a release is refused before the first change, together with the setting of the preset that
uses it. Only ``--allow-destructive CLUSTER/NAMESPACE/RELEASE`` permits to replace exactly that release.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace
from functools import partial

from bevel_tui.gateways.running import RunningGateway, running_gateways
from bevel_tui.network.model import Network
from bevel_tui.plan.decide.decision import pair_releases
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.decide.repair_table import TABLE, TAKE_OVER, Repair, find_situation, hooks_of
from bevel_tui.plan.decide.steps.gitops_releases import WORKLOADS, program_of
from bevel_tui.plan.running.release_records import release_of
from bevel_tui.plan.running.running import Running, apply_to_each, find_named
from bevel_tui.plan.running.running_cluster import RunningCluster
from bevel_tui.plan.step_queries import list_rendered, locate_release, select_releases
from bevel_tui.platforms.common.step_ids import external_dns_id, gateway_ready_id
from bevel_tui.records.effects import Effect
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.labels import is_ours
from bevel_tui.records.objects import KubeObject, Object
from bevel_tui.records.release_revision import Record
from bevel_tui.records.steps import ObjectRef, ReleaseStep
from bevel_tui.records.text.shell import quoted

#: cluster-wide kinds whose objects are read one by one: all definitions of a cluster can have many megabytes
_SINGLE = frozenset({"CustomResourceDefinition", "Namespace"})


def full_name(step: ReleaseStep) -> str:
    """Return the only name for ``--allow-destructive`` that permits to replace a release of another program."""
    return "/".join(locate_release(step))


def choose_action(proposal: Proposal, step: ReleaseStep) -> Repair | None:
    """Return the action for a release that bevel-tui did not install. None if it did, or if nothing is in the way.

    Raises BevelError if the cluster does not respond.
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
    inventory = RunningCluster(running, step.cluster).inventory(network)
    if newest.network is not None and (proposal.shared.used_by(step) or _has_gateway(inventory, step)):
        state = find_situation(records, digest=None, network=newest.network, now=running.time)
        inherited = TABLE[state, hooks_of(step.expects)]
        cause = f"network {newest.network}, which installed it, no longer exists"
        return replace(inherited, cause=cause) if state == "different" else inherited
    if newest.network is None and any(record.network == owner for record in records):
        return replace(TABLE["different", "none"], cause="it was upgraded without bevel-tui")
    is_adopted = newest.network is None and _was_adopted(inventory, step)
    return _choose_for_foreign(proposal, step, newest, is_adopted=is_adopted)


def _choose_for_foreign(proposal: Proposal, step: ReleaseStep, newest: Record, *, is_adopted: bool) -> Repair:
    """Take over a release of another program or network if that is permitted and possible. Otherwise refuse it."""
    program = _name_program(_find_existing_objects(proposal.running, step))
    replaceable = not program and not newest.status.startswith("pending-")
    if replaceable and (is_adopted or full_name(step) in proposal.command.allowed):
        return TAKE_OVER
    installer = program or (f"network {newest.network}" if newest.network else "another program")
    way = _how_to_use(proposal, step)
    return Repair("refuse", f"{installer} installed it with Helm. {way}", replaceable=replaceable)


def _choose_for_unrecorded(proposal: Proposal, step: ReleaseStep) -> Repair | None:
    """Return the action for a release without a record in its namespace, whose objects may exist all the same."""
    existing = _find_existing_objects(proposal.running, step)
    # an organization that moves leaves cluster-wide objects of its former releases, which this run removes
    own_releases = {
        (s.namespace, s.release) for s in (step, *select_releases(proposal.removed)) if s.cluster == step.cluster
    }
    foreign = [obj for obj in existing if release_of(obj) not in own_releases]
    if _are_all_definitions(foreign, step):
        return Repair("none", "another program installed its definitions; they are left unchanged")
    if foreign:
        reason = _describe_creation(foreign)
    elif existing:
        reason = _describe_unrecorded_workload(proposal, step, existing)
    else:
        reason = _describe_rival_gateway(proposal, step)
    return Repair("refuse", f"{reason}. {_how_to_use(proposal, step)}") if reason else None


def _are_all_definitions(objects: Sequence[KubeObject], step: ReleaseStep) -> bool:
    """Whether the objects are all that a release of definitions has."""
    is_complete = len(objects) == len(list_rendered(step, with_hooks=False))
    return is_complete and any(obj.kind == "CustomResourceDefinition" for obj in objects)


def _describe_unrecorded_workload(proposal: Proposal, step: ReleaseStep, existing: Sequence[KubeObject]) -> str:
    if not any(obj.kind in WORKLOADS for obj in existing):
        return ""
    observed = RunningCluster(proposal.running, step.cluster)
    stored = observed.stored_elsewhere(str(step.namespace), step.release)
    program = _name_program(existing)
    if stored is not None:
        place = f"{stored.kind}s in namespace {stored.namespace}"
        return f"{program or 'another program'} installed it with Helm, which stores the release record in {place}"
    if program:
        return f"{program} installed it with Helm"
    if not _inventory_contains(observed.inventory(proposal.plan.network_name), step):
        return "it is running, but bevel-tui cannot find a Helm record for it"
    return ""


def _describe_rival_gateway(proposal: Proposal, step: ReleaseStep) -> str:
    if step.id == gateway_ready_id(step.cluster):
        for gateway in _find_running_gateways(proposal, step.cluster):
            if gateway.serves_default:
                return f"another program is running a gateway in namespace {gateway.namespace}, which would serve the same routes"
    return ""


def defer_to_gitops(running: Running, step: ReleaseStep, repair: Repair) -> Repair:
    """Return the action for an own release, which a GitOps program may have taken over: then only that program acts.

    Raises BevelError if the cluster does not respond.
    """
    program = _name_program(_find_existing_objects(running, step)) if repair.action in ("upgrade", "repair") else ""
    if not program:
        return repair
    if repair.action == "repair":
        return Repair("none", f"{program} applies and repairs it")
    return Repair("refuse", f"{program} applies it: make this change in the Git repository that {program} syncs from")


def judge_replacements(proposal: Proposal) -> Proposal:
    """Add the refusals of the releases of other programs that the steps would have to change."""
    effects = []
    for step, decision in pair_releases(proposal.plan.steps, proposal.decisions):
        # an operation in progress ends the step, not the run
        if decision.action == "refuse" and decision.repair is not TABLE["unknown", "none"]:
            permission = full_name(step) if decision.repair is not None and decision.repair.replaceable else ""
            subject = f"{full_name(step)}: {decision.cause}"
            effects.append(Effect(action="replace-release", subject=subject, steps=(step.id,), name=permission))
    return proposal.judge(effects)


# ---------------------------------------------------------------- what exists


def _find_existing_objects(running: Running, step: ReleaseStep) -> list[KubeObject]:
    """Return the existing objects of a release that bevel-tui did not create, without hooks."""
    observed = RunningCluster(running, step.cluster)
    refs = list_rendered(step, with_hooks=False)
    if _get_if_allowed(observed, ObjectRef("v1", "Namespace", str(step.namespace))) is None:
        refs = [ref for ref in refs if ref.namespace != step.namespace]
    objects = map(KubeObject, apply_to_each(partial(_get_if_allowed, observed), refs))
    return [obj for obj in objects if obj and not obj.is_being_deleted and not is_ours(obj)]


def _get_if_allowed(observed: RunningCluster, ref: ObjectRef) -> Object | None:
    is_listed = ref.namespace is None and ref.kind not in _SINGLE  # one list serves all releases
    if is_listed and (all_objects := observed.everywhere(ref.api_version, ref.kind)):
        return find_named(all_objects, ref.name)
    try:
        return observed.get(ref)
    except BevelError as error:
        if error.code is Code.ACCESS_DENIED:  # `judge_permissions` lists all missing permissions later
            return None
        raise


def _name_program(objects: Iterable[Object]) -> str:
    """Return the GitOps program that applies one of the objects. Empty if there is none."""
    return next((applied.program for obj in objects if (applied := program_of(obj))), "")


def _describe_creation(objects: Sequence[KubeObject]) -> str:
    """Return a sentence about the release or program that the objects belong to."""
    release = release_of(objects[0])
    owner = _name_program(objects[:1]) or (f"Helm release {'/'.join(release)}" if release else "another program")
    names = ", ".join(f"{obj.kind} {obj.name}" for obj in objects[:3])
    more = f" and {len(objects) - 3} more objects" if len(objects) > 3 else ""
    return f"{owner} created {names}{more}"


def _find_running_gateways(proposal: Proposal, cluster: str) -> Sequence[RunningGateway]:
    """Return the gateways of the network's type that run in a cluster, whoever installed them."""
    observed = RunningCluster(proposal.running, cluster)
    workloads = [*observed.everywhere("apps/v1", "Deployment"), *observed.everywhere("apps/v1", "DaemonSet")]
    return running_gateways(proposal.network.gateway.type, workloads, observed.everywhere("v1", "Service"))


# ---------------------------------------------------------------- the way to use it


def _how_to_use(proposal: Proposal, step: ReleaseStep) -> str:
    """Return the setting of the preset that uses what exists, as a sentence without its full stop."""
    if step.id == external_dns_id(step.cluster):
        return "To use that external-dns instance, remove dns.external_dns from the preset"
    if step.origin == "ledger" or step.organization is not None:
        return (
            f"To manage that network, generate a preset for it: bevel-tui adopt --context {quoted(proposal.running.clusters[step.cluster].context)}. "
            "To deploy a second network, use a different name for the organization"
        )
    names = [cluster.name for cluster in proposal.network.clusters]
    path = f"clusters[{names.index(step.cluster)}].existing_gateway"
    running = _find_running_gateways(proposal, step.cluster)
    if not running:
        return f"To use that gateway, set {path} in the preset to the gateway's Service"
    if not running[0].service:
        return (
            f"No Service exposes {running[0].namespace}/{running[0].workload} externally. To use that gateway, create a Service "
            f"of type LoadBalancer, and set {path} in the preset to that Service"
        )
    return f"To use that gateway, set {path} in the preset to {running[0].setting}"


# ---------------------------------------------------------------- inventory


def _inventory_contains(inventory: Network | None, step: ReleaseStep) -> bool:
    """Whether the inventory has the release's organization, or the gateway of its cluster."""
    if inventory is None:
        return False
    if step.origin != "ledger":
        return _has_gateway(inventory, step)
    names = {organization.name for organization in inventory.organizations if organization.cluster == step.cluster}
    return step.organization is None or step.organization in names


def _has_gateway(inventory: Network | None, step: ReleaseStep) -> bool:
    """Whether the applied network installed a gateway in the release's cluster."""
    if inventory is None or step.origin == "ledger" or inventory.gateway.type == "none":
        return False
    return any(cluster.name == step.cluster and cluster.existing_gateway is None for cluster in inventory.clusters)


def _was_adopted(inventory: Network | None, step: ReleaseStep) -> bool:
    """Whether the release belongs to an organization that bevel-tui manages after `adopt`."""
    return inventory is not None and any(
        (organization.name, organization.cluster, organization.state) == (step.organization, step.cluster, "existing")
        for organization in inventory.organizations
    )
