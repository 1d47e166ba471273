"""The keys and the genesis that a deployment would create again, although the network's record knows them. Only reads.

The ledger would not know the new keys. This module finds the facts, and `loss_gate` has the ways out.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from dataclasses import replace
from typing import NamedTuple

from bevel_tui.clusters.connect_clusters import cluster_error
from bevel_tui.clusters.connected_cluster import Access
from bevel_tui.clusters.gather import gather_all
from bevel_tui.clusters.read_revisions import release_records
from bevel_tui.clusters.state import (
    cluster_identities,
    fingerprints,
    interrupted_checks,
    received_bundles,
    recorded_state,
)
from bevel_tui.clusters.volume_claims import claims_of
from bevel_tui.deploy.decide.irreversible_change import IrreversibleChange
from bevel_tui.deploy.losses import derived_objects, mounted_objects
from bevel_tui.deploy.run.run_lifecycle import Run
from bevel_tui.kube.client import ApiError, ref_of
from bevel_tui.kube.readiness import is_being_deleted, judge_readiness
from bevel_tui.network.change_rules import is_in_genesis
from bevel_tui.network.history import Past
from bevel_tui.network.model import Network, Organization
from bevel_tui.plan.ownership import awaited_steps
from bevel_tui.platforms.common.organizations import founder, namespace_of
from bevel_tui.platforms.common.platform import Platform
from bevel_tui.platforms.common.step_ids import release_id
from bevel_tui.platforms.names_and_ports import nodes, releases
from bevel_tui.platforms.registry import platform
from bevel_tui.records.effects import GENESIS
from bevel_tui.records.objects import WITHOUT_HELM_RECORDS, get_name
from bevel_tui.records.shell import quoted
from bevel_tui.records.steps import HandoffStep, KeysStep, ObjectRef, PasswordsStep, Produced, ReleaseStep, Step

#: roles of nodes that other nodes do not know by their keys
_REPLACEABLE = frozenset({"member", "peer"})
_EVERYTHING = "its releases and keys are"


async def find(run: Run, before: Past, steps: Iterable[Step]) -> tuple[IrreversibleChange, ...]:
    """Return the losses of this operator's organizations. `before` is the network's past, and `steps` are those of its plan.

    An organization that the preset moves to another place is not included. Raises BevelError.
    """
    former_organizations = {organization.name: organization for organization in before.applied.organizations}
    steps = tuple(steps)
    known_to_others = await _find_known_to_others(run, steps)
    candidates = [
        organization
        for organization in run.network.organizations
        if organization.managed
        and organization.cluster in run.clusters
        and organization.name in {*(before.created or ()), *known_to_others}
        and organization.name in former_organizations
        and organization.cluster == former_organizations[organization.name].cluster
        and namespace_of(run.network, organization)
        == namespace_of(before.applied, former_organizations[organization.name])
    ]
    if _are_records_restored(run):  # the backup may be older than some nodes of the preset
        known_ids = {step.id for step in steps}
        steps += tuple(s for s in run.plan.steps if s.id not in known_ids and not isinstance(s, PasswordsStep))
    # An interrupted `close` has recorded organizations as closed that have no passwords yet.
    steps = tuple(s for s in steps if not isinstance(s, PasswordsStep) or (s.protects_keys and not run.options.close))
    has_inventory = any(history.inventory for history in run.history.config_maps.values())  # not after `destroy`
    is_complete = has_inventory and not await interrupted_checks.read_marks(run.clusters, run.network.name)
    examinations = await gather_all(
        _examine_organization(run, before, organization, steps, is_complete=is_complete) for organization in candidates
    )
    losses = tuple(lost for examination in examinations for lost in examination)
    if not _has_records(run):
        first = founder(run.network).name
        return tuple(
            replace(
                loss,
                lacks_records=loss.organization != first,
                is_known_to_others=loss.organization in known_to_others,
                consents=loss.consents | {loss.permission},
            )
            for loss in losses
        )
    if not losses:
        return ()
    recorded_uids = recorded_state.recall_uids(run.history.config_maps)
    uids = await cluster_identities.read_uids(run.clusters)
    losses = _add_other_clusters(run, mark_listed(losses, before, run.network), uids, recorded_uids)
    is_all_gone = sum(loss.subject == _EVERYTHING for loss in losses) == len(candidates)
    is_presumed = is_all_gone and set(uids.values()).isdisjoint(recorded_uids.values())
    return tuple(replace(loss, is_presumed=is_presumed) for loss in losses)


async def _find_known_to_others(run: Run, steps: Sequence[Step]) -> set[str]:
    """Return this operator's organizations whose certificates the ledger has according to imported bundles.

    An operator who has lost its cluster has no other sign of this. Raises BevelError.
    """
    own_names = {each.name for each in run.network.organizations if each.managed} - {founder(run.network).name}
    has_others = not all(each.managed for each in run.network.organizations)
    if _has_records(run) or not has_others or not platform(run.network.platform.type).members_in_genesis:
        return set()
    try:
        received = await received_bundles.read((each.client for each in run.clusters.values()), run.network.name)
    except ApiError as error:
        raise cluster_error(None, error) from None
    awaited, known_names = awaited_steps(steps), set()
    for name in own_names:
        users = {s.id for s in steps if isinstance(s, HandoffStep) and (s.crossing, s.organization) == ("export", name)}
        for step in steps:  # needs precede the steps that have them
            if not step.managed and not users.isdisjoint(step.needs):
                users.add(step.id)
        reports = [step_id in received.done for step_id in users & awaited.keys()]
        # after changes of the members, the genesis may contain an organization that has left and now joins anew
        if any(reports) and (all(reports) or not received.memory[1]):
            known_names.add(name)
    return known_names


def _add_other_clusters(
    run: Run, losses: Iterable[IrreversibleChange], uids: dict[str, str], recorded_uids: dict[str, str]
) -> tuple[IrreversibleChange, ...]:
    """Add the use of clusters that are not those of the last deployment. Swapped contexts are no loss, and allow no consent."""
    restored_clusters = {
        name for name, stored in run.history.config_maps.items() if stored.inventory_backup or stored.founding_backup
    }
    changes = []
    for loss in losses:
        present = cluster_identities.describe_other_cluster(loss.cluster, uids.get(loss.cluster, ""), recorded_uids)
        if not present or loss.kind == "replace-key" or loss.cluster in restored_clusters:
            changes.append(loss)
        elif present == cluster_identities.UNKNOWN:
            changes += [replace(loss, kind="use-cluster", subject=present), loss]
        else:
            changes.append(replace(loss, kind="use-cluster", subject=present, consents=frozenset(), permission=""))
    return tuple(changes)


def mark_listed(losses: Collection[IrreversibleChange], past: Past, wanted: Network) -> list[IrreversibleChange]:
    """Mark the lost organizations whose nodes the ledger lists by name, if the other nodes can admit new ones.

    `wanted` is the Network to deploy. A ledger with 3f + 1 nodes tolerates f failures. Nodes that have left the network count as failed.
    """
    listed_nodes = _find_listed_nodes(past.founding) | _find_listed_nodes(past.applied)
    lost_names = {loss.organization for loss in losses if loss.kind == "create-keys"}
    failed_nodes = listed_nodes - {(name, node) for name, node in _find_listed_nodes(wanted) if name not in lost_names}
    if len(failed_nodes) > (len(listed_nodes) - 1) // 3:
        return list(losses)
    joining_count = sum(name in lost_names for name, _ in listed_nodes)
    spare = max((len(listed_nodes) + joining_count - 1) // 3 - len(failed_nodes), 0)
    changes = []
    for loss in losses:
        own_nodes = ", ".join(sorted(node for name, node in listed_nodes if name == loss.organization))
        words = {**loss.words, "nodes": own_nodes, "spare": f"{spare or 'no'} other node{'s' if spare > 1 else ''}"}
        can_rejoin = own_nodes and not loss.is_in_vault and loss.organization != founder(past.founding).name
        changes.append(
            replace(loss, is_listed=True, words=words) if loss.kind == "create-keys" and can_rejoin else loss
        )
    return changes


def _find_listed_nodes(network: Network) -> set[tuple[str, str]]:
    """Return the nodes that the ledger lists by name, each with its organization."""
    listed_roles = platform(network.platform.type).listed_roles
    return {
        (organization.name, release.name) for organization, release in nodes(network) if release.role in listed_roles
    }


def _has_records(run: Run) -> bool:
    return any(history.founding or history.inventory for history in run.history.config_maps.values())


def _are_records_restored(run: Run) -> bool:
    """Whether a backup is the only source of the network's records."""
    present = [history for history in run.history.config_maps.values() if history.inventory]
    return bool(present) and all(history.inventory_backup for history in present)


