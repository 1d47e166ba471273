"""What in the clusters blocks a deployment of a network, whatever its preset changes. Only reads.

`deploy`, `plan --diff`, `check`, `status` and `diagnose` take this one list to `loss_gate`, so they cannot disagree.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace
from typing import Any

from bevel_tui.clusters.connect_clusters import cluster_error
from bevel_tui.clusters.gather import gather_all
from bevel_tui.clusters.labels import NETWORK, STOPPED, UNFINISHED, is_ours
from bevel_tui.clusters.read_revisions import release_records
from bevel_tui.clusters.state import cluster_identities, fingerprints, lease, recorded_state
from bevel_tui.clusters.state.removal_order import step_object
from bevel_tui.clusters.volume_claims import claims_of, has_existing_data
from bevel_tui.deploy.decide import loss_gate
from bevel_tui.deploy.decide.destructive_changes import begins_new_ledger
from bevel_tui.deploy.decide.irreversible_change import IrreversibleChange
from bevel_tui.deploy.losses import lost_volumes
from bevel_tui.deploy.losses.lost_organization_keys import has_keys
from bevel_tui.deploy.run.run_lifecycle import Run
from bevel_tui.kube.client import ApiError, ref_of
from bevel_tui.network.history import Past
from bevel_tui.network.model import Organization
from bevel_tui.platforms.common.organizations import founder, namespace_of
from bevel_tui.platforms.registry import platform
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.effects import GENESIS
from bevel_tui.records.errors import BevelError
from bevel_tui.records.objects import WITHOUT_HELM_RECORDS, get_labels, get_name, get_spec, get_status
from bevel_tui.records.shell import kubectl, quoted
from bevel_tui.records.steps import ObjectRef, ReleaseStep, Step

#: `CheckResult.code` by the kind of a refused change; all others are losses
_CODES = {
    "use-genesis": "ledger-refused-genesis",
    "use-unfinished": "ledger-interrupted-backup",
    "rename-cluster": "ledger-other-cluster",
    "use-cluster": "ledger-other-cluster",
    "use-data": "ledger-other-keys",
}


async def list_changes(run: Run) -> list[IrreversibleChange]:
    """Return the use of what the clusters hold, and the creation of what they have lost. Raises BevelError."""
    changes = [*run.history.renamed_clusters, *run.history.losses]
    if begins_new_ledger(run.history.effects):  # it needs nothing of the former one, but the right clusters
        changes = [replace(each, consents=each.consents | {GENESIS}) if each.permission else each for each in changes]
    try:
        uses = await gather_all(_list_uses(run, organization) for organization in list_own_organizations(run))
        changes += [*await _list_refused_genesis(run), *(change for own_uses in uses for change in own_uses)]
        if loss_gate.judge(changes, run.options.allow_destructive):  # a restore may also bring the volumes back
            return changes
        return changes + await lost_volumes.list_new_ledgers(run)
    except ApiError as error:
        raise cluster_error(None, error) from None


async def check_state(run: Run) -> list[CheckResult]:
    """Return a failed check for each reason why a deployment would be refused. `make_final_plan` must have run.

    The list is empty while another run changes the network, and if the user may not read its keys.
    """
    network = run.plan.network_name
    try:
        verdicts = loss_gate.judge(await list_changes(run))
        if verdicts and any(await gather_all(lease.is_held(each.client, network) for each in run.clusters.values())):
            return []
    except (ApiError, BevelError):
        return []
    return [
        CheckResult(
            id="ledger-organizations",
            cluster=verdict.change.cluster,
            target=f"organization {name}" if (name := verdict.change.organization) else f"network {network}",
            status="failed",
            summary=verdict.fill(verdict.row.message).rstrip("."),
            code=_CODES.get(verdict.change.kind, "ledger-lost-organization"),
            evidence=(verdict.reason,),
            facts={"network": network, "organization": name, "namespace": verdict.change.namespace},
            remedy=verdict.remedy,
        )
        for verdict in verdicts
    ]


def list_own_organizations(run: Run) -> list[Organization]:
    """Return the organizations of this operator whose clusters are connected."""
    return [each for each in run.network.organizations if each.managed and each.cluster in run.clusters]


async def list_renamed_clusters(run: Run, past: Past) -> tuple[IrreversibleChange, ...]:
    """Return the new clusters of the preset that have the identity, or the restored keys, of a dropped one. Raises BevelError."""
    dropped = {cluster.name for cluster in past.applied.clusters} - {cluster.name for cluster in run.network.clusters}
    added = {name: run.clusters[name] for name in run.clusters.keys() - {each.name for each in past.applied.clusters}}
    if not dropped or not added:
        return ()
    recorded = {
        uid: name for name, uid in recorded_state.recall_uids(run.history.config_maps).items() if name in dropped
    }
    uids = await cluster_identities.read_uids(added)
    former_names = {name: recorded[uid] for name, uid in uids.items() if uid in recorded}
    former_clusters = {organization.name: organization.cluster for organization in past.applied.organizations}
    for each in list_own_organizations(run):
        former, stored = former_clusters.get(each.name, ""), run.history.config_maps.get(each.cluster)
        is_moving = stored is not None and stored.inventory and not stored.inventory_backup  # an interrupted move
        if each.cluster not in added or former not in dropped or is_moving:
            continue
        if await has_keys(added[each.cluster], namespace_of(run.network, each), each.name, run.plan.steps):
            former_names.setdefault(each.cluster, former)
    return tuple(
        IrreversibleChange(kind="rename-cluster", cluster=name, words={"former": former})
        for name, former in sorted(former_names.items())
    )


async def _list_refused_genesis(run: Run) -> list[IrreversibleChange]:
    """Return the use of a genesis that no node accepts. A deployment would wait for its nodes in vain."""
    if run.history.former_state is None:
        return []
    founding = run.history.former_state.founding
    first, record = founder(founding), platform(founding.platform.type)
    if record.genesis_refusal is None or first.cluster not in run.clusters:
        return []
    client, namespace = run.clusters[first.cluster].client, namespace_of(founding, first)
    genesis = await client.get(ObjectRef("v1", "ConfigMap", f"{record.name}-genesis", namespace))
    reason = record.genesis_refusal((genesis or {}).get("data") or {})
    if reason is None:
        return []
    if any(get_status(each).get("readyReplicas") for each in await client.list("apps/v1", "StatefulSet", namespace)):
        return []
    change = _describe_use(run, first)
    return [replace(change, kind="use-genesis", subject=reason, consents=frozenset({GENESIS}), permission=GENESIS)]


def _describe_use(run: Run, organization: Organization) -> IrreversibleChange:
    namespace = namespace_of(run.network, organization)
    return IrreversibleChange(
        kind="use-data",
        subject=f"{organization.cluster}/{namespace}",
        cluster=organization.cluster,
        namespace=namespace,
        organization=organization.name,
        words={"network": run.plan.network_name, "context": quoted(run.clusters[organization.cluster].context)},
    )


async def _list_uses(run: Run, organization: Organization) -> list[IrreversibleChange]:
    """Return the start of an organization's nodes with the data that its namespace contains."""
    access, use = run.clusters[organization.cluster], _describe_use(run, organization)
    claims = await _list_if_allowed(run, use, "v1", "PersistentVolumeClaim")
    changes = []
    if unfinished := [get_name(claim) for claim in claims if UNFINISHED in get_labels(claim)]:
        changes.append(replace(use, kind="use-unfinished", subject=", ".join(unfinished), has_other_content=True))
    sets = await _list_if_allowed(run, use, "apps/v1", "StatefulSet", STOPPED)
    if stopped := " ".join(f"statefulset/{get_name(each)}" for each in sets if get_spec(each).get("replicas") == 0):
        command = f"{kubectl(access.context, use.namespace)} scale --replicas=1 {stopped}"
        changes.append(replace(use, kind="use-unfinished", subject=stopped, words={"command": command}))
    use = replace(use, consents=frozenset({organization.name, GENESIS}), permission=organization.name)
    expected = [fingerprints.read_mark(claim)[1] for claim in claims]
    if _is_recorded(run, organization):
        expected.append(recorded_state.recall_fingerprints(run.history.config_maps).get(organization.name, {}))
    else:
        use = replace(use, owner=await find_other_owner(run, organization))
    if any(expected):
        secrets = await access.client.list("v1", "Secret", use.namespace, fields=WITHOUT_HELM_RECORDS)
        use = replace(use, contradicts_records=any(fingerprints.contradicts(keys, secrets) for keys in expected))
    return [*changes, use]


