"""Refuse a command that targets a copy or a former member of the network, and explain how to proceed.

Only a deployment may adopt a copy, because that is how a lost cluster is recovered and how a cluster is moved.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace
from typing import NamedTuple

from bevel_tui.plan.decide.gate import loss_gate
from bevel_tui.plan.decide.proposal import PlannedProposal
from bevel_tui.plan.observed.observed_state import ObservedState
from bevel_tui.plan.observed.placement import NetworkSite, SiteStanding, Standing
from bevel_tui.records.commands import ShellCommand, bevel_tui_command, kubectl
from bevel_tui.records.effects import Effect, Fact
from bevel_tui.records.errors import BevelError
from bevel_tui.records.labels import HOME
from bevel_tui.records.network_record import founding_name
from bevel_tui.records.remedy import Remedy, advise, make_remedy
from bevel_tui.text.shell import quoted


class _Explanation(NamedTuple):
    problem: str
    remedy: str


_CLEAN_UP = "To empty only this cluster: {cleanup}"
_ADOPT = "If it replaces {cluster}, deploy first: {deploy}"
_EXPLANATIONS = {
    Standing.COPY: _Explanation(
        "Context {context} holds a copy of cluster {cluster} of network {network}.", f"{_CLEAN_UP}\n{_ADOPT}"
    ),
    Standing.UNCONFIRMED: _Explanation(
        "Context {context} was deployed as cluster {cluster} of network {network}, but no other cluster confirms the move.",
        f"{_ADOPT}\nOtherwise, select one of the live clusters with --context.\n"
        "Only if this was a drill, empty the cluster: {cleanup}",
    ),
    Standing.DISPUTED: _Explanation(
        "The clusters of network {network} disagree about which one is {cluster}.",
        "Use the context where {cluster} is running now. Only if that is {context}, deploy with: "
        f"--context {{assignment}} --allow-destructive cluster/{{cluster}}\n{_CLEAN_UP}",
    ),
    Standing.RETIRED: _Explanation(
        "Cluster {cluster} of network {network} has moved away from context {context}.",
        "Use the context of the new cluster. To move back, restore a new backup into this one, then deploy "
        f"(docs/backup.md#move-to-another-cluster).\n{_CLEAN_UP}",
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
_CLEANED_UP = _Explanation(
    _EXPLANATIONS[Standing.RETIRED].problem,
    "Use the context of the new cluster. To move back, restore a new backup into this one, then deploy "
    "(docs/backup.md#move-to-another-cluster).\nTo use this cluster for something else under the name {network}, delete the record of "
    "the move: {delete_record}",
)
#: a deployment turns clusters with these standings into members
_ADOPTABLE = (Standing.COPY, Standing.UNCONFIRMED, Standing.DROPPED)


def describe_outsider(outsider: SiteStanding, sites: Iterable[NetworkSite] = ()) -> Effect:
    """Return the effect of using a cluster that is not a member of the network.

    `sites` is searched for the context of the actual member.
    """
    site = outsider.site
    delete_record = kubectl(HOME, f"delete configmap {founding_name(site.network)}")
    assignment = quoted(f"{site.cluster}={site.context}")
    words = {
        "network": site.network,
        "cluster": site.cluster,
        "context": quoted(site.context),
        "assignment": assignment,
        "deploy": bevel_tui_command(site.network, f"deploy --context {assignment}{_format_kubeconfig(site)}"),
        "delete_record": delete_record.for_context(site.context, site.kubeconfig),
        "cleanup": build_cleanup_command(site),
    }
    explanation = _CLEANED_UP if site.history.is_cleaned_up else _EXPLANATIONS[outsider.standing]
    problem = explanation.problem.format_map(words)
    remedy = Remedy(explanation.remedy).fill(**words)
    return describe_cluster_problem(site.cluster, problem, _describe_mismatch(outsider, sites), remedy)


def describe_outdated_source(outsider: SiteStanding) -> Effect:
    """Return the effect of backing up a cluster that the network has left, if the user has not asked for that."""
    effect = describe_outsider(outsider)
    remedy = advise("To back up the live data, use the network's current preset and contexts.")
    if not outsider.site.history.is_cleaned_up:
        remedy += advise("\nTo back up the old data in this cluster: ", build_backup_command(outsider.site))
    return replace(effect, remedy=remedy)


def describe_cluster_problem(
    cluster: str, problem: str, reason: str, remedy: str | Remedy, consent: str = ""
) -> Effect:
    """Return an effect that the loss gate refuses with the given texts, unless the user has allowed `consent`."""
    return Effect(
        action="use-cluster",
        subject=reason,
        cluster=cluster,
        name=consent,
        consents=frozenset({consent} - {""}),
        facts=Fact.CONTRADICTS_RECORDS,
        words={"problem": problem},
        remedy=make_remedy(remedy),
    )


def build_backup_command(site: NetworkSite) -> ShellCommand:
    """Return the command that backs up the keys and volumes in a cluster, even if it is retired."""
    organizations = site.stored_preset.organizations if site.stored_preset else ()
    # without --as, the backup would also restart the nodes in the other clusters
    selection = "".join(f" --as {org.name}" for org in organizations if org.managed and org.cluster == site.cluster)
    words = f"backup {_format_target(site)}{selection} --to PUBLIC-KEY --volumes copy"
    return bevel_tui_command(site.network, words)


def build_cleanup_command(site: NetworkSite) -> ShellCommand:
    """Return the command that empties a retired or spare cluster."""
    return bevel_tui_command(site.network, f"cleanup {_format_target(site)}")


def _format_target(site: NetworkSite) -> str:
    return f"--context {quoted(site.context)}{_format_kubeconfig(site)}"


def _format_kubeconfig(site: NetworkSite) -> str:
    return f" --kubeconfig {quoted(site.kubeconfig)}" if site.kubeconfig else ""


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
        f"{'server' if '://' in rival.uid else 'UID'} {rival.uid}" if rival else "",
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


def list_misplacements(proposal: PlannedProposal) -> list[Effect]:
    """Return an effect for each copy or former member that the command is not allowed to adopt."""
    command = proposal.command
    running = proposal.running
    if command.goal.only_copies:
        return list_outsider_uses(running, (Standing.RETIRED, Standing.DROPPED))
    if not command.goal.uses_data or command.close:
        return list_outsider_uses(running)
    disputed = running.placement.select(Standing.DISPUTED)
    return [
        replace(effect, consents=frozenset({f"cluster/{effect.cluster}"})) if effect.cluster in disputed else effect
        for effect in list_outsider_uses(running, _ADOPTABLE)
    ]


def explain_outsiders(outsiders: Iterable[SiteStanding], sites: Iterable[NetworkSite]) -> BevelError | None:
    """Return the error for a command whose clusters are not members of the network, or might not be.

    Return None if `outsiders` is empty.
    """
    known = list(sites)
    return loss_gate.make_error(loss_gate.evaluate(describe_outsider(each, known) for each in outsiders))
