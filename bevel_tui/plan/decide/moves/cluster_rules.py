"""Check that the context of each cluster in the preset still points to the cluster in the network's records.

A context can be repointed, and the same preset can be used for staging and production. Every command that changes
clusters therefore runs these checks first.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from dataclasses import replace

from bevel_tui.network.model import Network, Organization
from bevel_tui.plan.decide.identity.expected_ledger import list_mixed_ledgers
from bevel_tui.plan.decide.keys.lost_keys import has_keys
from bevel_tui.plan.decide.moves.placement_rules import list_misplacements
from bevel_tui.plan.decide.obsolete_releases import RemovalSteps
from bevel_tui.plan.decide.proposal import DraftProposal, PlannedProposal
from bevel_tui.plan.observed import cluster_identities, fingerprints, stored_records
from bevel_tui.plan.observed.observed_state import ObservedState, pair_each
from bevel_tui.plan.observed.questions import FormerCluster
from bevel_tui.plan.removal_order import cluster_of
from bevel_tui.platforms.common.organizations import domain_of, founder, namespace_of
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.records.effects import Effect
from bevel_tui.records.errors import BevelError
from bevel_tui.records.steps import Step
from bevel_tui.text.address_names import is_placeholder
from bevel_tui.text.shell import quoted

#: platform settings that distinguish one ledger from another
_LEDGER_SETTINGS = ("type", "consensus", "chain_id", "network_id", "chain")


def list_wrong_clusters(proposal: PlannedProposal) -> list[Effect]:
    """Return an effect for each connected cluster that is not the recorded one.

    A replacement for a lost cluster is accepted if it is empty, or holds restored records or the recorded keys.
    """
    running = proposal.running
    recorded = running.placement.uids
    effects = []
    for name, cluster in running.clusters.items():
        running.require_identity(name)
        stored = running.records_in(name)
        if stored.is_restored or name in running.namesakes:
            continue
        # a user who may not read the UID can still see the cluster name under which the records were stored
        uid = running.identities.get(name) or recorded.get(stored.name_cluster(""), "")
        subject = cluster_identities.describe_other_cluster(name, uid, recorded)
        if subject and (subject != cluster_identities.UNKNOWN or _has_unverified_data(proposal, name)):
            words = {"network": running.network, "context": quoted(cluster.context)}
            effects.append(Effect(action="use-cluster", subject=subject, cluster=name, words=words))
    effects = [*list_misplacements(proposal), *effects]
    return effects if effects or proposal.command.goal.only_copies else list_mixed_ledgers(proposal)


def list_other_ledger(proposal: PlannedProposal) -> list[Effect]:
    """Return an effect for each difference between the preset's ledger and the deployed one.

    With a single cluster, this is the only way to detect a different network with the same name.
    """
    if proposal.former_state is None:
        return []
    running = _identify_ledger(proposal.former_state.founding)
    wanted = _identify_ledger(proposal.network)
    differences = [
        f"{name} is {value} in the preset, but {running[name]} in the clusters"
        for name, value in wanted.items()
        if running.get(name, value) != value
    ]
    contexts = " ".join(f"--context {quoted(each.context)}" for each in proposal.running.clusters.values())
    words = {"network": proposal.network.name, "contexts": contexts}
    return [Effect(action="use-ledger", subject=difference, words=words) for difference in differences]


def _identify_ledger(network: Network) -> dict[str, object]:
    first = founder(network)
    marks = {f"platform.{name}": getattr(network.platform, name, None) for name in _LEDGER_SETTINGS}
    marks["the first organization"] = first.name
    domain = domain_of(network, first)
    if not is_placeholder(domain):
        marks[f"the domain of {first.name}"] = domain
    return {name: value for name, value in marks.items() if value is not None}


def _has_unverified_data(proposal: PlannedProposal, cluster: str) -> bool:
    """Return whether a cluster with an unexpected UID holds keys that cannot be verified as this network's."""
    running = proposal.running
    recorded_state = proposal.former_state
    if (
        recorded_state is None or running.records_in(cluster).founding
    ):  # these records already agree with those in the other clusters
        return False
    return any(
        _is_unverified(proposal, recorded_state.applied, org)
        for org in running.select_own(recorded_state.applied)
        if org.cluster == cluster
    )


def _is_unverified(proposal: PlannedProposal, applied: Network, organization: Organization) -> bool:
    name = organization.name
    cluster = organization.cluster
    keys = stored_records.load_recorded_fingerprints(proposal.running.records).get(name, {})
    if keys and any((user.name, user.cluster) == (name, cluster) for user in proposal.data_users):
        return False  # `network_state` compares these keys and offers an override
    namespace = proposal.running.namespace(cluster, namespace_of(applied, organization))
    return has_keys(namespace, name, proposal.former_steps) and not fingerprints.matches(keys, namespace.secrets)