async def _examine_organization(
    run: Run, past: Past, organization: Organization, steps: Sequence[Step], *, is_complete: bool
) -> tuple[IrreversibleChange, ...]:
    """Return what the organization has lost. `is_complete`: the last deployment has ended, so all its nodes had keys."""
    access, namespace = run.clusters[organization.cluster], namespace_of(run.network, organization)
    record = platform(run.network.platform.type)
    rules = record.change_rules()
    in_vault = run.network.vault is not None
    is_listed = any(name == organization.name for name, _ in _find_listed_nodes(past.applied))
    name, is_founder = organization.name, organization.name == founder(past.founding).name
    permission = GENESIS if (is_listed or is_in_genesis(past, name)) and not in_vault else name
    is_name_taken = record.keeps_names and _has_same_subject(past, organization)

    kubeconfig = f" --kubeconfig {quoted(access.kubeconfig)}" if access.kubeconfig else ""
    is_dispensable = record.members_in_genesis and permission == GENESIS and not is_founder

    def describe(subject: str, lack: str, permission: str) -> IrreversibleChange:
        return IrreversibleChange(
            kind="create-keys",
            subject=subject,
            cluster=organization.cluster,
            namespace=namespace,
            organization=name,
            consents=frozenset({permission}),
            permission=permission,
            is_in_ledger=bool(rules and rules.bound(past, name)),
            is_in_vault=in_vault,
            is_dispensable=is_dispensable,
            is_removable=is_dispensable and _can_be_removed(past, name),
            words={
                "network": run.network.name,
                "context": quoted(access.context),
                "lack": lack,
                "kubeconfig": kubeconfig,
            },
        )

    if not await has_keys(access, namespace, name, steps):
        lost = describe(_EVERYTHING, f"contains nothing that belongs to {name}", permission)
        is_refused = is_name_taken and permission != GENESIS
        return (replace(lost, is_name_taken=True, consents=frozenset()) if is_refused else lost,)
    if is_founder and not await _has_genesis(run, past):
        return (describe("the genesis is", "lacks its genesis", name if in_vault else GENESIS),)
    if in_vault or organization.state != "new":  # others may have keys with names of their own
        return ()
    replaceable_releases = {
        release.name
        for network in (run.network, past.applied)
        for release in releases(network, organization)
        if release.role in _REPLACEABLE and not record.members_in_genesis
    }
    lost_keys = []
    known_secrets = None if is_complete else await _recall_secrets(run, organization)
    for key in await _find_lost_keys(access, namespace, name, steps, record, known_secrets):
        if key.is_installed and await mounted_objects.find_mounted(access, key.secret) is not None:
            continue  # the deployment creates it again
        secret = key.secret.ref.name
        lost = describe(f"Secret {secret} is", f"lacks Secret {secret}", permission)
        anew = key.release if key.release in replaceable_releases or not key.is_installed else permission
        may_begin_anew = anew == GENESIS or not lost.is_in_ledger  # no new ledger contains old certificates
        if is_listed and not key.is_installed:
            return (lost,)  # nobody accepts new keys
        if anew == permission and anew in run.options.allow_destructive and may_begin_anew:
            return (lost,)  # all that depends on it is created anew
        effect = f"recreates {anew} with new keys and empty volumes" if key.is_installed else f"gives {anew} new keys"
        is_rebuilt = key.is_installed and anew == key.release
        lost_keys.append(
            replace(
                lost,
                kind="replace-key",
                steps=(release_id(organization.cluster, namespace, key.release),) if is_rebuilt else (),
                consents=frozenset({secret, anew}),
                permission=anew,
                is_in_ledger=lost.is_in_ledger and anew == name,
                is_name_taken=is_name_taken,
                is_listed=is_listed and not is_founder,
                words={**lost.words, "secret": secret, "release": key.release, "effect": effect},
            )
        )
    return tuple(lost_keys)


