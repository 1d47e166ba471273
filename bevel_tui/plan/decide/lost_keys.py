"""The keys and the genesis that a deployment would create again, although the network's record knows them.

The ledger would not know the new keys. This module finds the facts, and `loss_gate` has the ways out.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import replace
from typing import NamedTuple

from bevel_tui.network import membership
from bevel_tui.network.change_rules import is_in_genesis
from bevel_tui.network.model import Network, Organization
from bevel_tui.network.permanent_facts import predict_facts
from bevel_tui.network.services import list_ledger_nodes, list_services
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.ownership import awaited_steps
from bevel_tui.plan.running import cluster_identities, fingerprints, stored_records
from bevel_tui.plan.running.mounted_objects import find_mounted, read_secret_data
from bevel_tui.plan.running.past import has_genesis, list_newest_revisions
from bevel_tui.plan.running.questions import ImportedBundles
from bevel_tui.plan.running.running import Forbidden, Running, RunningNamespace, apply_to_each
from bevel_tui.platforms.common.organizations import founder, namespace_of
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.common.step_ids import release_id
from bevel_tui.platforms.names_and_ports import nodes, releases
from bevel_tui.platforms.registry import platform
from bevel_tui.records.effects import GENESIS, Effect, Fact
from bevel_tui.records.kubernetes.readiness import is_being_deleted, judge_readiness
from bevel_tui.records.objects import (
    get_name,
    ref_of,
)
from bevel_tui.records.steps import (
    HandoffStep,
    KeysStep,
    ObjectRef,
    PasswordsStep,
    Produced,
    ReleaseStep,
    Step,
)
from bevel_tui.records.text.shell import quoted

#: roles of nodes that other nodes do not know by their keys
_REPLACEABLE = frozenset({"member", "peer"})


_EVERYTHING = "its releases and keys are"


def find_losses(proposal: Proposal, past: PermanentFacts, steps: Iterable[Step]) -> tuple[Effect, ...]:
    """Return the losses of this operator's organizations. `steps` are those of the past's plan.

    An organization that the preset moves to another place is not included.
    """
    running, network, steps = proposal.running, proposal.network, tuple(steps)
    former_places = {each.name: (each.cluster, namespace_of(past.applied, each)) for each in past.applied.organizations}
    known_to_others = _find_known_to_others(proposal, steps)
    candidates = [
        organization
        for organization in proposal.own_organizations
        if organization.name in {*past.created, *known_to_others}
        and former_places.get(organization.name) == (organization.cluster, namespace_of(network, organization))
    ]
    steps = _list_steps_with_keys(proposal, steps)
    found = apply_to_each(lambda organization: _examine_organization(proposal, past, organization, steps), candidates)
    losses = [loss for own_losses in found for loss in own_losses]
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
    recorded_uids = stored_records.recall_uids(running.records)
    is_all_gone = sum(loss.subject == _EVERYTHING for loss in losses) == len(candidates)
    losses = _add_unknown_clusters(running, mark_listed(losses, past, network), recorded_uids)
    is_presumed = is_all_gone and set(running.identities.values()).isdisjoint(recorded_uids.values())
    return tuple(loss.with_facts({Fact.PRESUMED: is_presumed}) for loss in losses)


def find_bound_by_genesis(proposal: Proposal, past: PermanentFacts) -> frozenset[str]:
    """Return the organizations whose keys are in the genesis of a first deployment that has not completed.

    A run names the organizations with keys only at its end, so a killed one has bound keys that no record knows.
    """
    founding, first = past.founding, founder(past.founding)
    unknown = {each.name for each in founding.organizations if each.managed} - past.created - {first.name}
    if past.is_complete or past.completed is not None or not unknown or not proposal.running.has_records:
        return frozenset()
    namespace = namespace_of(founding, first)
    needed = {release_id(first.cluster, namespace, r.name) for r in releases(founding, first) if r.role == "genesis"}
    sources = set()
    for step in reversed(
        proposal.command.planner(founding, predict_facts(PermanentFacts(founding, founding), founding)).steps
    ):
        if step.id in needed:  # needs precede the steps that have them
            needed.update(step.needs)
            sources.add(step.organization)
    rules = platform(founding.platform.type).change_rules()
    return frozenset(
        name
        for name in unknown & sources
        if is_in_genesis(past, name) or _is_listed(past, name) or (rules and rules.bound(past, name))
    )


def _list_steps_with_keys(proposal: Proposal, steps: tuple[Step, ...]) -> tuple[Step, ...]:
    """Return the steps whose keys must exist. `steps` are those of the last deployment."""
    inventories = [stored for stored in proposal.running.records.values() if stored.inventory]
    if inventories and all(
        stored.inventory_backup for stored in inventories
    ):  # the backup may be older than some nodes
        known_ids = {step.id for step in steps}
        steps += tuple(s for s in proposal.plan.steps if s.id not in known_ids and not isinstance(s, PasswordsStep))
    # An interrupted `close` has recorded organizations as closed that have no passwords yet.
    return tuple(
        s for s in steps if not isinstance(s, PasswordsStep) or (s.protects_keys and not proposal.command.close)
    )


def _find_known_to_others(proposal: Proposal, steps: Sequence[Step]) -> set[str]:
    """Return this operator's organizations whose certificates the ledger has according to imported bundles.

    An operator who has lost its cluster has no other sign of this.
    """
    network = proposal.network
    own_names = {each.name for each in network.organizations if each.managed} - {founder(network).name}
    has_others = not all(each.managed for each in network.organizations)
    if proposal.running.has_records or not has_others or not platform(network.platform.type).members_in_genesis:
        return set()
    received = proposal.running.answer(ImportedBundles(network.name))
    awaited, known_names = awaited_steps(steps), set()
    for name in own_names:
        users = {s.id for s in steps if isinstance(s, HandoffStep) and (s.crossing, s.organization) == ("export", name)}
        for step in steps:  # needs precede the steps that have them
            if not step.managed and not users.isdisjoint(step.needs):
                users.add(step.id)
        reports = [step_id in received.done for step_id in users & awaited.keys()]
        # after changes of the members, the genesis may contain an organization that has left and now joins anew
        if any(reports) and (all(reports) or not received.founding):
            known_names.add(name)
    return known_names


def _add_unknown_clusters(running: Running, losses: Iterable[Effect], recorded_uids: Mapping[str, str]) -> list[Effect]:
    """Add the use of a cluster that the network has not used before. A context of another known cluster is no loss."""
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


def mark_listed(losses: Collection[Effect], past: PermanentFacts, wanted: Network) -> list[Effect]:
    """Mark the lost organizations whose nodes the ledger lists by name, if the other nodes can admit new ones.

    `wanted` is the Network to deploy. A ledger with 3f + 1 nodes tolerates f failures. Nodes that have left the network count as failed.
    """
    listed_nodes = _find_listed_nodes(past.founding) | _find_listed_nodes(past.applied)
    lost_names = {loss.organization for loss in losses if loss.action == "create-keys"}
    failed_nodes = listed_nodes - {(name, node) for name, node in _find_listed_nodes(wanted) if name not in lost_names}
    if len(failed_nodes) > (len(listed_nodes) - 1) // 3:
        return list(losses)
    joining_count = sum(name in lost_names for name, _ in listed_nodes)
    spare = max((len(listed_nodes) + joining_count - 1) // 3 - len(failed_nodes), 0)
    marked = []
    for loss in losses:
        own_nodes = ", ".join(sorted(node for name, node in listed_nodes if name == loss.organization))
        words = {**loss.words, "nodes": own_nodes, "spare": f"{spare or 'no'} other node{'s' if spare > 1 else ''}"}
        can_rejoin = own_nodes and Fact.IN_VAULT not in loss.facts and loss.organization != founder(past.founding).name
        marked.append(
            replace(loss, facts=loss.facts | Fact.LISTED, words=words)
            if loss.action == "create-keys" and can_rejoin
            else loss
        )
    return marked


def _find_listed_nodes(network: Network) -> set[tuple[str, str]]:
    """Return the nodes that the ledger lists by name, each with its organization."""
    listed_roles = platform(network.platform.type).listed_roles
    return {
        (organization.name, release.name) for organization, release in nodes(network) if release.role in listed_roles
    }


def _examine_organization(
    proposal: Proposal, past: PermanentFacts, organization: Organization, steps: Sequence[Step]
) -> list[Effect]:
    """Return what the organization has lost."""
    name, in_vault = organization.name, proposal.network.vault is not None
    if not has_keys(proposal.namespace_of(organization), name, steps):
        lost = _describe_loss(proposal, past, organization, _EVERYTHING, f"contains nothing that belongs to {name}")
        if _is_name_taken(past, organization) and lost.name != GENESIS:
            return [replace(lost, facts=lost.facts | Fact.NAME_TAKEN, consents=frozenset())]
        is_readmitted = Fact.IN_LEDGER in lost.facts and not in_vault and name not in proposal.command.allowed
        if is_readmitted and not _keeps_consensus_without(past, name):  # nobody could remove it and add it again
            return [replace(lost, name=GENESIS, consents=frozenset({GENESIS}))]
        return [lost]
    first = founder(past.founding)
    has_genesis_release = name == first.name and any(each.role == "genesis" for each in releases(past.founding, first))
    if has_genesis_release and not has_genesis(past.founding, proposal.running):
        return [_describe_loss(proposal, past, organization, "the genesis is", "lacks its genesis")]
    if in_vault or organization.state != "new":  # others may have keys with names of their own
        return []
    return _list_lost_secrets(proposal, past, organization, steps)


def _describe_loss(
    proposal: Proposal, past: PermanentFacts, organization: Organization, subject: str, lack: str
) -> Effect:
    record, cluster = platform(proposal.network.platform.type), proposal.running.clusters[organization.cluster]
    name, rules, in_vault = organization.name, record.change_rules(), proposal.network.vault is not None
    consent = GENESIS if (_is_listed(past, name) or is_in_genesis(past, name)) and not in_vault else name
    is_dispensable = record.members_in_genesis and consent == GENESIS and name != founder(past.founding).name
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
            Fact.IN_LEDGER: rules and rules.bound(past, name),
            Fact.IN_VAULT: in_vault,
            Fact.DISPENSABLE: is_dispensable,
            Fact.REMOVABLE: is_dispensable and _can_be_removed(past, name),
        }
    )


def _list_lost_secrets(
    proposal: Proposal, past: PermanentFacts, organization: Organization, steps: Sequence[Step]
) -> list[Effect]:
    """Return the single keys that an organization has lost, or one loss if all its keys would be created again."""
    name, namespace, is_listed = (
        organization.name,
        proposal.namespace_of(organization),
        _is_listed(past, organization.name),
    )
    replaceable_releases = {
        release.name
        for network in (proposal.network, past.applied)
        for release in releases(network, organization)
        if release.role in _REPLACEABLE and not platform(proposal.network.platform.type).members_in_genesis
    }
    losses = []
    for key in _find_missing_keys(proposal, organization, steps):
        if key.is_installed and find_mounted(namespace.cluster, namespace.pods, key.secret) is not None:
            continue  # the deployment creates it again
        secret = key.secret.ref.name
        lost = _describe_loss(proposal, past, organization, f"Secret {secret} is", f"lacks Secret {secret}")
        anew = key.release if key.release in replaceable_releases or not key.is_installed else lost.name
        may_begin_anew = anew == GENESIS or Fact.IN_LEDGER not in lost.facts  # no new ledger contains old certificates
        if is_listed and not key.is_installed:
            return [lost]  # nobody accepts new keys
        if anew == lost.name and anew in proposal.command.allowed and may_begin_anew:
            return [lost]  # all that depends on it is created anew
        outcome = f"recreates {anew} with new keys and empty volumes" if key.is_installed else f"gives {anew} new keys"
        is_rebuilt = key.is_installed and anew == key.release
        facts = {
            Fact.IN_LEDGER: Fact.IN_LEDGER in lost.facts and anew == name,
            Fact.NAME_TAKEN: _is_name_taken(past, organization),
            Fact.LISTED: is_listed and name != founder(past.founding).name,
        }
        losses.append(
            replace(
                lost.with_facts(facts),
                action="replace-key",
                steps=(release_id(organization.cluster, namespace.name, key.release),) if is_rebuilt else (),
                consents=frozenset({secret, anew}),
                name=anew,
                words={**lost.words, "secret": secret, "release": key.release, "effect": outcome},
            )
        )
    return losses


def _is_listed(past: PermanentFacts, organization: str) -> bool:
    return any(name == organization for name, _ in _find_listed_nodes(past.applied))


def _is_name_taken(past: PermanentFacts, organization: Organization) -> bool:
    """Whether the ledger knows the organization's legal name, and refuses it with other keys."""
    former_subjects = {former.name: former.subject for former in past.applied.organizations}
    return (
        platform(past.founding.platform.type).keeps_names
        and former_subjects.get(organization.name) == organization.subject
    )


