"""Compute the changes that a deployment would make now, and why (`plan --diff`), without changing the clusters.

For an installed release, the planned values are compared with those in Helm's record, which may contain secrets. A
value is therefore masked if its key looks sensitive or if the plan has a secret reference in its place. Values that did
not come from a preset are only shown if their format is known to be harmless.
"""

from __future__ import annotations

import contextlib
import json
from collections.abc import AsyncIterator, Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Literal

from bevel_tui.clusters.connect_clusters import close_connections
from bevel_tui.clusters.observe import apply_rule, evaluate, observe
from bevel_tui.clusters.options import RunOptions
from bevel_tui.clusters.read_revisions import unpack_record
from bevel_tui.clusters.secret_references import Secrets
from bevel_tui.clusters.shared_connections import get_shared_connections, share_connections
from bevel_tui.masking import harmless_values
from bevel_tui.network.model import Network
from bevel_tui.operations.deploy.backends import Backends
from bevel_tui.operations.deploy.build_images import read_versions
from bevel_tui.operations.deploy.deployment_readers import list_deployment_readers
from bevel_tui.operations.deploy.present_clusters import connect_present
from bevel_tui.operations.deploy.propose import make_command, propose
from bevel_tui.operations.deploy.run.step_tools import StepTools, open_inbox, open_tools
from bevel_tui.plan.change_list.downtime import avoids_downtime
from bevel_tui.plan.change_list.preset_rows import list_secret_values
from bevel_tui.plan.change_list.proposal_rows import list_change_rows
from bevel_tui.plan.corrections import AvailableCorrection
from bevel_tui.plan.decide.consent import describe_shown, find_edited_fields
from bevel_tui.plan.decide.decide import decide
from bevel_tui.plan.decide.decision import Action, Decision, list_available_corrections, may_change
from bevel_tui.plan.decide.effects.removed_objects import add_removal_effects
from bevel_tui.plan.decide.gate import loss_gate
from bevel_tui.plan.decide.gate.destructive_changes import describe_loss, is_harmless, starts_new_ledger
from bevel_tui.plan.decide.gate.gate_table import Refusal
from bevel_tui.plan.decide.identity import consortium
from bevel_tui.plan.decide.identity.choose_identity import describe_ledger
from bevel_tui.plan.decide.moves.cluster_rules import list_forgotten_clusters
from bevel_tui.plan.decide.obsolete_releases import PREFIX
from bevel_tui.plan.decide.obstacle import format_obstacle
from bevel_tui.plan.decide.option_effects import OPTION_KEPT
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.decide.removals.removal_listing import list_removals
from bevel_tui.plan.decide.steps import external_dns_credentials
from bevel_tui.plan.decide.steps.pinned_images import DIGEST_UNSHARED
from bevel_tui.plan.decide.steps.secret_variables import STAMP_VARIABLE
from bevel_tui.plan.graph import Plan
from bevel_tui.plan.masked_json import MASK, is_secret_key, masked
from bevel_tui.plan.observed.release_records import unpacked
from bevel_tui.plan.observed.step_questions import UnpackedRecord
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.platforms.common.versions.version_facts import list_version_notes
from bevel_tui.records.change_rows import ChangeRow
from bevel_tui.records.drift import DriftEntry
from bevel_tui.records.effects import (
    CHANGES_PENDING,
    GENESIS,
    OBJECT_KEPT,
    RESTRICTION_PENDING,
    SETTING_KEPT,
    SETTINGS_UNVERIFIED,
    STANDING_EFFECTS,
    Effect,
    Fact,
    ShownEffects,
    make_effect,
)
from bevel_tui.records.errors import BevelError
from bevel_tui.records.objects import JsonView
from bevel_tui.records.problem import Problem
from bevel_tui.records.steps import ClusterFact, ObjectRef, ObjectValue, ReleaseStep, SecretValue, Step
from bevel_tui.text.differing_parts import cut_to_difference
from bevel_tui.text.json_trees import map_leaves

