"""Detect preset changes that would never reach the running network, even though `deploy` would succeed.

To find out which releases a field affects, the plan is built with both the new and the previous value. A change is lost
if it only affects releases that are never reapplied: genesis releases and those of adopted organizations. `READ_ONCE`
covers a case that comparing plans cannot detect: values that the scripts in Bevel's charts ignore once they have
produced their output.

Only changes since the last complete deployment count, so a preset that already contains such a value remains usable.
The user can allow each change, because it may be intended for nodes that are created later, or may reflect a manual
change.

A platform also declares the chart values that its ledger stores when a node joins. An edit that changes one of them is
refused, whichever field it is in, and needs a new ledger if the node is a founding one. This module performs no I/O.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace

from pydantic import BaseModel

from bevel_tui.network import rules
from bevel_tui.network.changes.changed_fields import NODES, ChangedField, list_changed_fields, undo_change
from bevel_tui.network.changes.permanent_facts import predict_facts
from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.model import Network
from bevel_tui.plan.build import build
from bevel_tui.plan.changes import has_changed
from bevel_tui.plan.graph import Plan
from bevel_tui.plan.ledger_values import ReadObject, find_planned_values, read_genesis_address
from bevel_tui.platforms.common.chart_values import value
from bevel_tui.platforms.common.definition.changes import LedgerValue
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.common.shared_names import given_ports
from bevel_tui.platforms.names_and_ports import p2p_range
from bevel_tui.platforms.registry import platform
from bevel_tui.records.effects import GENESIS, UNAPPLIED, Effect, Kind, format_value
from bevel_tui.records.errors import BevelError
from bevel_tui.records.steps import ReleaseStep, SecretStep, Step
from bevel_tui.text.yaml_paths import format_path

_CA_ADMIN = f"organizations.{NODES}.ca_admin"
_KEYSTORES = "platform.password"
_USERS = f"organizations.{NODES}.users"
#: maps `ChangedField.key` to a description of what remains unchanged. [fabric-ca-server, fabric-catools,
#: bevel-vault-mgmt, the hooks of besu-node]
READ_ONCE = {
    "organizations.subject": "the certificates of {organizations} keep their subject",
    _USERS: "{organizations} is adopted, so {before}'s certificate remains valid until you revoke it yourself",
    f"{_USERS}.attributes": "{organizations} is adopted, so the user's certificate keeps its attributes",
    _CA_ADMIN: "the CA of {organizations} keeps its initial password until you run `bevel-tui close`",
    "clusters.storage.provisioner": "the existing volumes of {organizations} are not changed, and their StorageClasses are immutable",
    "clusters.storage.parameters": "the existing volumes of {organizations} are not changed, and their StorageClasses are immutable",
    "platform.account_password": "the keys of the running nodes remain encrypted with the previous password",
    _KEYSTORES: "the keystores and databases of {organizations} can only be opened with the previous password",
    f"organizations.{NODES}.endorser": "the endorser of {organizations} keeps its role on the ledger",
    f"organizations.{NODES}.trustee": "the trustee of {organizations} keeps its role on the ledger",
    "vault.secret_engine": "bevel-tui does not move the keys of {organizations} to another engine",
    "vault.kubernetes_urls": "Vault keeps the URL that was originally configured for the login of {organizations}",
}
#: a lost change in these sections is refused; elsewhere it is only a warning, because it applies to future nodes
_LEDGER_SECTIONS = ("platform", "organizations", "vault")

Steps = Mapping[str, Step]
_Planner = Callable[[Network, PermanentFacts | None], Plan]


def list_unapplied_changes(
    recorded_state: PermanentFacts,
    wanted: Network,
    effects: Sequence[Effect] = (),
    planner: _Planner = build,
    read: ReadObject = lambda cluster, ref: None,
) -> Iterator[Effect]:
    """Yield an effect for each change that would not be applied. `effects` holds what other rules already found."""
    if any(effect.kind in ("found", "never") for effect in effects):
        return
    wanted = resolve_defaults(wanted, recorded_state.running, recorded_state.founding)
    moved = {effect.name for effect in effects if effect.kind == "move"}
    for stored in platform(wanted.platform.type).ledger_values:
        refusals = list(_compare_ledger_value(planner, recorded_state, wanted, stored, moved, read))
        yield from refusals
        if any(refusal.kind == "found" for refusal in refusals):
            return
        effects = (*effects, *refusals)
    changes = list_changed_fields(recorded_state.deployed, wanted)
    for change in changes:
        if change.key not in _OVERRIDDEN:
            continue
        if reason := _OVERRIDDEN[change.key](recorded_state, wanted, change):
            yield _make_effect(change, reason, "risk")
    guarded_paths = {effect.path for effect in effects if effect.is_guarded}
    for effect in _compare_plans(planner, recorded_state, wanted, _select_possibly_unapplied(changes, wanted), moved):
        if effect.path not in guarded_paths:
            yield effect


def _select_possibly_unapplied(changes: Sequence[ChangedField], wanted: Network) -> Sequence[ChangedField]:
    """Return the changes that might not be applied. With an adopted organization, that can be any change."""
    if any(organization.state != "new" for organization in wanted.organizations):
        return changes
    return [change for change in changes if change.key in READ_ONCE or change.path[0] in _LEDGER_SECTIONS]


def _compare_plans(
    planner: _Planner, recorded_state: PermanentFacts, wanted: Network, changes: Sequence[ChangedField], moved: set[str]
) -> Iterator[Effect]:
    if not changes:
        return
    former_steps = plan_steps(planner, recorded_state, recorded_state.deployed)
    steps = plan_steps(planner, recorded_state, wanted)
    if former_steps is None or steps is None:
        return
    running = _select_running(steps, former_steps, moved)
    may_lose = any(_is_upgrade_skipped(former_steps[step.id], step) for step in _select_affected(running, former_steps))
    for change in changes:
        if not (may_lose or _is_read_once(change)) or _is_initial_value(recorded_state, wanted, change):
            continue
        undone = plan_steps(planner, recorded_state, undo_change(wanted, change))
        if undone is None:
            continue
        if _is_read_once(change):
            yield from _report_read_once(change, _select_affected(running, undone))
        elif undone.keys() == steps.keys():
            yield from _report_ignored(change, _select_affected(running, undone), undone)


def _select_running(steps: Steps, former_steps: Steps, moved: set[str]) -> list[Step]:
    """Return the steps of this operator's organizations that already exist and are not being moved."""
    existing = [step for step in steps.values() if step.id in former_steps and step.managed]
    return [step for step in existing if step.organization not in {None, *moved}]


