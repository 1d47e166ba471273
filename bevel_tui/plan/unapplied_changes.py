"""Changes of a preset that would not reach what runs, so that `deploy` would succeed without an effect. Pure.

The plan tells where a field goes: it is built with the new value and with the former one. A change is lost if it only
reaches releases that are not applied again, which are those of a genesis and of adopted organizations. `READ_ONCE` adds
what a plan cannot show: values that the scripts in Bevel's charts read only while their result is missing.

Only changes since the last complete deployment count, so a preset that already holds such a value stays usable. The
user can consent to each change, because it is right for nodes that are created later, or after work by hand.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace

from pydantic import BaseModel

from bevel_tui.network import rules
from bevel_tui.network.changed_fields import NODES, ChangedField, list_changed_fields, undo_change
from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.model import Network
from bevel_tui.network.permanent_facts import grown_ports, predict_facts
from bevel_tui.plan.build import build
from bevel_tui.plan.graph import Plan
from bevel_tui.platforms.common.chart_values import value
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.common.shared_names import given_ports
from bevel_tui.platforms.names_and_ports import p2p_range
from bevel_tui.records.effects import Effect, Kind, format_value
from bevel_tui.records.errors import BevelError
from bevel_tui.records.preset_problem import format_path
from bevel_tui.records.steps import ReleaseStep, SecretStep, Step

#: `Effect.code` of all effects in this module
UNAPPLIED = "change-not-applied"

_CA_ADMIN = f"organizations.{NODES}.ca_admin"
_USERS = f"organizations.{NODES}.users"
#: `ChangedField.key` -> what stays. [fabric-ca-server, fabric-catools, bevel-vault-mgmt, the hooks of besu-node]
READ_ONCE = {
    "organizations.subject": "the certificates of {organizations} keep their subject",
    _USERS: "{organizations} is adopted, so the certificate of {before} stays valid until you revoke it yourself",
    f"{_USERS}.attributes": "{organizations} is adopted, so the user's certificate keeps its attributes",
    _CA_ADMIN: "the CA of {organizations} keeps its first password until you run `bevel-tui close`",
    "clusters.storage.provisioner": "the volumes of {organizations} stay as they are, and their StorageClasses cannot change",
    "clusters.storage.parameters": "the volumes of {organizations} stay as they are, and their StorageClasses cannot change",
    "platform.account_password": "the keys of the running nodes stay encrypted with their former password",
    "vault.secret_engine": "bevel-tui does not move the keys of {organizations} to another engine",
    "vault.kubernetes_urls": "Vault keeps the URL with which the login of {organizations} was set up",
}
#: a lost change in these sections is refused; in the others it is announced, because they are for later nodes
_LEDGER_SECTIONS = ("platform", "organizations", "vault")

Steps = Mapping[str, Step]
_Planner = Callable[[Network, PermanentFacts | None], Plan]


def list_unapplied_changes(
    past: PermanentFacts, wanted: Network, effects: Sequence[Effect] = (), planner: _Planner = build
) -> Iterator[Effect]:
    """Yield an effect for each change that would be lost. `effects` are those that other rules have found."""
    if any(effect.kind in ("found", "never") for effect in effects):
        return
    wanted = resolve_defaults(wanted, past.deployed, past.founding)
    changes = list_changed_fields(past.deployed, wanted)
    for change in changes:
        if change.key in _OVERRULED and (reason := _OVERRULED[change.key](past, wanted, change)):
            yield _make_effect(change, reason, "risk")
    moved = {effect.name for effect in effects if effect.kind == "move"}
    judged_paths = {effect.path for effect in effects if effect.is_guarded}
    for effect in _compare_plans(planner, past, wanted, _select_losable(changes, wanted), moved):
        if effect.path not in judged_paths:
            yield effect


def _select_losable(changes: Sequence[ChangedField], wanted: Network) -> Sequence[ChangedField]:
    """Return the changes that may be lost. An adopted organization can lose any."""
    if any(organization.state != "new" for organization in wanted.organizations):
        return changes
    return [change for change in changes if change.key in READ_ONCE or change.path[0] in _LEDGER_SECTIONS]


def _compare_plans(
    planner: _Planner, past: PermanentFacts, wanted: Network, changes: Sequence[ChangedField], moved: set[str]
) -> Iterator[Effect]:
    if not changes:
        return
    former_steps = _plan_steps(planner, past, past.deployed)
    steps = _plan_steps(planner, past, wanted)
    if former_steps is None or steps is None:
        return
    running = _select_running(steps, former_steps, moved)
    may_lose = any(_ignores(former_steps[step.id], step) for step in _select_reached(running, former_steps))
    for change in changes:
        if not (may_lose or _is_read_once(change)) or _is_first_value(past, wanted, change):
            continue
        undone = _plan_steps(planner, past, undo_change(wanted, change))
        if undone is None:
            continue
        if _is_read_once(change):
            yield from _judge_read_once(change, _select_reached(running, undone))
        elif undone.keys() == steps.keys():
            yield from _judge_ignored(change, _select_reached(running, undone), undone)


def _select_running(steps: Steps, former_steps: Steps, moved: set[str]) -> list[Step]:
    """Return the steps of this operator's organizations that exist already, and stay in their place."""
    existing = [step for step in steps.values() if step.id in former_steps and step.managed]
    return [step for step in existing if step.organization not in {None, *moved}]


