"""Refuse to treat two ledgers as one, or to delete a ledger that the user may not mean.

One preset can describe staging and production, and only the kubeconfig says which of them a command reaches. So before a
ledger is deleted, it is compared with those that this machine has deployed from the same file. That memory can only add
a refusal: a machine that has none, such as a new CI runner, relies on the other rules.
"""

from __future__ import annotations

from collections.abc import Sequence
from itertools import combinations

from bevel_tui.plan.decide.identity.choose_identity import describe_ledger, find_identity
from bevel_tui.plan.decide.proposal import PlannedProposal
from bevel_tui.plan.observed import stored_records
from bevel_tui.plan.observed.ledger_identity import DeployedLedger, read_identity
from bevel_tui.plan.observed.placement import NetworkSite, Standing
from bevel_tui.plan.observed.site_search import SiteSearch
from bevel_tui.records.effects import LEDGER, Effect
from bevel_tui.text.shell import quoted


def list_mixed_ledgers(proposal: PlannedProposal) -> list[Effect]:
    """Return an effect for each cluster whose records are about another ledger than an earlier cluster's."""
    placement = proposal.running.placement
    sites = {name: placement.standings[name].site for name in placement.select(Standing.MEMBER)}
    effects = {}
    for first, name in combinations(sites, 2):
        if first not in effects and _has_two_ledgers(sites[first], sites[name]):
            owners = [one.name for one in proposal.network.organizations if one.cluster == name]
            subject = f"{_name_ledger(sites[first])}, but {_name_ledger(sites[name])}"
            words = {"network": proposal.network.name, "selection": " ".join(f"--as {owner}" for owner in owners)}
            effects[name] = Effect(
                action="use-ledger", code="ledgers-differ", subject=subject, cluster=name, words=words
            )
    return list(effects.values())


def _has_two_ledgers(one: NetworkSite, other: NetworkSite) -> bool:
    """Restored records are left to the comparison of the keys, which has a consent."""
    first, second = (read_identity(site.history.founding) for site in (one, other))
    if first is None or second is None or one.history.is_restored or other.history.is_restored:
        return False
    if first.is_same_as(second) or first.is_successor_of(second) or second.is_successor_of(first):
        return False  # a run was killed before it had written to both clusters
    if one.has_other_ledger_than(other):
        return True
    # Two first runs that were each killed before they had reached the other cluster have not created two ledgers.
    return first.is_other_than(second) and all(
        stored_records.has_keys_recorded(s.history.founding) for s in (one, other)
    )


def _name_ledger(site: NetworkSite) -> str:
    identity = read_identity(site.history.founding)
    ledger = f"ledger {identity.id}" if identity else "a ledger without an ID"
    return f"context {quoted(site.context)} has {ledger}"


def list_unexpected_ledgers(proposal: PlannedProposal) -> list[Effect]:
    """Return an effect if the ledger that a command deletes is not the only one that its preset can mean."""
    running = proposal.running
    if proposal.former_state is None or not proposal.command.deployed_ledgers:
        return []
    identity = find_identity(running)
    consent = LEDGER + (identity.id if identity else "unknown")
    effects = []
    for name, standing in running.placement.standings.items():
        if code_and_subject := _find_doubt(proposal, name, standing.site):
            code, subject = code_and_subject
            words = {"network": running.network, "ledger": describe_ledger(running)}
            effects.append(
                Effect(
                    action="use-ledger",
                    code=code,
                    subject=subject,
                    cluster=name,
                    name=consent,
                    consents=frozenset({consent}),
                    words=words,
                )
            )
    return effects


def _find_doubt(proposal: PlannedProposal, cluster: str, site: NetworkSite) -> tuple[str, str] | None:
    """Return the code and the reason why the user may not mean the ledger in one cluster."""
    if not (site.history.founding or site.history.inventory):
        return None
    file = proposal.command.preset_file
    place = (site.network, cluster, proposal.running.clusters[cluster].is_simulated)
    entries = [
        one for one in proposal.command.deployed_ledgers if (one.network, one.cluster, one.is_simulated) == place
    ]
    own = [entry for entry in entries if entry.file == file or not file]
    # the screens and the API do not know the file that they deploy
    possible = [entry for entry in entries if entry.file in (file, "")]
    if file and own and not any(_is_meant(site, entry) for entry in possible):
        deployed = ", ".join(dict.fromkeys(entry.ledger_id for entry in own))
        return "ledger-unexpected", f"{_name_ledger(site)}, but {file} has deployed ledger {deployed} elsewhere"
    rivals = [entry for entry in own if entry.context == site.context and not _is_meant(site, entry)]
    rival = _find_living(proposal, rivals)
    if rival is None:
        return None
    where = f"kubeconfig {rival.kubeconfig}" if rival.kubeconfig else "your kubeconfig"
    return "ledger-ambiguous", f"{_name_ledger(site)}, and in {where}, {_name_ledger(rival)}"


def _has_ledger(site: NetworkSite, entry: DeployedLedger) -> bool:
    identity = read_identity(site.history.founding)
    return identity is not None and entry.ledger_id in identity.ids


def _is_meant(site: NetworkSite, entry: DeployedLedger) -> bool:
    """Colleagues may have moved the ledger, or replaced it in the same cluster. Neither is a wrong context."""
    return _has_ledger(site, entry) or entry.uid == site.uid != ""


def _find_living(proposal: PlannedProposal, entries: Sequence[DeployedLedger]) -> NetworkSite | None:
    """Return another cluster that still has one of these ledgers. Test clusters are often deleted without a purge."""
    if not entries:
        return None
    files = tuple(sorted({path for entry in entries for path in entry.kubeconfigs}))
    sites = (result.site for result in proposal.running.answer(SiteSearch(proposal.running.network, files)))
    return next((site for site in sites if any(_has_ledger(site, entry) for entry in entries)), None)