def _select_affected(steps: Iterable[Step], without_change: Steps) -> list[Step]:
    return [step for step in steps if step.id in without_change and has_changed(without_change[step.id], step)]


def _is_read_once(change: ChangedField) -> bool:
    return change.key in READ_ONCE and not (change.is_entry and change.before is None)


def _report_read_once(change: ChangedField, affected: Iterable[Step]) -> Iterator[Effect]:
    keeping = _list_organizations(step for step in affected if _reads_once(step, change))
    if keeping:
        reason = READ_ONCE[change.key].format(organizations=keeping, before=_describe(change.before))
        yield _make_effect(change, reason, "risk")


def _report_ignored(change: ChangedField, affected: Sequence[Step], undone: Steps) -> Iterator[Effect]:
    applying = {step.organization for step in affected if not _is_upgrade_skipped(undone[step.id], step)}
    keeping = _list_organizations(step for step in affected if step.organization not in applying)
    if keeping:
        reason = f"the running releases of {keeping} keep their values; only new releases get the new value"
        yield _make_effect(change, reason, "risk" if change.path[0] in _LEDGER_SECTIONS else "warning")


def plan_steps(planner: _Planner, recorded_state: PermanentFacts, network: Network | None) -> Steps | None:
    """Return the planned steps by ID, or None if the network cannot be planned."""
    if network is None or any(map(rules.is_refusal, rules.problems(network))):
        return None
    try:
        return {step.id: step for step in planner(network, predict_facts(recorded_state, network)).steps}
    except BevelError:
        return None


def _is_upgrade_skipped(previous: Step, step: Step) -> bool:
    """Return whether a release that was installed as `previous` would not be upgraded to `step`."""
    if not isinstance(previous, ReleaseStep) or not isinstance(step, ReleaseStep):
        return False
    if step.once or step.decided is None:
        return step.once
    paths = (*step.decided, "global.placement")
    return all(value(step.values, path) in (None, value(previous.values, path)) for path in paths)


def _reads_once(step: Step, change: ChangedField) -> bool:
    """Return whether a step only reads the changed value when it is first installed.

    There are two exceptions: a closed organization's CA sets its passwords on every start, and `deploy` revokes users
    unless their organization is adopted.
    """
    if change.key.startswith(_USERS):
        return isinstance(step, ReleaseStep) and step.decided is not None
    if isinstance(step, SecretStep):
        return bool(step.fixed_reason) or change.key == _KEYSTORES
    return isinstance(step, ReleaseStep) and not (change.key == _CA_ADMIN and step.is_closed)


def _is_initial_value(recorded_state: PermanentFacts, wanted: Network, change: ChangedField) -> bool:
    """Return whether a change goes back to the value that the nodes were created with and are still using."""
    if change.is_entry or change.path[0] not in _LEDGER_SECTIONS:
        return False
    first = recorded_state.founding.model_copy(update={"organizations": tuple(recorded_state.joined.values())})
    # a field that was initially absent shows up in neither comparison
    changed_before = {each.name for each in list_changed_fields(first, recorded_state.deployed)}
    changed_now = {each.name for each in list_changed_fields(first, wanted)}
    return change.name in changed_before - changed_now


# ---------------------------------------------------------------- values that the ledger stores