def _select_reached(steps: Iterable[Step], without_change: Steps) -> list[Step]:
    return [step for step in steps if step.id in without_change and _differs(without_change[step.id], step)]


def _is_read_once(change: ChangedField) -> bool:
    return change.key in READ_ONCE and not (change.is_entry and change.before is None)


def _judge_read_once(change: ChangedField, reached: Iterable[Step]) -> Iterator[Effect]:
    keeping = _list_organizations(step for step in reached if _reads_once(step, change))
    if keeping:
        reason = READ_ONCE[change.key].format(organizations=keeping, before=_describe(change.before))
        yield _make_effect(change, reason, "risk")


def _judge_ignored(change: ChangedField, reached: Sequence[Step], undone: Steps) -> Iterator[Effect]:
    applying = {step.organization for step in reached if not _ignores(undone[step.id], step)}
    keeping = _list_organizations(step for step in reached if step.organization not in applying)
    if keeping:
        reason = f"the running releases of {keeping} keep their values; only new releases get the new value"
        yield _make_effect(change, reason, "risk" if change.path[0] in _LEDGER_SECTIONS else "warning")


def _plan_steps(planner: _Planner, past: PermanentFacts, network: Network | None) -> Steps | None:
    """The steps by id, or None for a network that cannot be planned."""
    if network is None or any(map(rules.is_refusal, rules.problems(network))):
        return None
    try:
        return {step.id: step for step in planner(network, predict_facts(past, network)).steps}
    except BevelError:
        return None


def _differs(former: Step, step: Step) -> bool:
    if isinstance(former, ReleaseStep) and isinstance(step, ReleaseStep):
        return (former.values, former.patches) != (step.values, step.patches)
    return replace(former, needs=step.needs, waits=step.waits) != step


def _ignores(former: Step, step: Step) -> bool:
    """Whether a release that is installed as `former` stays as it is."""
    if not isinstance(former, ReleaseStep) or not isinstance(step, ReleaseStep):
        return False
    if step.once or step.decided is None:
        return step.once
    paths = (*step.decided, "global.placement")
    return all(value(step.values, path) in (None, value(former.values, path)) for path in paths)


def _reads_once(step: Step, change: ChangedField) -> bool:
    """A closed organization's CA sets its passwords whenever it starts. `deploy` revokes users unless they are adopted."""
    if change.key.startswith(_USERS):
        return isinstance(step, ReleaseStep) and step.decided is not None
    if isinstance(step, SecretStep):
        return bool(step.fixed_reason)
    return isinstance(step, ReleaseStep) and not (change.key == _CA_ADMIN and step.is_closed)


def _is_first_value(past: PermanentFacts, wanted: Network, change: ChangedField) -> bool:
    """Whether a field returns to the value with which its nodes were created, which is the one that they have."""
    if change.is_entry or change.path[0] not in _LEDGER_SECTIONS:
        return False
    first = past.founding.model_copy(update={"organizations": tuple(past.joined.values())})
    # a field that was absent at first differs from neither network
    return change.name in {each.name for each in list_changed_fields(first, past.deployed)} - {
        each.name for each in list_changed_fields(first, wanted)
    }


# ---------------------------------------------------------------- fields that the network's past overrules


def _keep_closed(past: PermanentFacts, wanted: Network, change: ChangedField) -> str | None:
    organization = wanted.organizations[int(change.path[1])]
    if change.after == "open" and past.is_closed(organization):
        return f"{organization.name} is closed, and cannot be opened"
    return None


def _keep_ports(past: PermanentFacts, wanted: Network, change: ChangedField) -> str | None:
    if wanted.gateway.type == "none":
        return None
    ports = {node: port for node, port in grown_ports(wanted, past.ports).items() if node in past.ports}
    if change.path[0] == "gateway":
        given_up = set(p2p_range(past.deployed)) - set(p2p_range(wanted))
        kept = [port for port in ports.values() if port in given_up]
    else:
        given = given_ports(wanted)
        given_before = given_ports(past.deployed)
        kept = [port for node, port in ports.items() if given.get(node) not in (None, port, given_before.get(node))]
    listed = ", ".join(map(str, sorted(set(kept))))
    return f"running nodes keep the ports that their peers have stored: {listed}" if kept else None


def _keep_token(past: PermanentFacts, wanted: Network, change: ChangedField) -> str | None:
    if change.after is None and wanted.exposure.rpc == "token":
        return "the previous token stays valid until you delete its Secret and deploy again (docs/besu.md)"
    return None


_OVERRULED: dict[str, Callable[[PermanentFacts, Network, ChangedField], str | None]] = {
    "organizations.exposure": _keep_closed,
    "organizations.release_ports": _keep_ports,
    "gateway.p2p_ports": _keep_ports,
    "exposure.rpc_token": _keep_token,
}


# ---------------------------------------------------------------- words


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