def _keeps_consensus_without(past: PermanentFacts, name: str) -> bool:
    others = {node for node in list_ledger_nodes(past.applied) if node.organization != name}
    return all(service.quorum.is_met(others) for service in list_services(past.applied) if service.kind == "consensus")


def _can_be_removed(past: PermanentFacts, name: str) -> bool:
    """Whether the other organizations can take the certificates of this one out of the ledger."""
    rules = platform(past.founding.platform.type).change_rules()
    others = tuple(organization for organization in past.applied.organizations if organization.name != name)
    without = past.applied.model_copy(update={"organizations": others})
    if rules is None or not membership.keeps_quorum(past, without):
        return False
    return rules.bound(predict_facts(past, without), name) is None


def _recall_secrets(proposal: Proposal, organization: Organization) -> set[str]:
    """Return the Secrets of the present plan that an organization's fingerprint proves to have existed."""
    running = proposal.running
    if running.has_records:
        known = [stored_records.recall_fingerprints(running.records).get(organization.name, {})]
    else:
        known = _list_claim_marks(proposal, organization)
    steps = [step for step in proposal.plan.steps if step.organization == organization.name]
    planned = {product.ref.name for step in steps if isinstance(step, ReleaseStep) for product in step.produces}
    planned |= {step.name for step in steps if isinstance(step, KeysStep)}
    proven = planned & {name for fingerprint in known for name in fingerprints.list_secrets(fingerprint)}
    if proven and running.has_records:  # a fingerprint has no passwords, but keys are written after theirs
        proven |= {step.name for step in steps if isinstance(step, PasswordsStep) and step.protects_keys}
    return proven