def _compare_ledger_value(
    planner: _Planner, facts: PermanentFacts, wanted: Network, stored: LedgerValue, moved: set[str], read: ReadObject
) -> Iterator[Effect]:
    """Yield an effect for each edit that gives a node another value than the ledger has.

    Edits count from the last attempted deployment, because a wrong value is a likely reason for its failure.
    """

    def plan_values(network: Network | None) -> dict[str, object]:
        planned = plan_steps(planner, facts, network)
        return find_planned_values(network, planned.values(), stored.path) if network and planned else {}

    changes = list_changed_fields(facts.applied, wanted)
    if not changes:
        return
    former = plan_values(facts.applied)
    new = plan_values(wanted)
    edited_ids = [step_id for step_id in new if step_id in former and new[step_id] != former[step_id]]
    if not edited_ids:
        return
    steps = plan_steps(planner, facts, wanted) or {}
    founding = plan_values(facts.founding)
    initial = plan_values(facts.deployed) | founding
    keeping = []
    for step in (steps[step_id] for step_id in edited_ids):
        if step.organization not in moved and new[step.id] not in (
            initial.get(step.id),
            read_genesis_address(wanted, step, read),
        ):
            keeping.append(step)
    if not keeping:
        return
    affected = {}
    for change in changes:
        undone = plan_values(undo_change(wanted, change))
        affected[change.name] = [step for step in keeping if undone.get(step.id, new[step.id]) != new[step.id]]
    # if the edits are only valid together, such as two swapped addresses, none of them can be singled out
    causes = [change for change in changes if affected[change.name]] or changes
    for change in causes:
        nodes = affected[change.name] or keeping
        effect = _make_effect(change, stored.reason.format(organizations=_list_organizations(nodes)), "risk")
        is_in_genesis = any(node.id in founding for node in nodes)
        yield replace(effect, kind="found", name=GENESIS, code="") if is_in_genesis else effect


# ---------------------------------------------------------------- fields that the recorded state overrides


def _explain_ignored_reopening(recorded_state: PermanentFacts, wanted: Network, change: ChangedField) -> str | None:
    organization = wanted.organizations[int(change.path[1])]
    if change.after == "open" and recorded_state.is_closed(organization):
        return f"{organization.name} is closed and cannot be reopened"
    return None


def _explain_kept_ports(recorded_state: PermanentFacts, wanted: Network, change: ChangedField) -> str | None:
    ports: dict[tuple[str, str, str], int] = {}
    for step in (plan_steps(build, recorded_state, wanted) or {}).values():
        for endpoint in step.endpoints if isinstance(step, ReleaseStep) else ():
            if endpoint.protocol == "tcp" and (endpoint.exposed or endpoint.node_port):
                ports.setdefault((step.cluster, str(step.namespace), endpoint.release), endpoint.port)
    if change.path[0] == "gateway":
        dropped = set(p2p_range(recorded_state.deployed)) - set(p2p_range(wanted))
        kept = [port for port in ports.values() if port in dropped]
    else:
        given = given_ports(wanted)
        given_before = given_ports(recorded_state.deployed)
        kept = [port for node, port in ports.items() if given.get(node) not in (None, port, given_before.get(node))]
    listed = ", ".join(map(str, sorted(set(kept))))
    return f"running nodes keep the ports that their peers have stored: {listed}" if kept else None


def _explain_kept_token(recorded_state: PermanentFacts, wanted: Network, change: ChangedField) -> str | None:
    if change.after is None and wanted.exposure.rpc == "token":
        return "the previous token remains valid until you delete its Secret and deploy again (docs/besu.md#restrict-json-rpc)"
    return None


_OVERRIDDEN: dict[str, Callable[[PermanentFacts, Network, ChangedField], str | None]] = {
    "organizations.exposure": _explain_ignored_reopening,
    "organizations.release_ports": _explain_kept_ports,
    "gateway.p2p_ports": _explain_kept_ports,
    "exposure.rpc_token": _explain_kept_token,
}


# ---------------------------------------------------------------- messages


def _make_effect(change: ChangedField, reason: str, kind: Kind) -> Effect:
    before = _describe(change.before)
    after = _describe(change.after)
    consent = change.name if kind == "risk" else ""
    return Effect(format_path(change.path), before, after, kind, consent, reason, UNAPPLIED, change.name)


def _list_organizations(steps: Iterable[Step]) -> str:
    return ", ".join(dict.fromkeys(str(step.organization) for step in steps))


def _describe(setting: object) -> str:
    if isinstance(setting, BaseModel):
        return str(getattr(setting, "name", "")) or _describe(setting.model_dump(exclude_defaults=True))
    if isinstance(setting, Mapping):
        return "{" + ", ".join(f"{key}: {_describe(entry)}" for key, entry in setting.items()) + "}"
    if isinstance(setting, tuple | list):
        return f"[{', '.join(map(_describe, setting))}]"
    return str(setting).lower() if isinstance(setting, bool) else format_value(setting)