#: The maximum number of values to show. The rest are only counted.
LIMIT = 20
#: How many characters of a value a `Difference` stores, and how many it shows.
_MAX_STORED_CHARS = 200
_MAX_SHOWN_CHARS = 60
#: Parts of the paths of values that mean nothing to a reader. Effects describe these changes.
_OPAQUE_VALUES = (STAMP_VARIABLE, "joinedChain.genesis")
_EMPTY: tuple[object, ...] = (None, {}, [], ())


@dataclass(frozen=True, slots=True)
class Difference:
    """A value that differs between the cluster and the plan, identified by its dotted path. None means it is absent."""

    path: str
    observed: str | None
    wanted: str | None

    def __str__(self) -> str:
        parts = cut_to_difference(self.observed, self.wanted, _MAX_SHOWN_CHARS)
        observed, wanted = ("(absent)" if part is None else part for part in parts)
        return f"{self.path}: {observed} -> {wanted}"


async def release_differences(
    proposal: Proposal, tools: StepTools, step: ReleaseStep, decision: Decision
) -> tuple[Difference, ...]:
    """Return the values of an installed release that differ from the plan, or nothing if they cannot be read."""
    if not decision.records or decision.restores:
        return ()
    ref = ObjectRef("v1", "Secret", decision.records[-1].secret, step.namespace)
    try:
        record = await evaluate(lambda running: running.get(step.cluster, ref), proposal.running, tools.clusters)
        release_data = JsonView(unpacked(record or {}))
    except (BevelError, ValueError):
        return ()
    wanted_values = (decision.form or step).values
    previous_values = [former.values for former in select_releases(proposal.former_steps) if former.id == step.id]
    installed_values = _mask_unplanned(
        release_data.part("config").json, [tools.secrets.fill(wanted_values), previous_values]
    )
    facts = proposal.former_state
    hidden = set(list_secret_values([proposal.network, *((facts.deployed, facts.applied) if facts else ())]))
    differences = value_differences(installed_values, wanted_values, tools.secrets, hidden=hidden)
    differing_values = [value for value in differences if not any(part in value.path for part in _OPAQUE_VALUES)]
    version = release_data.text("chart", "metadata", "version")
    wanted_version = decision.located.version if decision.located is not None else step.chart_version
    if version and version != wanted_version:
        differing_values.insert(0, Difference("(chart version)", version, wanted_version))
    return tuple(differing_values)


def _mask_unplanned(installed: object, planned: object) -> object:
    """Mask the installed strings that did not come from a plan, unless they are known to be harmless."""
    planned_leaves: list[object] = []
    map_leaves(planned, planned_leaves.append)

    def mask(leaf: object) -> object:
        is_safe = not isinstance(leaf, str) or leaf in planned_leaves or harmless_values.is_harmless(leaf)
        return leaf if is_safe else MASK

    return map_leaves(installed, mask)


def value_differences(
    observed: object, wanted: object, secrets: Secrets | None = None, path: str = "", *, hidden: Collection[str] = ()
) -> Iterator[Difference]:
    """Yield the differences between two nested sets of values.

    A planned value that has to be looked up in a cluster, such as a gateway address, never counts as a difference.
    The values in `hidden` are masked under any key.
    """
    if isinstance(wanted, ClusterFact | ObjectValue):
        return
    if isinstance(wanted, SecretValue):
        if observed is None:
            yield Difference(path, None, masked(wanted))
        elif secrets is not None and secrets.fill(wanted) not in (None, observed):
            yield Difference(path, MASK, masked(wanted))
        return
    children = _pair_children(observed, wanted, path)
    if children:
        for child_path, observed_child, wanted_child in children:
            yield from value_differences(observed_child, wanted_child, secrets, child_path, hidden=hidden)
    elif observed != wanted and not (observed in _EMPTY and wanted in _EMPTY):
        key = path.rpartition(".")[2]
        observed, wanted = map_leaves([observed, wanted], lambda leaf: MASK if leaf and str(leaf) in hidden else leaf)
        yield Difference(
            path, *cut_to_difference(_masked_text(observed, key), _masked_text(wanted, key), _MAX_STORED_CHARS)
        )