def has_keys(namespace: RunningNamespace, organization: str, steps: Iterable[Step]) -> bool:
    """Whether an organization has releases or private keys. Those in a namespace that is being deleted do not count.

    `steps` contain those of the organization.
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
    if namespace.manifest is None or is_being_deleted(namespace.manifest):
        return False
    return not installed.isdisjoint(namespace.releases) or any(get_name(secret) in keys for secret in namespace.secrets)


class _MissingKey(NamedTuple):
    """A missing Secret with a private key, and the release of its node. `is_installed`: the release exists."""

    secret: Produced
    release: str
    is_installed: bool


def _find_missing_keys(proposal: Proposal, organization: Organization, steps: Sequence[Step]) -> list[_MissingKey]:
    """Return the first missing Secret of each node that had keys, if it does not follow from others.

    An installed release does not create it again, because its Jobs are complete. A release that is gone would create
    another one. It may never have had keys, unless the last deployment has ended or a fingerprint proves them.
    """
    running, namespace = proposal.running, proposal.namespace_of(organization)
    is_complete = running.has_inventory and not running.pending_checks
    known_secrets = None if is_complete else _recall_secrets(proposal, organization)
    derived_secrets = platform(proposal.network.platform.type).derived_secrets
    derive = derived_secrets or (lambda name, secrets: None)
    own_releases = [step for step in steps if isinstance(step, ReleaseStep) and step.organization == organization.name]
    prepared_keys = {
        step.id: Produced(ObjectRef("v1", "Secret", step.name, step.namespace), keep=True)
        for step in steps
        if isinstance(step, KeysStep)
    }
    installed, secret_data = namespace.releases, read_secret_data(namespace.secrets)
    missing_keys: dict[str, _MissingKey] = {}
    for step in reversed(own_releases):  # the genesis also produces keys of nodes, which have their own releases
        is_installed = step.release in installed and installed[step.release][-1].status == "deployed"
        if not is_installed and step.release in installed and known_secrets is None:
            continue
        products = [
            product
            for product in step.produces
            if product.ref.kind == "Secret"
            and (product.private or derived_secrets)  # then no Job creates a single public key again
            and not product.within
            and (is_installed or product.keep)
        ]
        products += [prepared_keys[need] for need in step.needs if need in prepared_keys]
        if not is_installed and known_secrets is not None:
            products = [product for product in products if product.ref.name in known_secrets]
        absent = (product for product in products if product.ref.name not in secret_data.keys() | missing_keys.keys())
        missing = next((product for product in absent if not derive(product.ref.name, secret_data)), None)
        if missing is not None and (not is_installed or _are_jobs_done(running, step)):
            missing_keys[missing.ref.name] = _MissingKey(missing, step.release, is_installed)
    return list(missing_keys.values())


def _are_jobs_done(running: Running, step: ReleaseStep) -> bool:
    jobs = [running.find(step.cluster, item.ref) for item in step.expects if item.ref.kind == "Job"]
    return all(job is None or judge_readiness("Job", job).state == "ready" for job in jobs)


def has_failed_to_found(proposal: Proposal, step: ReleaseStep) -> bool:
    """Whether `step` is the deployed genesis release of a new network, and has ended without creating anything."""
    network, first = proposal.network, founder(proposal.network)
    if proposal.former_state is not None or proposal.new_record is None or step.organization != first.name:
        return False
    is_genesis = any(each.role == "genesis" and each.name == step.release for each in releases(network, first))
    return is_genesis and first.state == "new" and not has_genesis(network, proposal.running)


def is_deployed(running: Running, steps: Iterable[Step]) -> bool:
    """Whether all of these ledger releases are deployed, as far as this operator manages them."""
    own_steps = [
        step
        for step in steps
        if isinstance(step, ReleaseStep)
        and step.origin == "ledger"
        and step.managed
        and step.cluster in running.clusters
    ]
    found = apply_to_each(running.revisions, own_steps)
    return bool(found) and all(revisions and revisions[-1].status == "deployed" for revisions in found)


def find_unrecorded(proposal: Proposal) -> frozenset[str]:
    """Return the organizations that may have lost keys, in a network without a past.

    Only its data shows that such a network was deployed: volumes with its fingerprint, or releases that need the keys.
    An absent organization may also be new, but no record says so.
    """
    own, steps, has_records = proposal.own_organizations, proposal.plan.steps, proposal.running.has_records
    presence = apply_to_each(lambda each: has_keys(proposal.namespace_of(each), each.name, steps), own)
    absent = {each.name for each, is_present in zip(own, presence, strict=True) if not is_present}
    if has_records and not absent:
        return frozenset()
    marked = [each for each in own if _list_claim_marks(proposal, each)]
    if marked and not has_records:
        return frozenset(absent | {each.name for each in marked if _lacks_marked_keys(proposal, each)})
    lost = absent & {each.name for each in marked}
    if marked:  # volumes only get a fingerprint when a genesis exists
        lost |= absent & {founder(proposal.network).name}
    lost |= absent & _find_known_to_others(proposal, steps)
    if len(absent) < len(proposal.network.organizations):
        lost |= {name for name in absent if _is_needed(proposal, name)}
    return frozenset(lost)


def has_unrecorded_bevel_defaults(network: Network, running: Running) -> bool:
    """Whether only Helm's records show that the network runs, and that it has the defaults of Bevel."""
    if running.has_records:
        return False
    try:
        found = list_newest_revisions(network, running).values()
    except Forbidden:  # the review of permissions reports all that the user lacks
        return False
    newest = [revision for revisions in found for revision in revisions if revision.network == network.name]
    return bool(newest) and not any(revision.has_current_defaults for revision in newest)