def _can_be_removed(past: Past, name: str) -> bool:
    """Whether the other organizations can take the certificates of this one out of the ledger."""
    rules = platform(past.founding.platform.type).change_rules()
    others = tuple(organization for organization in past.applied.organizations if organization.name != name)
    without = past.applied.model_copy(update={"organizations": others})
    if rules is None or any(effect.code == "too-few-consenters" for effect in rules.list_effects(past, without)):
        return False
    return rules.bound(past.after(without), name) is None


async def _recall_secrets(run: Run, organization: Organization) -> set[str]:
    """Return the Secrets of the present plan that an organization's fingerprint proves to have existed. Raises BevelError."""
    if _has_records(run):
        known = [recorded_state.recall_fingerprints(run.history.config_maps).get(organization.name, {})]
    else:
        known = await _read_claim_marks(run, organization)
    steps = [step for step in run.plan.steps if step.organization == organization.name]
    planned = {product.ref.name for step in steps if isinstance(step, ReleaseStep) for product in step.produces}
    planned |= {step.name for step in steps if isinstance(step, KeysStep)}
    proven = planned & {name for fingerprint in known for name in fingerprints.list_secrets(fingerprint)}
    if proven and _has_records(run):  # a fingerprint has no passwords, but keys are written after theirs
        proven |= {step.name for step in steps if isinstance(step, PasswordsStep) and step.protects_keys}
    return proven


