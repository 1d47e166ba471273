"""Detect keys, or a genesis, that are recorded for the network but missing from the clusters.

A deployment would recreate them, and the ledger would not accept the new keys. This module gathers the facts, and
`loss_gate` provides the remedies.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import NamedTuple

from bevel_tui.kubernetes_objects.readiness import evaluate_readiness, is_being_deleted
from bevel_tui.network.changes import membership
from bevel_tui.network.changes.change_rules import is_in_genesis
from bevel_tui.network.changes.permanent_facts import predict_facts
from bevel_tui.network.ledger.services import list_ledger_nodes, list_services
from bevel_tui.network.model import Network, Organization
from bevel_tui.plan.decide.keys import single_losses
from bevel_tui.plan.decide.keys.reissued_certificates import describe_reissue
from bevel_tui.plan.decide.proposal import DraftProposal, PlannedProposal
from bevel_tui.plan.observed import cluster_identities, fingerprints, stored_records
from bevel_tui.plan.observed.installed_values import has_values
from bevel_tui.plan.observed.key_evidence import collect_key_evidence
from bevel_tui.plan.observed.mounted_objects import find_mounted, read_secret_data
from bevel_tui.plan.observed.observed_state import (
    Forbidden,
    ObservedNamespace,
    ObservedState,
    apply_to_each,
    collect_each,
    select_each,
)
from bevel_tui.plan.observed.questions import ImportedBundles, ReleaseValues
from bevel_tui.plan.observed.recorded_state_loader import has_genesis, list_newest_revisions
from bevel_tui.plan.ownership import awaited_steps, is_ledger_update
from bevel_tui.plan.step_queries import (
    add_dependent_ids,
    add_needed_ids,
    list_founder_ids,
    list_rendered,
    map_needs,
    select_releases,
)
from bevel_tui.platforms.common.organizations import founder, namespace_of
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.common.step_ids import release_id
from bevel_tui.platforms.names_and_ports import nodes, releases
from bevel_tui.platforms.registry import platform
from bevel_tui.records.commands import kubectl
from bevel_tui.records.effects import GENESIS, Effect, Fact
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.release_revision import Record
from bevel_tui.records.remedy import advise
from bevel_tui.records.steps import HandoffStep, KeysStep, ObjectRef, PasswordsStep, Produced, ReleaseStep, Step
from bevel_tui.text.shell import quoted

#: roles whose nodes are not identified by their keys to other nodes
_REPLACEABLE = frozenset({"member", "peer"})
_EVERYTHING = "its releases and keys are"


def find_losses(proposal: DraftProposal, recorded_state: PermanentFacts, steps: Iterable[Step]) -> tuple[Effect, ...]:
    """Return an effect for each loss of keys in this operator's organizations.

    `steps` are the steps of the recorded plan. Organizations that the preset moves to a different location are skipped.
    """
    running = proposal.running
    network = proposal.network
    steps = tuple(steps)
    previous_places = {
        each.name: (each.cluster, namespace_of(recorded_state.applied, each))
        for each in recorded_state.applied.organizations
    }
    known_to_others = _find_known_to_others(proposal, steps, recorded_state)
    candidates = [
        organization
        for organization in proposal.own_organizations
        if organization.name in {*recorded_state.created, *known_to_others}
        and previous_places.get(organization.name) == (organization.cluster, namespace_of(network, organization))
    ]
    steps = _list_steps_with_keys(proposal, steps)
    losses = collect_each(
        lambda organization: _examine_organization(proposal, recorded_state, organization, steps), candidates
    )
    if not running.has_records:
        return tuple(
            replace(loss, consents=loss.consents | {loss.name}).with_facts(
                {
                    Fact.LACKS_RECORDS: loss.organization != founder(network).name,
                    Fact.KNOWN_TO_OTHERS: loss.organization in known_to_others,
                }
            )
            for loss in losses
        )
    recorded_uids = running.placement.uids
    is_all_gone = sum(loss.subject == _EVERYTHING for loss in losses) == len(candidates)
    losses = _add_unknown_clusters(running, mark_listed(losses, recorded_state, network), recorded_uids)
    is_presumed = is_all_gone and set(running.identities.values()).isdisjoint(recorded_uids.values())
    return tuple(loss.with_facts({Fact.PRESUMED: is_presumed}) for loss in losses)


def find_bound_by_genesis(proposal: DraftProposal, recorded_state: PermanentFacts) -> frozenset[str]:
    """Return the organizations whose keys are in the genesis of an incomplete first deployment.

    A run only records which organizations have keys when it finishes. If it is killed, the genesis can contain keys
    that are not in any record.
    """
    founding = recorded_state.founding
    first = founder(recorded_state.founding)
    unknown = {each.name for each in founding.organizations if each.managed} - recorded_state.created - {first.name}
    if (
        recorded_state.is_complete
        or recorded_state.completed is not None
        or not unknown
        or not proposal.running.has_records
    ):
        return frozenset()
    steps = proposal.command.planner(founding, predict_facts(PermanentFacts(founding, founding), founding)).steps
    before_genesis = add_needed_ids(map_needs(steps), list_founder_ids(founding, "genesis"))
    sources = {step.organization for step in steps if step.id in before_genesis}
    return frozenset(name for name in unknown & sources if _is_bound(recorded_state, name))


def _is_bound(recorded_state: PermanentFacts, name: str) -> bool:
    rules = platform(recorded_state.founding.platform.type).change_rules()
    return (
        is_in_genesis(recorded_state, name)
        or _is_listed(recorded_state, name)
        or bool(rules and rules.bound(recorded_state, name))
    )


def _list_steps_with_keys(proposal: DraftProposal, steps: tuple[Step, ...]) -> tuple[Step, ...]:
    """Return the steps whose keys must exist, given the `steps` of the last deployment."""
    backup_times = [stored.inventory_backup for stored in proposal.running.records.values() if stored.inventory]
    if backup_times and all(backup_times):  # some nodes may have been added after the backup
        known_ids = {step.id for step in steps}
        steps += tuple(s for s in proposal.plan.steps if s.id not in known_ids and not isinstance(s, PasswordsStep))
    return tuple(step for step in steps if not _may_be_missing_passwords(proposal, step))


def _may_be_missing_passwords(proposal: DraftProposal, step: Step) -> bool:
    # An interrupted `close` may have recorded organizations as closed before creating their passwords.
    return isinstance(step, PasswordsStep) and (proposal.command.close or not step.protects_keys)


def _find_known_to_others(
    proposal: DraftProposal, steps: Sequence[Step], recorded_state: PermanentFacts | None = None
) -> set[str]:
    """Return this operator's organizations whose certificates are on the ledger, according to imported bundles.

    For an operator who has lost their cluster, the bundles are the only evidence of this.
    """
    network = proposal.network
    own_names = {each.name for each in network.organizations if each.managed} - {founder(network).name}
    has_others = not all(each.managed for each in network.organizations)
    if proposal.running.has_records or not has_others or not platform(network.platform.type).members_in_genesis:
        return set()
    done_ids = proposal.running.answer(ImportedBundles(network.name)).done
    return {name for name in own_names if _is_reported(name, steps, done_ids, recorded_state)}


def _is_reported(
    name: str, steps: Sequence[Step], done_ids: frozenset[str], recorded_state: PermanentFacts | None
) -> bool:
    """Return whether other operators have completed the steps that put an organization's certificates on the ledger."""
    exports = [s.id for s in steps if isinstance(s, HandoffStep) and (s.crossing, s.organization) == ("export", name)]
    users = add_dependent_ids(map_needs(s for s in steps if not s.managed), exports) & awaited_steps(steps).keys()
    if users.isdisjoint(done_ids):
        return False
    if recorded_state is None:
        return True
    record = platform(recorded_state.founding.platform.type)
    history, rules = record.history(), record.change_rules()
    if history is None or not history.grew(recorded_state):
        return True
    # The genesis may contain an organization that has left, or whose new admission is still to come.
    update_ids = {step.id for step in steps if step.id in users and is_ledger_update(step)}
    return update_ids <= done_ids and bool(rules and rules.bound(recorded_state, name))


