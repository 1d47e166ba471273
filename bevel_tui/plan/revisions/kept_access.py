"""Keep today's restrictions of access in a rollback, so that it admits nobody who was shut out since.

The rules that make a deployment ask for the consent ``access`` decide what widens access. Members, partners and users
are no strangers to those rules, because an edit names them on purpose. A rollback does not, so they stay removed too.
Anything that this module misses still has to pass the gate.
"""

from __future__ import annotations

import re
from collections.abc import Mapping

from bevel_tui.network.access.ways import read_ledger_ways
from bevel_tui.network.access.widening import RPC_CLIENTS, list_widenings
from bevel_tui.network.changes.changed_fields import NODES, ChangedField
from bevel_tui.network.model import Network
from bevel_tui.plan.build import build
from bevel_tui.plan.decide.effects.access_rules import compare_access
from bevel_tui.plan.option_collisions import OptionCollision, find_collisions
from bevel_tui.plan.revisions.kept_fields import RollbackDraft
from bevel_tui.plan.unapplied_changes import plan_steps
from bevel_tui.platforms.common.permanent_facts import PermanentFacts

_WIDENS = "going back would widen access"
_READMITS = "going back would admit someone who was removed since"
#: lists whose entries have access
_ADMITTING_LISTS = (
    "clusters",
    "organizations",
    f"organizations.{NODES}.users",
    "platform.external_nodes",
    "platform.external_organizations",
)
#: credentials, which may have been replaced because they were disclosed
_CREDENTIALS = ("exposure.rpc_token", "platform.external_nodes.enode", "platform.external_organizations.definition")
#: lists of the names that have access. An empty list of participants stands for all organizations
_PARTICIPANTS = "platform.channels.participants"
_NAME_LISTS = (
    _PARTICIPANTS,
    "platform.chaincodes.collections.organizations",
    "pods.client_namespaces",
    "clusters.pods.client_namespaces",
)
#: switches that keep other organizations' clients from private data
_MEMBER_SWITCHES = tuple(f"platform.chaincodes.collections.member_only_{verb}" for verb in ("read", "write"))
#: contracts grant rights by these, in ways that bevel-tui cannot see
_ATTRIBUTES = f"organizations.{NODES}.users.attributes"


def keep_restrictions(draft: RollbackDraft, facts: PermanentFacts) -> None:
    """Drop the changes that would admit anyone whom the deployed preset shuts out."""
    draft.keep(_is_readmission, _READMITS, is_access=True)
    draft.keep(lambda change: change.key in _CREDENTIALS, "going back would accept a replaced key", is_access=True)
    draft.keep(_lifts_restriction, _WIDENS, is_access=True)
    while draft.keep(lambda change: _is_cause_of_widening(draft, change), _WIDENS, is_access=True):
        pass  # one restriction can hide the effect of another
    _keep_protections(draft)
    _keep_closed_options(draft, facts)


def _is_readmission(change: ChangedField) -> bool:
    if change.is_entry:
        return change.key in _ADMITTING_LISTS and change.before is None
    if change.key not in _NAME_LISTS:
        return False
    today, earlier = (set(names) if isinstance(names, tuple) else set() for names in (change.before, change.after))
    if change.key == _PARTICIPANTS and not (today and earlier):
        return bool(today)
    return not earlier <= today


def _lifts_restriction(change: ChangedField) -> bool:
    """Return whether a change lifts a restriction that `list_widenings` does not see on its own."""
    if change.key == "access":  # an earlier version has stored the preset, so nobody had chosen yet
        return change.after is None
    if change.key in _MEMBER_SWITCHES:
        return not change.after
    if change.key == _ATTRIBUTES:
        today, earlier = (
            set(each.items() if isinstance(each, Mapping) else ()) for each in (change.before, change.after)
        )
        return not earlier <= today
    if change.key == "exposure.rpc":  # with `access: closing`, the token is not required yet
        order = list(RPC_CLIENTS)
        return order.index(str(change.before)) < order.index(str(change.after))
    if change.key == "clusters.gateway_annotations":
        before, after = (
            {"metadata": {"annotations": annotations}, "spec": {"type": "LoadBalancer"}}
            for annotations in (change.before, change.after)
        )
        return any(each.kind == "risk" for each in compare_access("Service", before, after))
    return False


def _is_cause_of_widening(draft: RollbackDraft, change: ChangedField) -> bool:
    widenings = list_widenings(draft.today, draft.network, {})
    if not widenings or change.is_entry:
        return False
    without_change = draft.try_keeping(change)
    return without_change is not None and bool(list_widenings(without_change, draft.network, {}))


def _keep_protections(draft: RollbackDraft) -> None:
    """Keep the variables that turn on a node's own access control, and those that configure it."""
    pattern = read_ledger_ways(draft.today).protections
    for cluster, role in draft.list_role_places() if pattern else ():
        today, wanted = draft.get_role(cluster, role)
        switches = [name for name, value in today.env.items() if str(value).lower() != "false"]
        prefixes = tuple(name.removesuffix("_ENABLED") for name in switches if re.fullmatch(str(pattern), name))
        for name in {**today.env, **wanted.env}:
            if name.startswith(prefixes):
                draft.keep_in_role(cluster, role, "env", name, reason=_WIDENS, is_access=True)


def _keep_closed_options(draft: RollbackDraft, facts: PermanentFacts) -> None:
    """Keep today's value of each variable or chart value whose earlier one opens a node."""
    places = draft.list_role_places()
    deployed = _list_widening_options(facts, draft.today) if places else []
    for collision in _list_widening_options(facts, draft.network) if places else ():
        option = collision.option
        cluster = option.cluster if option.path[0] == "clusters" else None
        if collision not in deployed and (cluster, option.role) in places:
            key = option.name.partition(".")[0] if option.section == "values" else option.name
            draft.keep_in_role(cluster, option.role, option.section, key, reason=_WIDENS, is_access=True)


def _list_widening_options(facts: PermanentFacts, network: Network) -> list[OptionCollision]:
    steps = plan_steps(build, facts, network) or {}
    return [each for each in find_collisions(network, steps.values()) if each.rule.outcome == "widens"]