def _has_same_subject(past: Past, organization: Organization) -> bool:
    former_subjects = {former.name: former.subject for former in past.applied.organizations}
    return former_subjects.get(organization.name) == organization.subject


async def _has_genesis(run: Run, past: Past) -> bool:
    """Whether the genesis exists, on platforms that have one."""
    first = founder(past.founding)
    if all(release.role != "genesis" for release in releases(past.founding, first)):
        return True
    return await recorded_state.has_genesis(past.founding, run.clusters)


async def has_keys(access: Access, namespace: str, organization: str, steps: Iterable[Step]) -> bool:
    """Whether an organization has releases or private keys. Those in a namespace that is being deleted do not count.

    `steps` contain those of the organization. Raises BevelError.
    """
    own_steps = [step for step in steps if step.organization == organization]
    installed = {step.release for step in own_steps if isinstance(step, ReleaseStep) and step.origin == "ledger"}
    keys = {
        product.ref.name
        for step in own_steps
        if isinstance(step, ReleaseStep)
        for product in step.produces
        if product.private
    }
    keys |= {step.name for step in own_steps if isinstance(step, KeysStep) and not isinstance(step, PasswordsStep)}
    try:
        home = await access.client.get(ObjectRef("v1", "Namespace", namespace))
        if home is None or is_being_deleted(home):
            return False
        if not installed.isdisjoint(await release_records(access.client, namespace)):
            return True
        secrets = await access.client.list("v1", "Secret", namespace, fields=WITHOUT_HELM_RECORDS)
    except ApiError as error:
        raise cluster_error(access.client, error) from None
    return any(secret["metadata"]["name"] in keys for secret in secrets)