def _add_unknown_clusters(
    running: ObservedState, losses: Iterable[Effect], recorded_uids: Mapping[str, str]
) -> list[Effect]:
    """Return the losses, adding a ``use-cluster`` effect for each loss in a cluster that is new to the network.

    A loss is omitted if the keys only appear to be missing because the context points to another known cluster.
    """
    effects = []
    for loss in losses:
        present = cluster_identities.describe_other_cluster(
            loss.cluster, running.identities.get(loss.cluster, ""), recorded_uids
        )
        if loss.cluster in running.namesakes:
            continue
        if not present or loss.action == "replace-key" or running.records[loss.cluster].is_restored:
            effects.append(loss)
        elif present == cluster_identities.UNKNOWN:
            effects += [replace(loss, action="use-cluster", subject=present), loss]
    return effects


def mark_listed(losses: Collection[Effect], recorded_state: PermanentFacts, wanted: Network) -> list[Effect]:
    """Return the losses, marking those that an organization can recover from by rejoining with new nodes.

    This applies to ledgers that list their nodes by name, and requires enough remaining nodes to admit the new ones. A
    ledger with 3f + 1 nodes tolerates f failures, and nodes that have left the network count as failed. `wanted` is the
    network to deploy.
    """
    listed_nodes = _find_listed_nodes(recorded_state.founding) | _find_listed_nodes(recorded_state.applied)
    lost_names = {loss.organization for loss in losses if loss.action == "create-keys"}
    failed_nodes = listed_nodes - {(name, node) for name, node in _find_listed_nodes(wanted) if name not in lost_names}
    if len(failed_nodes) > (len(listed_nodes) - 1) // 3:
        return list(losses)
    joining_count = sum(name in lost_names for name, _ in listed_nodes)
    spare = max((len(listed_nodes) + joining_count - 1) // 3 - len(failed_nodes), 0)
    first = founder(recorded_state.founding).name
    return [loss if loss.organization == first else _offer_rejoining(loss, listed_nodes, spare) for loss in losses]


def _offer_rejoining(loss: Effect, listed_nodes: Iterable[tuple[str, str]], spare: int) -> Effect:
    """Mark a loss as recoverable by rejoining. `spare` is how many more nodes may fail in the meantime."""
    own_nodes = ", ".join(sorted(node for name, node in listed_nodes if name == loss.organization))
    if loss.action != "create-keys" or not own_nodes or Fact.IN_VAULT in loss.facts:
        return loss
    words = {**loss.words, "nodes": own_nodes, "spare": f"{spare or 'no'} other node{'s' if spare > 1 else ''}"}
    return replace(loss, facts=loss.facts | Fact.LISTED, words=words)


def _find_listed_nodes(network: Network) -> set[tuple[str, str]]:
    """Return an (organization, node) pair for each node that the ledger lists by name."""
    listed_roles = platform(network.platform.type).listed_roles
    return {(owner.name, release.name) for owner, release in nodes(network) if release.role in listed_roles}


def _examine_organization(
    proposal: DraftProposal, recorded_state: PermanentFacts, organization: Organization, steps: Sequence[Step]
) -> list[Effect]:
    if not has_keys(proposal.namespace_of(organization), organization.name, steps):
        return [_describe_total_loss(proposal, recorded_state, organization)]
    makes_genesis = organization.name == founder(recorded_state.founding).name and list_founder_ids(
        recorded_state.founding, "genesis"
    )
    is_in_preset = recorded_state.founding.platform.joins_chain
    if makes_genesis and not is_in_preset and not has_genesis(recorded_state.founding, proposal.running):
        return [_describe_loss(proposal, recorded_state, organization, "the genesis is", "is missing the genesis")]
    if proposal.network.vault is not None or organization.state != "new":
        return []  # keys that bevel-tui did not create in Secrets may have different names
    return [
        *_list_replaced_authority(proposal, recorded_state, organization, steps),
        *_list_lost_secrets(proposal, recorded_state, organization, steps),
        *_list_lost_genesis_files(proposal, recorded_state, organization, steps),
    ]


def _list_replaced_authority(
    proposal: DraftProposal, recorded_state: PermanentFacts, organization: Organization, steps: Sequence[Step]
) -> list[Effect]:
    """Return a loss if the organization's CA has created a new key since the last deployment."""
    secret = single_losses.find_foreign_authority(proposal, organization, steps)
    if secret is None:
        return []
    lost = _describe_missing(proposal, recorded_state, organization, f"the key in Secret {secret}")
    if _may_recreate_keys(lost, proposal.command.allowed):
        return [lost]
    if not single_losses.has_key_changed(proposal, organization, secret):
        return []
    cluster = proposal.running.clusters[organization.cluster]
    command = kubectl(lost.namespace, f"delete secret {secret}").for_context(cluster.context, cluster.kubeconfig)
    lost = replace(lost, words={**lost.words, "secret": secret}, remedy=advise(command))
    return [_offer_to_continue(lost, "authority-replaced", secret)]


def _list_lost_genesis_files(
    proposal: DraftProposal, recorded_state: PermanentFacts, organization: Organization, steps: Sequence[Step]
) -> list[Effect]:
    """Return a loss for each ConfigMap of a finished genesis release that a deployment cannot bring back."""
    running = proposal.running
    if not recorded_state.is_complete:
        return []
    # a channel that was added later has another release of the same chart
    charts = {each.chart for each in releases(proposal.network, organization) if each.role == "genesis"}
    losses = []
    for step in select_releases(steps, organization.name):
        if step.chart not in charts or not _is_deployed(running.revisions(step)):
            continue
        for name in single_losses.list_lost_config_maps(proposal, step, steps):
            if has_unfinished_jobs(running, step):
                break
            lost = _describe_missing(proposal, recorded_state, organization, f"ConfigMap {name}")
            if _may_recreate_keys(lost, proposal.command.allowed):
                return [lost]
            losses.append(_offer_to_continue(lost, "genesis-file-lost", name))
    return losses


def _offer_to_continue(lost: Effect, code: str, name: str) -> Effect:
    """Return a loss that the user can accept by naming the object. Accepting it deletes nothing."""
    return replace(lost, action="replace-key", code=code, name=name, consents=frozenset({name}))


def _describe_missing(
    proposal: DraftProposal, recorded_state: PermanentFacts, organization: Organization, title: str
) -> Effect:
    return _describe_loss(proposal, recorded_state, organization, f"{title} is", f"is missing {title}")


def _describe_total_loss(proposal: DraftProposal, recorded_state: PermanentFacts, organization: Organization) -> Effect:
    name = organization.name
    lost = _describe_loss(
        proposal, recorded_state, organization, _EVERYTHING, f"contains nothing that belongs to {name}"
    )
    if _is_name_taken(recorded_state, organization) and lost.name != GENESIS:
        return replace(lost, facts=lost.facts | Fact.NAME_TAKEN, consents=frozenset())
    is_readmitted = (
        Fact.IN_LEDGER in lost.facts and proposal.network.vault is None and name not in proposal.command.allowed
    )
    if is_readmitted and not _keeps_consensus_without(
        recorded_state, name
    ):  # the others could not remove and re-add it
        return replace(lost, name=GENESIS, consents=frozenset({GENESIS}))
    return lost


def _describe_loss(
    proposal: DraftProposal, recorded_state: PermanentFacts, organization: Organization, subject: str, lack: str
) -> Effect:
    record = platform(proposal.network.platform.type)
    cluster = proposal.running.clusters[organization.cluster]
    name = organization.name
    rules = record.change_rules()
    in_vault = proposal.network.vault is not None
    consent = (
        GENESIS if (_is_listed(recorded_state, name) or is_in_genesis(recorded_state, name)) and not in_vault else name
    )
    is_dispensable = record.members_in_genesis and consent == GENESIS and name != founder(recorded_state.founding).name
    kubeconfig = f" --kubeconfig {quoted(cluster.kubeconfig)}" if cluster.kubeconfig else ""
    return Effect(
        action="create-keys",
        subject=subject,
        cluster=organization.cluster,
        namespace=namespace_of(proposal.network, organization),
        organization=name,
        consents=frozenset({consent}),
        name=consent,
        words={
            "network": proposal.network.name,
            "context": quoted(cluster.context),
            "lack": lack,
            "kubeconfig": kubeconfig,
        },
    ).with_facts(
        {
            Fact.IN_LEDGER: rules and rules.bound(recorded_state, name),
            Fact.IN_VAULT: in_vault,
            Fact.DISPENSABLE: is_dispensable,
            Fact.REMOVABLE: is_dispensable and _can_be_removed(recorded_state, name),
        }
    )


def _list_lost_secrets(
    proposal: DraftProposal, recorded_state: PermanentFacts, organization: Organization, steps: Sequence[Step]
) -> list[Effect]:
    """Return a loss for each missing key of an organization, or a single loss if all its keys would be recreated."""
    namespace = proposal.namespace_of(organization)
    losses = []
    missing_keys = _find_missing_keys(proposal, organization, steps)
    reissuable = _select_reissuable(missing_keys, proposal.command.allowed)
    if reissuable and single_losses.find_foreign_authority(proposal, organization, steps):
        reissuable = []
    broken_releases = set()
    for key in sorted(missing_keys, key=lambda key: key.secret.reissue is not None):
        if key.release in broken_releases:
            continue
        if key.is_installed and find_mounted(namespace.cluster, namespace.pods, key.secret) is not None:
            continue  # the deployment restores it from the pod
        lost = _describe_missing(proposal, recorded_state, organization, f"Secret {key.secret.ref.name}")
        if not key.is_installed and _is_listed(recorded_state, organization.name):
            return [lost]  # the ledger would not accept new keys
        if key in reissuable and not _may_recreate_keys(lost, proposal.command.allowed):
            losses.append(_add_release_consent(proposal, organization, key, describe_reissue(lost, key.secret)))
            continue
        broken_releases.add(key.release)
        scope = key.release if _is_replaceable(proposal, recorded_state, organization, key) else lost.name
        if scope == lost.name and _may_recreate_keys(lost, proposal.command.allowed):
            return [lost]  # everything that depends on the key is recreated
        loss = _describe_replacement(recorded_state, organization, lost, key, scope)
        loss = _add_release_consent(proposal, organization, key, loss)
        losses.append(_offer_smaller_ways(proposal, recorded_state, organization, loss, missing_keys))
    return losses


def _add_release_consent(proposal: DraftProposal, organization: Organization, key: _MissingKey, loss: Effect) -> Effect:
    """Let the release's name allow the loss if the run removes that release or installs it again."""
    if key.is_installed and any(each.name == key.release for each in releases(proposal.network, organization)):
        return loss
    return replace(loss, consents=loss.consents | {key.release})


def _offer_smaller_ways(
    proposal: DraftProposal,
    recorded_state: PermanentFacts,
    organization: Organization,
    loss: Effect,
    missing_keys: Sequence[_MissingKey],
) -> Effect:
    """Return the loss of a key, with the ways to replace its node or organization instead of the ledger."""
    if loss.name == loss.words["release"]:
        return loss
    planned = releases(proposal.network, organization)
    broken_releases = {key.release for key in missing_keys}
    first_node = next((each.name for each in planned if each.role in {"orderer", "peer"}), None)
    if Fact.DISPENSABLE in loss.facts and first_node not in broken_releases:
        # its first node has the administrator's keys, so the organization can sign its own removal
        signer = (organization, recorded_state.applied.cluster(organization.cluster))
        is_removable = _can_be_removed(replace(recorded_state, leaving=(signer,)), organization.name)
        loss = loss.with_facts({Fact.REMOVABLE: is_removable})
    if len(broken_releases) > 1:
        return loss
    return single_losses.offer_voter_replacement(proposal, recorded_state, loss)


def _select_reissuable(keys: Sequence[_MissingKey], allowed: Collection[str]) -> list[_MissingKey]:
    """Return the missing keys that the CA can replace without also replacing one that has to stay missing.

    Naming a Secret in ``--allow-destructive`` means that the run continues without it.
    """
    staying_lost = {key.secret.ref.name for key in keys if key.secret.reissue is None}
    staying_lost |= {key.secret.ref.name for key in keys}.intersection(allowed)
    reissuable = []
    for key in keys:
        reissue = key.secret.reissue
        if reissue is not None and staying_lost.isdisjoint((reissue.authority, *reissue.replaces)):
            reissuable.append(key)
    return reissuable


def _may_recreate_keys(lost: Effect, allowed: Collection[str]) -> bool:
    # a new ledger does not contain the old certificates
    return lost.name in allowed and (lost.name == GENESIS or Fact.IN_LEDGER not in lost.facts)


def _is_replaceable(
    proposal: DraftProposal, recorded_state: PermanentFacts, organization: Organization, key: _MissingKey
) -> bool:
    """Return whether the node can get a new key without affecting the rest of its organization."""
    if not key.is_installed:
        return True
    if platform(proposal.network.platform.type).members_in_genesis:
        return False
    known = (*releases(proposal.network, organization), *releases(recorded_state.applied, organization))
    return any(release.name == key.release and release.role in _REPLACEABLE for release in known)


def _describe_replacement(
    recorded_state: PermanentFacts, organization: Organization, lost: Effect, key: _MissingKey, scope: str
) -> Effect:
    """Return the effect of replacing a key. `scope` is what gets new keys: a release, organization or genesis."""
    name = organization.name
    secret = key.secret.ref.name
    outcome = f"recreates {scope} with new keys and empty volumes" if key.is_installed else f"gives {scope} new keys"
    is_rebuilt = key.is_installed and scope == key.release
    facts = {
        Fact.IN_LEDGER: Fact.IN_LEDGER in lost.facts and scope == name,
        Fact.NAME_TAKEN: _is_name_taken(recorded_state, organization),
        Fact.LISTED: _is_listed(recorded_state, name) and name != founder(recorded_state.founding).name,
    }
    return replace(
        lost.with_facts(facts),
        action="replace-key",
        steps=(release_id(lost.cluster, lost.namespace, key.release),) if is_rebuilt else (),
        consents=frozenset({secret, scope}),
        name=scope,
        words={**lost.words, "secret": secret, "release": key.release, "effect": outcome},
    )


def _is_listed(recorded_state: PermanentFacts, organization: str) -> bool:
    return any(name == organization for name, _ in _find_listed_nodes(recorded_state.applied))


def _is_name_taken(recorded_state: PermanentFacts, organization: Organization) -> bool:
    """Return whether the organization's legal name is on the ledger, which rejects that name with different keys."""
    previous_subjects = {former.name: former.subject for former in recorded_state.applied.organizations}
    return (
        platform(recorded_state.founding.platform.type).keeps_names
        and previous_subjects.get(organization.name) == organization.subject
    )


def _keeps_consensus_without(recorded_state: PermanentFacts, name: str) -> bool:
    others = {node for node in list_ledger_nodes(recorded_state.applied) if node.organization != name}
    return all(
        service.quorum.is_met(others)
        for service in list_services(recorded_state.applied)
        if service.kind == "consensus"
    )


def _can_be_removed(recorded_state: PermanentFacts, name: str) -> bool:
    """Return whether the other organizations can remove this organization's certificates from the ledger."""
    rules = platform(recorded_state.founding.platform.type).change_rules()
    others = tuple(organization for organization in recorded_state.applied.organizations if organization.name != name)
    without = recorded_state.applied.model_copy(update={"organizations": others})
    if rules is None or not membership.keeps_quorum(recorded_state, without):
        return False
    return rules.bound(predict_facts(recorded_state, without), name) is None


def _list_known_secrets(proposal: DraftProposal, organization: Organization) -> set[str]:
    """Return the planned Secrets that are known to have existed, based on the organization's fingerprint."""
    running = proposal.running
    steps = [step for step in proposal.plan.steps if step.organization == organization.name]
    planned = {product.ref.name for step in select_releases(steps) for product in step.produces}
    planned |= {step.name for step in steps if isinstance(step, KeysStep)}
    if not running.has_records:
        return planned & set().union(*map(fingerprints.list_secrets, _list_claim_marks(proposal, organization)))
    recorded = stored_records.load_recorded_fingerprints(running.records).get(organization.name, {})
    proven = planned & fingerprints.list_secrets(recorded)
    if proven:  # the fingerprint doesn't list these passwords, but keys are only written after their passwords
        proven |= {step.name for step in steps if isinstance(step, PasswordsStep) and step.protects_keys}
    return proven


def has_keys(namespace: ObservedNamespace, organization: str, steps: Iterable[Step]) -> bool:
    """Return whether an organization has releases or private keys in a namespace that is not being deleted.

    `steps` must include the organization's steps.
    """
    if namespace.manifest is None or is_being_deleted(namespace.manifest):
        return False
    own_steps = [step for step in steps if step.organization == organization]
    planned = {step.release for step in select_releases(own_steps) if step.origin == "ledger"}
    if not planned.isdisjoint(namespace.releases):
        return True
    return not namespace.secret_names.isdisjoint(_list_key_secrets(own_steps))


def _list_key_secrets(steps: Iterable[Step]) -> Iterator[str]:
    for step in steps:
        if isinstance(step, ReleaseStep):
            yield from (product.ref.name for product in step.produces if product.private)
        elif isinstance(step, KeysStep) and not isinstance(step, PasswordsStep):
            yield step.name


class _MissingKey(NamedTuple):
    """A missing Secret with a private key, the release of its node, and whether that release is installed."""

    secret: Produced
    release: str
    is_installed: bool


def _find_missing_keys(proposal: DraftProposal, organization: Organization, steps: Sequence[Step]) -> list[_MissingKey]:
    """Return the missing Secrets of each node that had keys, skipping Secrets that can be derived from others.

    A deployment cannot bring such a Secret back. If the node's release is installed, its Jobs have completed and will
    not run again. If it is not installed, they would generate a different key.

    Only a key that has existed can be missing (see `key_evidence`).
    """
    running = proposal.running
    namespace = proposal.namespace_of(organization)
    # In a shared cluster, the deployment that has finished may be the other operator's.
    is_shared = any(one.cluster == organization.cluster and not one.managed for one in proposal.network.organizations)
    is_finished = running.has_finished_deployment and not is_shared
    known_secrets = None if is_finished else _list_known_secrets(proposal, organization)
    record = platform(proposal.network.platform.type)
    installed = namespace.releases
    secret_data = read_secret_data(namespace.secrets)
    missing_keys: dict[str, _MissingKey] = {}

    def is_missing(secret: str) -> bool:
        if secret in secret_data or secret in missing_keys:
            return False
        return not (record.derived_secrets and record.derived_secrets(secret, secret_data))

    # reversed, because the genesis also produces the keys of nodes that have their own releases
    for step in reversed(select_releases(steps, organization.name)):
        revisions = installed.get(step.release, ())
        # on platforms that derive Secrets, no Job recreates an individual public key
        secrets = _list_node_secrets(step, steps, with_public=record.derived_secrets is not None)
        is_installed = _is_deployed(revisions)
        if not is_installed:
            secrets = _select_expected_secrets(secrets, revisions, known_secrets)
        missing = [secret for secret in secrets if is_missing(secret.ref.name)]
        if missing and not (is_installed and has_unfinished_jobs(running, step)):
            for secret in _select_existed(proposal, step, missing, revisions):
                missing_keys.setdefault(secret.ref.name, _MissingKey(secret, step.release, is_installed))
    return list(missing_keys.values())


def _select_existed(
    proposal: DraftProposal, step: ReleaseStep, secrets: Sequence[Produced], revisions: Sequence[Record]
) -> Sequence[Produced]:
    """Return the Secrets that the records list, or that the installed revision of their release has created."""
    running = proposal.running
    founding = stored_records.select_founding(running.records.values())
    evidence = collect_key_evidence(founding, proposal.command.planner)
    is_installed = _is_deployed(revisions)
    existed = [secret for secret in secrets if evidence.has_existed(step, secret, is_installed=is_installed)]
    if len(existed) == len(secrets) or not is_installed:
        return existed
    values = running.answer(ReleaseValues(step.cluster, str(step.namespace), revisions[-1].secret))
    return secrets if has_values(values, step.values) else existed


def _list_node_secrets(step: ReleaseStep, steps: Iterable[Step], *, with_public: bool) -> list[Produced]:
    """Return the key Secrets that a release's Jobs create, plus those that bevel-tui creates for it."""
    created = [product for product in step.produces if product.ref.kind == "Secret" and not product.within]
    prepared = {other.id: other for other in steps if isinstance(other, KeysStep)}
    needed = [prepared[need] for need in step.needs if need in prepared]
    return [
        *(product for product in created if product.private or with_public),
        *(Produced(ObjectRef("v1", "Secret", keys.name, keys.namespace), keep=True) for keys in needed),
    ]


def _select_expected_secrets(
    secrets: Iterable[Produced], revisions: Sequence[Record], known_secrets: Collection[str] | None
) -> list[Produced]:
    """Return the Secrets that should still exist even though their release is not deployed.

    `known_secrets` names the Secrets that are known to have existed. It is None if the last deployment finished.
    """
    kept = [secret for secret in secrets if secret.keep]
    if known_secrets is not None:
        return [secret for secret in kept if secret.ref.name in known_secrets]
    return [] if revisions else kept


def _is_deployed(revisions: Sequence[Record]) -> bool:
    return bool(revisions) and revisions[-1].status == "deployed"


def has_unfinished_jobs(running: ObservedState, step: ReleaseStep, *, with_hooks: bool = True) -> bool:
    """Return whether the release has a Job that exists but has not succeeded."""
    jobs = [running.find(step.cluster, ref) for ref in list_rendered(step, "Job", with_hooks=with_hooks)]
    return any(job is not None and evaluate_readiness("Job", job).state != "ready" for job in jobs)


def is_failed_genesis(proposal: PlannedProposal, step: ReleaseStep) -> bool:
    """Return whether `step` is a new network's genesis release that was deployed but did not create a genesis."""
    network = proposal.network
    first = founder(proposal.network)
    if proposal.former_state is not None or proposal.new_record is None or step.organization != first.name:
        return False
    is_genesis = any(each.role == "genesis" and each.name == step.release for each in releases(network, first))
    return is_genesis and first.state == "new" and not has_genesis(network, proposal.running)


def is_deployed(running: ObservedState, steps: Iterable[Step]) -> bool:
    """Return whether all of this operator's ledger releases among `steps` are deployed."""
    ledger = [step for step in select_releases(steps) if step.origin == "ledger"]
    histories = apply_to_each(running.revisions, filter(running.is_own, ledger))
    return bool(histories) and all(map(_is_deployed, histories))


def find_unrecorded(proposal: DraftProposal) -> frozenset[str]:
    """Return the organizations that may have lost keys, in a network that has no recorded state.

    The only evidence that such a network was deployed is its data: volumes with its fingerprint, or releases that
    depend on the keys. A missing organization could also be new, but there is no record to confirm that.
    """
    own = proposal.own_organizations
    steps = proposal.plan.steps
    has_records = proposal.running.has_records
    absent = {
        org.name for org in select_each(lambda org: not has_keys(proposal.namespace_of(org), org.name, steps), own)
    }
    if has_records and not absent:
        return frozenset()
    marked = [org for org in own if _list_claim_marks(proposal, org)]
    if marked and not has_records:
        return frozenset(absent | {org.name for org in marked if _is_missing_marked_keys(proposal, org)})
    return _select_previously_deployed(proposal, absent, marked)


def _select_previously_deployed(
    proposal: DraftProposal, absent: set[str], marked: Sequence[Organization]
) -> frozenset[str]:
    """Return the `absent` organizations that once existed. The `marked` ones have volumes with a fingerprint."""
    former = {org.name for org in marked} | _find_known_to_others(proposal, proposal.plan.steps)
    if marked:  # volumes only get a fingerprint once a genesis exists
        former.add(founder(proposal.network).name)
    if len(absent) < len(proposal.network.organizations):
        former |= {name for name in absent if _has_deployed_dependents(proposal, name)}
    return frozenset(absent & former)


def has_unrecorded_bevel_defaults(network: Network, running: ObservedState) -> bool:
    """Return whether the network has no records, but Helm shows that it is running with Bevel's defaults."""
    if running.has_records:
        return False
    try:
        found = list_newest_revisions(network, running).values()
    except Forbidden:  # the permission check reports all missing permissions later
        return False
    newest = [revision for revisions in found for revision in revisions if revision.network == network.name]
    return bool(newest) and not any(revision.has_current_defaults for revision in newest)


def _is_missing_marked_keys(proposal: DraftProposal, organization: Organization) -> bool:
    """Return whether any Secret listed in the fingerprints on the organization's volumes is missing."""
    return not proposal.namespace_of(organization).secret_names.issuperset(_list_known_secrets(proposal, organization))


def _list_claim_marks(proposal: DraftProposal, organization: Organization) -> list[fingerprints.Fingerprint]:
    """Return this network's fingerprints from an organization's volumes."""
    claims = map(KubeObject, proposal.namespace_of(organization).claims)
    steps = select_releases(proposal.plan.steps, organization.name)
    own_refs = {ref for step in steps for ref in proposal.running.claims_of(step)}
    marks = [fingerprints.read_mark(claim) for claim in claims if claim.ref in own_refs and not claim.is_being_deleted]
    return [keys for network, keys in marks if network == proposal.network.name]


def _has_deployed_dependents(proposal: DraftProposal, organization: str) -> bool:
    """Return whether another organization has a deployed release that depends on this organization's steps."""
    running = proposal.running
    steps = proposal.plan.steps
    later_ids = add_dependent_ids(map_needs(steps), (step.id for step in steps if step.organization == organization))
    for step in select_releases(steps):
        is_of_others = step.organization not in {None, organization} and step.cluster in running.clusters
        if is_of_others and step.id in later_ids and any(r.status == "deployed" for r in running.revisions(step)):
            return True
    return False