def _pair_children(observed: object, wanted: object, path: str) -> list[tuple[str, object, object]]:
    """Return the path, observed value and wanted value of each child, or nothing if the values are compared whole."""
    if isinstance(wanted, Mapping) and isinstance(observed, Mapping):
        prefix = f"{path}." if path else ""
        return [(f"{prefix}{name}", observed.get(name), wanted.get(name)) for name in {**wanted, **observed}]
    if not isinstance(wanted, list | tuple) or not isinstance(observed, list | tuple):
        return []
    old = _index_by_name(observed)
    new = _index_by_name(wanted)
    if old and new and old.keys() != new.keys():  # an entry, such as a port or variable, was added or removed
        return [(f"{path}[{name}]", old.get(name), new.get(name)) for name in new | old]
    if len(wanted) != len(observed):
        return []
    return [(f"{path}[{index}]", observed[index], item) for index, item in enumerate(wanted)]


def _index_by_name(elements: Sequence[object]) -> dict[str, object]:
    """Index a list's elements by name. Return an empty dict unless every element has a unique name without dots."""
    by_name: dict[str, object] = {}
    for element in elements:
        name = element.get("name") if isinstance(element, Mapping) else None
        if not isinstance(name, str) or "." in name or name in by_name:
            return {}
        by_name[name] = element
    return by_name


def _masked_text(value: object, key: str) -> str | None:
    if value is None:
        return None
    if is_secret_key(key.partition("[")[0]):
        return MASK
    return json.dumps(masked(value, key), sort_keys=True, ensure_ascii=False, default=str)


Group = Literal["add", "change", "remove", "refuse"]


@dataclass(frozen=True, slots=True)
class Change:
    """A step that would change something or be refused, and the reason why.

    `differences` holds the changed values of a release. `needs` is the name to pass to ``--allow-destructive`` to
    permit the change, and is empty if it is already permitted. `remedy` explains how to fix a cause that lies outside
    the preset, such as lost keys.
    """

    step: str
    action: Action | Literal["remove"]
    cause: str
    group: Group = "change"
    differences: tuple[Difference, ...] = ()
    needs: str = ""
    remedy: str = ""
    #: Whether the keys are only presumed lost, based on records that do not identify these clusters.
    is_presumed: bool = False
    #: The diagnosis code for why the cluster would reject the step, such as ``POD-SECURITY``.
    obstacle: str = ""
    #: Whether this entry represents a guarded effect of the preset rather than a step.
    is_effect: bool = False


@dataclass(frozen=True, slots=True)
class Preview:
    """What a deployment would do now: its `effects` on the ledger and the `changes` to releases and objects.

    `notes` describe the version that would run and any omitted settings. `corrections` lists the corrections that would
    still be available afterwards (see `RunOptions.corrections`).
    """

    effects: tuple[Effect, ...] = ()
    changes: tuple[Change, ...] = ()
    notes: tuple[str, ...] = ()
    corrections: tuple[AvailableCorrection, ...] = ()
    #: Descriptions of the manual changes that the run would leave in place.
    manual_changes: tuple[str, ...] = ()
    #: The changes in terms of organizations, nodes and settings.
    rows: tuple[ChangeRow, ...] = field(default=(), kw_only=True)
    #: How the clusters differ from what was deployed, and which objects could not be read.
    drift: tuple[DriftEntry, ...] = field(default=(), kw_only=True)
    #: True if the changes are known not to interrupt the ledger.
    avoids_downtime: bool = field(default=False, kw_only=True)
    #: The unchanged nodes that are not ready. A deployment restarts their failing pods, and waits for them.
    unready_nodes: tuple[str, ...] = field(default=(), kw_only=True)
    #: The IDs of the steps that each absent organization would still have to perform after the deployment.
    pending: Mapping[str, tuple[str, ...]] = field(default_factory=dict, hash=False, kw_only=True)
    #: A sentence with the ID and the age of the ledger that a purge would delete.
    ledger: str = field(default="", kw_only=True)
    #: The preset's edited fields, such as ``platform.chaincodes.assets.version``. None if the run does more than apply them.
    edited_fields: frozenset[str] | None = field(default=None, compare=False, repr=False, kw_only=True)
    #: The value to pass as `RunOptions.shown` once the user has confirmed this preview.
    shown: ShownEffects | None = field(default=None, compare=False, repr=False, kw_only=True)
    #: The error with which a deployment would refuse the preset's changes, with its remedies.
    refusal: BevelError | None = field(default=None, compare=False, repr=False, kw_only=True)
    #: The error that a deployment would stop with before its first change, whatever its cause.
    error: BevelError | None = field(default=None, compare=False, repr=False, kw_only=True)

    @property
    def is_refused(self) -> bool:
        """Whether the deployment would be refused even with the user's consent."""
        return any(change.group == "refuse" and not change.needs for change in self.changes)

    @property
    def has_drift(self) -> bool:
        """Whether anything that was deployed is known to have been changed or deleted by another hand."""
        return any(entry.state != "unknown" for entry in self.drift)

    def is_limited_to(self, entry: str) -> bool:
        """Return whether the deployment only applies edits to one entry, such as ``platform.chaincodes.assets``."""
        if self.edited_fields is None or self.unready_nodes:
            return False
        return all(f"{name}.".startswith(f"{entry}.") for name in self.edited_fields)