class _MissingKey(NamedTuple):
    """A missing Secret with a private key, and the release of its node. `is_installed`: the release exists."""

    secret: Produced
    release: str
    is_installed: bool


async def _find_lost_keys(
    access: Access,
    namespace: str,
    organization: str,
    steps: Sequence[Step],
    record: Platform,
    known_secrets: Collection[str] | None,
) -> list[_MissingKey]:
    """Return the first missing Secret of each node that had keys, if it does not follow from others.

    An installed release does not create it again, because its Jobs are complete. A release that is gone would create
    another one. It may never have had keys, unless they are among the `known_secrets`; None means that all nodes had
    keys. Raises BevelError.
    """
    own_releases = [step for step in steps if isinstance(step, ReleaseStep) and step.organization == organization]
    prepared_keys = {
        step.id: Produced(ObjectRef("v1", "Secret", step.name, step.namespace), keep=True)
        for step in steps
        if isinstance(step, KeysStep)
    }
    lost_keys: dict[str, _MissingKey] = {}
    try:
        records = await release_records(access.client, namespace)
        secrets = await access.client.list("v1", "Secret", namespace, fields=WITHOUT_HELM_RECORDS)
        secret_data = derived_objects.read_secret_data(secrets)
        derive = record.derived_secrets or (lambda name, secrets: None)
        for step in reversed(own_releases):  # the genesis also produces keys of nodes, which have their own releases
            is_installed = step.release in records and records[step.release][-1].status == "deployed"
            if not is_installed and step.release in records and known_secrets is None:
                continue
            products = [
                product
                for product in step.produces
                if product.ref.kind == "Secret"
                and (product.private or record.derived_secrets)  # then no Job creates a single public key again
                and not product.within
                and (is_installed or product.keep)
            ]
            products += [prepared_keys[need] for need in step.needs if need in prepared_keys]
            if not is_installed and known_secrets is not None:
                products = [product for product in products if product.ref.name in known_secrets]
            names = secret_data.keys() | lost_keys.keys()
            missing_products = (product for product in products if product.ref.name not in names)
            missing = next((product for product in missing_products if not derive(product.ref.name, secret_data)), None)
            if missing is None:
                continue
            jobs = [await access.client.get(item.ref) for item in step.expects if item.ref.kind == "Job"]
            if not is_installed or all(job is None or judge_readiness("Job", job).state == "ready" for job in jobs):
                lost_keys[missing.ref.name] = _MissingKey(missing, step.release, is_installed)
    except ApiError as error:
        raise cluster_error(access.client, error) from None
    return list(lost_keys.values())


async def is_deployed(run: Run, steps: Iterable[Step]) -> bool:
    """Whether all of these ledger releases are deployed, as far as this operator manages them. Raises BevelError."""
    releases_by_place: dict[tuple[str, str], set[str]] = {}
    for step in steps:
        if isinstance(step, ReleaseStep) and step.origin == "ledger" and step.managed and step.cluster in run.clusters:
            releases_by_place.setdefault((step.cluster, str(step.namespace)), set()).add(step.release)
    try:
        records = await gather_all(
            release_records(run.clusters[place[0]].client, place[1]) for place in releases_by_place
        )
    except ApiError as error:
        raise cluster_error(None, error) from None
    return bool(releases_by_place) and all(
        name in present and present[name][-1].status == "deployed"
        for names, present in zip(releases_by_place.values(), records, strict=True)
        for name in names
    )