async def _list_if_allowed(
    run: Run, place: IrreversibleChange, api_version: str, kind: str, labels: str | None = None
) -> list[dict[str, Any]]:
    try:
        return await run.clusters[place.cluster].client.list(api_version, kind, place.namespace, labels=labels)
    except ApiError as error:
        if error.status != 403:  # `review_permissions` lists all that is missing
            raise
        return []


def _is_recorded(run: Run, organization: Organization) -> bool:
    """Whether this network's records have the organization in its present place."""
    past = run.history.former_state
    joined = past.joined.get(organization.name) if past is not None else None
    if joined is None or joined.cluster != organization.cluster:
        return False
    return namespace_of(run.network, joined) == namespace_of(run.network, organization)


async def find_other_owner(run: Run, organization: Organization) -> str:
    """Return the other network whose keys or volumes are in the places of an organization's; empty if there is none.

    The fingerprints on the data name its network. Without them, the label of the namespace names the network that created
    it. Networks can share a namespace, and users can create it, so the founding records decide among several. Raises
    ApiError.
    """
    client, name = run.clusters[organization.cluster].client, namespace_of(run.network, organization)
    network = run.plan.network_name
    namespace = await client.get(ObjectRef("v1", "Namespace", name))
    if namespace is None or organization.state != "new":
        return ""
    if marked_networks := await _read_marked_networks(run, organization):
        return "" if network in marked_networks else min(marked_networks)
    if is_ours(namespace, network):
        return ""
    creator = get_labels(namespace).get(NETWORK, "") if is_ours(namespace) else ""
    claimants = [
        past.founding.name
        for past in await recorded_state.read_other_pasts(client, network)
        if past.founding.platform.type == run.network.platform.type
        and name in {namespace_of(past.founding, joined) for joined in past.joined.values()}
    ]
    if _is_recorded(run, organization):
        owner = creator if creator in claimants else ""
    elif any(records[-1].network == network for records in (await release_records(client, name)).values()):
        owner = ""
    else:
        owner = creator or next(iter(claimants), "")
    return owner if owner and await has_data(run, run.plan.steps, organization) else ""