@contextlib.asynccontextmanager
async def compare_deployment(
    network: Network, options: RunOptions, parts: Backends | None = None, plan: Plan | None = None
) -> AsyncIterator[tuple[Proposal, StepTools]]:
    """Compute a deployment's proposal without starting a run or requiring permission to deploy. Raises BevelError.

    Refusals of destructive changes are returned in the proposal. Only a conflict with another network is raised.
    """
    network = network if plan or options.repair else read_versions(network)
    backends = parts or Backends()
    command = make_command("deploy", options, plan, "preview")
    network, command, clusters = await connect_present(network, command, options.kubeconfig, backends.connect)
    async with contextlib.AsyncExitStack() as stack:
        stack.push_async_callback(close_connections, clusters.values())
        opened: list[StepTools] = []
        inbox = open_inbox(network, clusters, options, stack)

        async def open_step_tools(planned: Proposal) -> StepTools:
            opened.append(await stack.enter_async_context(open_tools(planned, clusters, options, backends, inbox)))
            return opened[0]

        readers = list_deployment_readers(clusters, options, backends, inbox, open_step_tools)
        proposal = decide(network, await observe(network, clusters, command, readers), command)
        if proposal.conflict is not None:
            raise proposal.conflict
        yield proposal, opened[0]


async def find_changes(
    network: Network, plan: Plan | None = None, options: RunOptions | None = None, *, parts: Backends | None = None
) -> list[Change]:
    """Return the changes that a deployment would make. This is a shortcut for `preview_deployment`."""
    return list((await preview_deployment(network, plan, options, parts=parts)).changes)