def _lacks_marked_keys(proposal: Proposal, organization: Organization) -> bool:
    """Whether a Secret is missing with which the organization's volumes were written."""
    present = {get_name(secret) for secret in proposal.namespace_of(organization).secrets}
    return bool(_recall_secrets(proposal, organization) - present)


def _list_claim_marks(proposal: Proposal, organization: Organization) -> list[fingerprints.Fingerprint]:
    """Return this network's fingerprints on the volumes of an organization."""
    claims = [claim for claim in proposal.namespace_of(organization).claims if not is_being_deleted(claim)]
    steps = [
        step for step in proposal.plan.steps if isinstance(step, ReleaseStep) and step.organization == organization.name
    ]
    own_claims = {claim for step in steps for claim in proposal.running.claims_of(step)}
    marks = [fingerprints.read_mark(claim) for claim in claims if ref_of(claim) in own_claims]
    return [keys for network, keys in marks if network == proposal.network.name]


def _is_needed(proposal: Proposal, organization: str) -> bool:
    """Whether releases of others are deployed that are only installed after those of an organization."""
    after = {step.id for step in proposal.plan.steps if step.organization == organization}
    for step in proposal.plan.steps:  # needs precede the steps that have them
        if not after.isdisjoint(step.needs):
            after.add(step.id)
    return any(
        revision.status == "deployed"
        for step in proposal.plan.steps
        if isinstance(step, ReleaseStep) and step.id in after and step.organization not in {None, organization}
        if step.cluster in proposal.running.clusters
        for revision in proposal.running.revisions(step)
    )