def list_renamed_clusters(
    network: Network, steps: Sequence[Step], recorded_state: PermanentFacts, running: ObservedState
) -> list[Effect]:
    """Return an effect for each cluster that the preset appears to rename.

    A new cluster counts as renamed if it has the UID or the restored keys of a cluster that the preset has dropped.
    """
    previous_names = {cluster.name for cluster in recorded_state.applied.clusters}
    dropped = previous_names - {cluster.name for cluster in network.clusters}
    added = running.clusters.keys() - previous_names
    if not dropped or not added:
        return []
    renamed = _match_identities(running, added, dropped)
    dropped_cluster_by_org = {
        org.name: org.cluster for org in recorded_state.applied.organizations if org.cluster in dropped
    }
    for org in running.select_own(network):
        if (
            org.cluster in added
            and org.name in dropped_cluster_by_org
            and _has_restored_keys(network, org, steps, running)
        ):
            renamed.setdefault(org.cluster, dropped_cluster_by_org[org.name])
    return [Effect(action="rename-cluster", cluster=name, words={"former": renamed[name]}) for name in sorted(renamed)]


def _match_identities(running: ObservedState, added: Collection[str], dropped: Collection[str]) -> dict[str, str]:
    """Map each added cluster that has the UID of a dropped cluster to that cluster's name."""
    recorded = {uid: name for name, uid in running.placement.uids.items() if name in dropped}
    return {name: recorded[uid] for name, uid in running.identities.items() if name in added and uid in recorded}


def _has_restored_keys(network: Network, org: Organization, steps: Sequence[Step], running: ObservedState) -> bool:
    stored = running.records[org.cluster]
    is_moving = stored.inventory and not stored.inventory_backup  # an interrupted move
    return not is_moving and has_keys(running.namespace(org.cluster, namespace_of(network, org)), org.name, steps)


def require_former_clusters(proposal: DraftProposal, recorded_state: PermanentFacts, removals: RemovalSteps) -> None:
    """Raise BevelError if a cluster that the preset has dropped is unreachable but still has steps to remove."""
    running = proposal.running
    names = {cluster_of(step) for step in removals.steps} - running.clusters.keys() - proposal.attendance.lost_clusters
    if not proposal.command.goal.runs_preset:  # `destroy --as` leaves the other organizations' clusters alone
        organizations = recorded_state.applied.organizations
        needed = {one.cluster for one in organizations if one.name not in proposal.other_names}
        names -= {one.cluster for one in organizations} - needed

    def find_failure(name: str) -> BevelError | None:
        try:
            return running.answer(FormerCluster(name, recorded_state.applied))
        except BevelError as error:
            return error

    failures = {name: error for name, error in pair_each(find_failure, sorted(names)) if error is not None}
    if failures:
        first = next(iter(failures.values()))
        flags = " ".join(f"--forget-cluster {name}" for name in failures)
        is_new = failures.keys().isdisjoint(cluster.name for cluster in recorded_state.deployed.clusters)
        condition = "To undo the unfinished change that added it" if is_new else "If the cluster no longer exists"
        raise BevelError(
            first.code,
            first.message,
            details=(f"The network still has components in {', '.join(failures)}, which the preset does not list.",),
            remedy=f"{first.remedy} {condition}, add: {flags}",
        )


def list_forgotten_clusters(proposal: PlannedProposal) -> dict[str, tuple[str, ...]]:
    """Map each cluster passed to ``--forget-cluster`` to the names of its organizations."""
    applied = proposal.former_state.applied if proposal.former_state is not None else proposal.network
    return {
        cluster.name: tuple(each.name for each in applied.organizations if each.cluster == cluster.name)
        for cluster in applied.clusters
        if cluster.name in proposal.attendance.lost_clusters
    }


def exclude_clusters(steps: Iterable[Step], clusters: Collection[str]) -> tuple[Step, ...]:
    """Return the steps that are not in any of the given clusters."""
    return tuple(step for step in steps if cluster_of(step) not in clusters)


def mark_gone(steps: Iterable[Step], clusters: Collection[str]) -> tuple[Step, ...]:
    """Return all the steps, with those in the given clusters marked as gone.

    They are kept because the ledger still lists their nodes, so rules must be able to look them up.
    """
    return tuple(replace(step, managed=False, is_gone=True) if cluster_of(step) in clusters else step for step in steps)