async def preview_deployment(
    network: Network, plan: Plan | None = None, options: RunOptions | None = None, *, parts: Backends | None = None
) -> Preview:
    """Compare `plan` with the clusters and return what a deployment would do.

    If `plan` is None, it is built from the state recorded in the clusters. Raises the same BevelErrors that a
    deployment would raise before its first change, except that unapproved destructive changes are listed in the result.
    An observation that the caller has started stays open, so that a run can continue it.
    """
    with contextlib.nullcontext() if get_shared_connections() else share_connections():
        async with compare_deployment(network, options or RunOptions(), parts, plan) as (proposal, tools):
            changes = await _list_changes(proposal, tools)
    warnings = [
        make_effect(obstacle.code, obstacle.cluster, format_obstacle(obstacle).rstrip("."), "warning")
        for obstacle in proposal.obstacles
        if not obstacle.is_certain
    ]
    standing = {*STANDING_EFFECTS, CHANGES_PENDING, RESTRICTION_PENDING}
    noted = (SETTING_KEPT, OBJECT_KEPT, OPTION_KEPT, SETTINGS_UNVERIFIED, DIGEST_UNSHARED)
    effects = tuple(effect for effect in (*proposal.effects, *warnings) if changes or effect.code in standing)
    unready_nodes = tuple(_list_unready_nodes(proposal))
    rows = list_change_rows(proposal) if changes else ()
    return Preview(
        effects,
        tuple(changes),
        (
            *list_version_notes(proposal.network),
            *(n.text for n in proposal.notices if n.code in (*noted, *consortium.NOTICE_CODES)),
        ),
        list_available_corrections(proposal.decisions),
        tuple(notice.text for notice in proposal.notices if notice.code == "manual-change-stays"),
        rows=rows,
        drift=proposal.drift,
        avoids_downtime=bool(rows) and not unready_nodes and avoids_downtime(proposal),
        unready_nodes=unready_nodes,
        pending=proposal.pending,
        edited_fields=find_edited_fields(proposal),
        shown=describe_shown(proposal),
        refusal=loss_gate.make_error(refusal for refusal in proposal.refusals if not refusal.is_about_state),
        error=proposal.error,
    )


def _list_unready_nodes(proposal: Proposal) -> Iterator[str]:
    for step in proposal.plan.steps:
        decision = proposal.decisions.get(step.id)
        is_node = isinstance(step, ReleaseStep) and bool(step.endpoints)
        if is_node and decision is not None and decision.action == "none" and not decision.ready:
            yield f"{step.organization}/{step.id.rpartition('/')[2]}"


async def preview_removal(network: Network, options: RunOptions) -> Preview:
    """Return what `destroy` would do.

    A purge that still needs the user's consent is listed in the result. Other refusals raise BevelError.
    """
    async with propose(network, options, "destroy") as (proposal, clusters):
        if proposal.conflict is not None:
            raise proposal.conflict
        loss_gate.enforce(one for one in proposal.refusals if one.is_about_state or one.effect.action == "stop-pod")
        compared = await apply_rule(add_removal_effects, proposal, clusters, {UnpackedRecord: unpack_record})
        removals = [Change(step.id, "remove", "the network is being removed", "remove") for step in proposal.removed]
        refused = [
            replace(_describe_refusal(each), needs=each.effect.name, is_effect=True)
            for each in proposal.refusals
            if each.row.outcome == "refuse"
        ]
        notes = tuple(notice.text for notice in list_removals(proposal))
        ledger = describe_ledger(proposal.running) if options.purge_data else ""
        return Preview(compared.effects, (*refused, *removals), notes, ledger=ledger, shown=describe_shown(compared))


async def _list_changes(proposal: Proposal, tools: StepTools) -> list[Change]:
    state_refusals = [refusal for refusal in proposal.refusals if refusal.is_about_state]
    blocking = (one for one in state_refusals if one.effect.action in {"use-genesis", "use-unfinished", "change-part"})
    replace(proposal, refusals=tuple(blocking), rejection=None).enforce()
    changes = [*map(_describe_refusal, state_refusals), *_list_destructive_changes(proposal)]
    for missing in external_dns_credentials.find(proposal):
        cause = f"{missing.cause}. {external_dns_credentials.advise_on_missing([missing]).spell()}"
        changes.append(Change(missing.step, "refuse", cause, "refuse"))
    changes += await _list_step_changes(proposal, tools, {refusal.effect.organization for refusal in state_refusals})
    for name, organizations in list_forgotten_clusters(proposal).items():
        cause = f"it no longer exists, and neither do its organizations ({', '.join(organizations)})"
        changes.append(Change(name, "remove", cause, "remove"))
    for name in () if changes else proposal.changes.stored_edits:
        value = f"say `access: {proposal.network.access}`" if name == "access" else f"have the new `{name}`"
        changes.append(Change(name, "update", f"the stored preset will {value}"))
    for name in proposal.nodes.revoking:
        changes.append(
            Change(f"revocations/{name}", "update", "missing revocation lists will be added to its channels")
        )
    return _add_obstacles(changes, proposal.obstacles) + [
        _describe_removal(proposal, step) for step in proposal.removed
    ]