async def _read_marked_networks(run: Run, organization: Organization) -> set[str]:
    """Return the networks in the fingerprints of the keys and claims that an organization would use."""
    client, namespace = run.clusters[organization.cluster].client, namespace_of(run.network, organization)
    objects = await client.list("v1", "Secret", namespace, fields=WITHOUT_HELM_RECORDS)
    objects += await _list_if_allowed(run, _describe_use(run, organization), "v1", "PersistentVolumeClaim")
    networks = {ref_of(obj): network for obj in objects if (network := fingerprints.read_mark(obj)[0])}
    own_refs: set[ObjectRef | None] = set()
    for step in run.plan.steps if networks else ():
        if step.organization == organization.name:
            own_refs.add(step_object(step))
            if isinstance(step, ReleaseStep):
                own_refs.update(await claims_of(client, step), (product.ref for product in step.produces))
    return {network for ref, network in networks.items() if ref in own_refs}


async def has_data(run: Run, steps: Iterable[Step], organization: Organization) -> bool:
    """Whether volumes or keys of an organization's releases exist. Raises ApiError."""
    client = run.clusters[organization.cluster].client
    for step in steps:
        is_own = step.organization == organization.name
        if isinstance(step, ReleaseStep) and is_own and await has_existing_data(client, step):
            return True
    return False