async def find_unrecorded(run: Run) -> frozenset[str]:
    """Return the organizations that may have lost keys, in a network without a past. Raises BevelError.

    Only its data shows that such a network was deployed: volumes with its fingerprint, or releases that need the keys.
    An absent organization may also be new, but no record says so.
    """
    own = [each for each in run.network.organizations if each.managed and each.cluster in run.clusters]
    presence = await gather_all(
        has_keys(run.clusters[each.cluster], namespace_of(run.network, each), each.name, run.plan.steps) for each in own
    )
    absent = {each.name for each, is_present in zip(own, presence, strict=True) if not is_present}
    if _has_records(run) and not absent:
        return frozenset()
    marked = [each for each in own if await _read_claim_marks(run, each)]
    if marked and not _has_records(run):
        return frozenset(absent | {each.name for each in marked if await _lacks_marked_keys(run, each)})
    lost = absent & {each.name for each in marked}
    if marked:  # volumes only get a fingerprint when a genesis exists
        lost |= absent & {founder(run.network).name}
    lost |= absent & await _find_known_to_others(run, run.plan.steps)
    if len(absent) < len(run.network.organizations):
        lost |= {name for name in absent if await _is_needed(run, name)}
    return frozenset(lost)


async def has_unrecorded_bevel_defaults(run: Run) -> bool:
    """Whether only Helm's records show that the network runs, and that it has the defaults of Bevel. Raises BevelError."""
    if _has_records(run):
        return False
    own = [each for each in run.network.organizations if each.managed and each.cluster in run.clusters]
    try:
        found = await gather_all(
            release_records(run.clusters[each.cluster].client, namespace_of(run.network, each)) for each in own
        )
    except ApiError as error:
        if error.status == 403:  # `review_permissions` lists all that is missing
            return False
        raise cluster_error(None, error) from None
    newest = [each[-1] for records in found for each in records.values() if each[-1].network == run.network.name]
    return bool(newest) and not any(record.has_current_defaults for record in newest)


async def _lacks_marked_keys(run: Run, organization: Organization) -> bool:
    """Whether a Secret is missing with which the organization's volumes were written. Raises BevelError."""
    client, namespace = run.clusters[organization.cluster].client, namespace_of(run.network, organization)
    try:
        secrets = await client.list("v1", "Secret", namespace, fields=WITHOUT_HELM_RECORDS)
    except ApiError as error:
        raise cluster_error(client, error) from None
    return bool(await _recall_secrets(run, organization) - {get_name(secret) for secret in secrets})


async def _read_claim_marks(run: Run, organization: Organization) -> list[fingerprints.Fingerprint]:
    """Return this network's fingerprints on the volumes of an organization. Raises BevelError."""
    client = run.clusters[organization.cluster].client
    try:
        claims = await client.list("v1", "PersistentVolumeClaim", namespace_of(run.network, organization))
        marks = {ref_of(claim): fingerprints.read_mark(claim) for claim in claims if not is_being_deleted(claim)}
        own_marks = {ref: keys for ref, (network, keys) in marks.items() if network == run.network.name}
        own_claims: set[ObjectRef] = set()
        for step in run.plan.steps if own_marks else ():
            if isinstance(step, ReleaseStep) and step.organization == organization.name:
                own_claims.update(await claims_of(client, step))
    except ApiError as error:
        raise cluster_error(client, error) from None
    return [keys for ref, keys in own_marks.items() if ref in own_claims]


async def _is_needed(run: Run, organization: str) -> bool:
    """Whether releases of others are deployed that are only installed after those of an organization. Raises BevelError."""
    after = {step.id for step in run.plan.steps if step.organization == organization}
    for step in run.plan.steps:  # needs precede the steps that have them
        if not after.isdisjoint(step.needs):
            after.add(step.id)
    late = [
        step
        for step in run.plan.steps
        if isinstance(step, ReleaseStep) and step.id in after and step.organization not in {None, organization}
    ]
    places = {(step.cluster, str(step.namespace)) for step in late if step.cluster in run.clusters}
    for cluster, space in places:
        try:
            records = await release_records(run.clusters[cluster].client, space)
        except ApiError as error:
            raise cluster_error(run.clusters[cluster].client, error) from None
        names = {step.release for step in late if (step.cluster, str(step.namespace)) == (cluster, space)}
        if any(record.status == "deployed" for name in names for record in records.get(name, ())):
            return True
    return False