async def _list_step_changes(proposal: Proposal, tools: StepTools, refused_names: Collection[object]) -> list[Change]:
    """Return the changes made by the plan's steps, skipping the organizations in `refused_names`."""
    replacements = [refusal for refusal in proposal.refusals if refusal.effect.action == "replace-release"]
    remedies = {step_id: refusal.advice.spell() for refusal in replacements for step_id in refusal.effect.steps}
    changes = []
    for step in proposal.plan.steps:
        if step.organization in refused_names:
            continue
        if step.id in proposal.repairs:
            changes.append(Change(step.id, "repair", proposal.repairs[step.id]))
        decision = proposal.decisions.get(step.id)
        if decision is not None and (may_change(decision) or decision.action == "refuse"):
            change = await _describe_change(proposal, tools, step, decision)
            changes.append(replace(change, remedy=remedies.get(step.id, "")))
    return changes


def _add_obstacles(changes: list[Change], obstacles: Iterable[Problem]) -> list[Change]:
    """Add a refusal for each certain obstacle, and append the uncertain ones to their step's cause as warnings."""
    for obstacle in obstacles:
        if obstacle.is_certain:
            changes = [
                *changes,
                Change(obstacle.step, "refuse", format_obstacle(obstacle), "refuse", obstacle=obstacle.code),
            ]
        else:
            warning = f"; warning: {format_obstacle(obstacle)}"
            changes = [replace(c, cause=c.cause + warning) if c.step == obstacle.step else c for c in changes]
    return changes


async def _describe_change(proposal: Proposal, tools: StepTools, step: Step, decision: Decision) -> Change:
    about = f"; {step.about}" if isinstance(step, ReleaseStep) and step.about else ""
    if decision.action == "none":
        return Change(step.id, "upgrade", f"its source will change{about}")
    if decision.action == "refuse":
        return Change(step.id, "refuse", decision.explanation.spell() + about, "refuse")
    cause = decision.cause + about
    if decision.action in {"create", "install"}:
        return Change(step.id, decision.action, cause, "add")
    differences = await release_differences(proposal, tools, step, decision) if isinstance(step, ReleaseStep) else ()
    return Change(step.id, decision.action, cause, "change", differences)


def _describe_refusal(refusal: Refusal) -> Change:
    """Convert a refusal caused by the network's state into a `Change`."""
    effect = refusal.effect
    place = f"{effect.cluster}/{effect.namespace}".rstrip("/")
    return Change(
        place,
        "refuse",
        refusal.reason,
        "refuse",
        remedy=refusal.advice.spell(),
        is_presumed=Fact.PRESUMED in effect.facts,
    )


def _list_destructive_changes(proposal: Proposal) -> Iterator[Change]:
    for effect in proposal.effects:
        if not effect.is_guarded:
            continue
        is_allowed = effect.kind != "never" and effect.name in proposal.command.allowed
        action: Action = "update" if is_allowed else "refuse"
        group: Group = "change" if is_allowed else "refuse"
        differences = (Difference(effect.path, effect.before, effect.after),) if effect.path else ()
        needs = "" if effect.kind == "never" or is_allowed else effect.name
        yield Change(effect.path or effect.subject, action, effect.reason, group, differences, needs, is_effect=True)


def _describe_removal(proposal: Proposal, step: Step) -> Change:
    needs = next((refusal.effect.name for refusal in proposal.refusals if step.id in refusal.effect.steps), "")
    if not is_harmless(step) and starts_new_ledger(proposal.effects) and GENESIS not in proposal.command.allowed:
        needs = GENESIS
    cause = "it will be recreated" if step in proposal.removals.early else "no longer in the preset"
    if needs or not is_harmless(step):
        cause += f"; this deletes {describe_loss(step, proposal.removed)}"
    return Change(step.id.removeprefix(PREFIX), "remove", cause, "remove", (), needs)
