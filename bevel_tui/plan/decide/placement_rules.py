"""Refuse a command that targets a copy or a former member of the network, and explain how to proceed.

Only a deployment may adopt a copy, because that is how a lost cluster is recovered and how a cluster is moved.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import NamedTuple

from bevel_tui.plan.decide import loss_gate
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.observed.observed_state import ObservedState, Question, pair_each
from bevel_tui.plan.observed.placement import NetworkSite, SiteStanding, Standing
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.records.effects import Effect, Fact
from bevel_tui.records.errors import BevelError
from bevel_tui.records.objects import Workload
from bevel_tui.records.text.shell import kubectl, quoted


class _Explanation(NamedTuple):
    problem: str
    remedy: str


_CLEAN_UP = "To empty only this cluster: bevel-tui cleanup {network} --context {context}{kubeconfig}"
_ADOPT = "If it replaces {cluster}, deploy first: bevel-tui deploy {network} --context {assignment}{kubeconfig}"
_EXPLANATIONS = {
    Standing.COPY: _Explanation(
        "Context {context} holds a copy of cluster {cluster} of network {network}.", f"{_CLEAN_UP}\n{_ADOPT}"
    ),
    Standing.UNCONFIRMED: _Explanation(
        "Context {context} was deployed as cluster {cluster} of network {network}, but no other cluster confirms the move.",
        f"{_ADOPT}\nOtherwise, select one of the live clusters with --context.\n{_CLEAN_UP}",
    ),
    Standing.DISPUTED: _Explanation(
        "The clusters of network {network} disagree about which one is {cluster}.",
        "Use the context where {cluster} is running now. Only if that is {context}, deploy with: "
        f"--context {{assignment}} --allow-destructive cluster/{{cluster}}\n{_CLEAN_UP}",
    ),
    Standing.RETIRED: _Explanation(
        "Cluster {cluster} of network {network} has moved away from context {context}.",
        "Use the context of the new cluster. To move back, restore a new backup into this one, then deploy "
        f"(docs/reference/moving.md).\n{_CLEAN_UP}",
    ),
    Standing.DROPPED: _Explanation(
        "Cluster {cluster} in context {context} is no longer part of network {network}.",
        f"Use the network's current preset, or select one of its clusters with --context.\n{_CLEAN_UP}",
    ),
    Standing.NAMESAKE: _Explanation(
        "Network {network} exists, but context {context} points to a cluster of another network with the same name.",
        "If the context is wrong, nothing is lost. Change the kubeconfig, or `context` for cluster {cluster} in the "
        "preset, to point to the previous cluster, then run the command again.",
    ),
}
#: a deployment turns clusters with these standings into members
_ADOPTABLE = (Standing.COPY, Standing.UNCONFIRMED, Standing.DROPPED)


@dataclass(frozen=True, slots=True)
class Predecessor:
    """A cluster that a deployment replaces, with its still running StatefulSets by namespace."""

    site: NetworkSite
    nodes: dict[str, list[str]]


@dataclass(frozen=True, slots=True)
class FindPredecessor(Question[Predecessor | None]):
    """Query for the cluster with this UID, if a context points to it and it still has the network's records.

    `kubeconfig` is a file to search in addition to the command's own kubeconfig.
    """

    network: str
    uid: str
    namespaces: tuple[str, ...]
    kubeconfig: str | None = None


def describe_outsider(outsider: SiteStanding, sites: Iterable[NetworkSite] = ()) -> Effect:
    """Return the effect of using a cluster that is not a member of the network.

    `sites` is searched for the context of the actual member.
    """
    site = outsider.site
    words = {
        "network": site.network,
        "context": quoted(site.context),
        "assignment": quoted(f"{site.cluster}={site.context}"),
        "kubeconfig": f" --kubeconfig {quoted(site.kubeconfig)}" if site.kubeconfig else "",
    }
    problem, remedy = (text.format(cluster=site.cluster, **words) for text in _EXPLANATIONS[outsider.standing])
    return Effect(
        action="use-cluster",
        subject=_describe_mismatch(outsider, sites),
        cluster=site.cluster,
        facts=Fact.CONTRADICTS_RECORDS,
        words={"problem": problem, "remedy": remedy},
    )


def _describe_mismatch(outsider: SiteStanding, sites: Iterable[NetworkSite]) -> str:
    site = outsider.site
    rival = outsider.rival
    witness = outsider.witness or outsider.site
    if outsider.standing is Standing.NAMESAKE:
        return f"the records in context {site.context} and those in the preset's other clusters don't list each other"
    if outsider.standing is Standing.DROPPED:
        return f"the preset stored in context {witness.context} has no cluster {site.cluster}"
    contexts = [other.context for other in sites if rival and other.identity == rival.uid]
    if rival is None or witness.homes.get(site.cluster) == rival:
        contexts.append(witness.stored_contexts.get(site.cluster, ""))
    context = next(iter(contexts), "")
    facts = (
        f"UID {rival.uid}" if rival else "",
        f"context {context}" if context not in ("", site.context) else "",
    )
    recorded = ", ".join(filter(None, facts))
    here = f"UID {site.uid}" if site.uid else "an unreadable UID"
    source = "its own records" if witness is site else f"the records in {witness.context}"
    return f"context {site.context} has {here}, but {source} list {site.cluster} with {recorded}"


def list_outsider_uses(running: ObservedState, accepted: Iterable[Standing] = ()) -> list[Effect]:
    """Return an effect for each connected cluster that holds the network's records but is not a member.

    Clusters whose standing is in `accepted` are skipped.
    """
    placement = running.placement
    names = placement.select(*_EXPLANATIONS.keys() - set(accepted))
    return [replace(describe_outsider(placement.standings[name]), cluster=name) for name in names]


def list_misplacements(proposal: Proposal) -> list[Effect]:
    """Return an effect for each copy or former member that the command is not allowed to adopt."""
    command = proposal.command
    running = proposal.running
    if not command.goal.uses_data or command.close:
        return list_outsider_uses(running)
    disputed = running.placement.select(Standing.DISPUTED)
    effects = [
        replace(effect, consents=frozenset({f"cluster/{effect.cluster}"})) if effect.cluster in disputed else effect
        for effect in list_outsider_uses(running, _ADOPTABLE)
    ]
    if command.scope == "plan" or loss_gate.evaluate(effects, command.allowed):
        return effects
    predecessors = find_predecessors(proposal)
    return effects + [_describe_duplicate_nodes(running, name, old) for name, old in predecessors.items() if old.nodes]


def find_predecessors(proposal: Proposal) -> dict[str, Predecessor]:
    """Return the reachable clusters that a deployment replaces, by cluster name."""
    running = proposal.running
    applied = proposal.former_state.applied if proposal.former_state else proposal.network

    def find(name: str) -> Predecessor | None:
        rival = running.placement.standings[name].rival
        if rival is None:
            return None
        namespaces = tuple(namespace_of(applied, org) for org in applied.organizations if org.cluster == name)
        kubeconfig = next((cluster.kubeconfig for cluster in applied.clusters if cluster.name == name), None)
        return running.answer(FindPredecessor(running.network, rival.uid, namespaces, kubeconfig))

    adopted = running.placement.select(Standing.COPY, Standing.UNCONFIRMED, Standing.DISPUTED)
    return {name: predecessor for name, predecessor in pair_each(find, adopted) if predecessor is not None}


def list_running_nodes(running: ObservedState, cluster: str, namespaces: Iterable[str]) -> dict[str, list[str]]:
    """Return the names of the StatefulSets that have a ready pod, by namespace. Namespaces with none are omitted."""

    def list_ready(namespace: str) -> list[str]:
        workloads = map(Workload, running.list_if_allowed(cluster, "apps/v1", "StatefulSet", namespace))
        return [workload.name for workload in workloads if workload.ready_replicas]

    return {namespace: names for namespace, names in pair_each(list_ready, namespaces) if names}


def format_stop_command(site: NetworkSite, nodes: Mapping[str, Sequence[str]]) -> str:
    """Return a shell command that stops the given StatefulSets, which are grouped by namespace."""
    return "; ".join(
        f"{kubectl(site.context, namespace, kubeconfig=site.kubeconfig)} scale --replicas=0 statefulset {' '.join(names)}"
        for namespace, names in nodes.items()
    )


def _describe_duplicate_nodes(running: ObservedState, cluster: str, predecessor: Predecessor) -> Effect:
    old = predecessor.site
    context = running.clusters[cluster].context
    remedy = f"To move the cluster, stop the old nodes first: {format_stop_command(old, predecessor.nodes)}"
    problem = f"Cluster {cluster} of network {running.network} is still running in context {quoted(old.context)}."
    return Effect(
        action="use-cluster",
        subject=f"context {context} holds a copy of its keys, and two nodes must never run with the same keys",
        cluster=cluster,
        facts=Fact.CONTRADICTS_RECORDS,
        words={"problem": problem, "remedy": remedy},
    )


def explain_outsiders(outsiders: Iterable[SiteStanding], sites: Iterable[NetworkSite]) -> BevelError | None:
    """Return the error for a command whose clusters are not members of the network, or might not be.

    Return None if `outsiders` is empty.
    """
    known = list(sites)
    return loss_gate.make_error(loss_gate.evaluate(describe_outsider(each, known) for each in outsiders))
