"""The output of `decide`, and the stages that lead to it.

    DraftProposal      the resolved preset, and who takes part
    PlannedProposal    + the last deployment, the changes, the final plan and the record to store
    ReviewedProposal   + what is removed, and what the loss gate permits
    DecidedProposal    + each step's action
    Proposal           + what these actions do to the nodes

A rule's parameter has the earliest stage with everything that it reads, so mypy rejects a rule that runs before the
review too early. The last two stages start empty, and the rules in `decide_steps` fill them by returning `Additions`.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, fields, replace
from typing import Any, Self

from bevel_tui.kubernetes_objects.permit import Permit
from bevel_tui.network.changes.history import RecordedState
from bevel_tui.network.changes.node_effects import NodeChange
from bevel_tui.network.consortium.agreement import Agreement
from bevel_tui.network.model import Network, Organization
from bevel_tui.network.ownership import seen_by
from bevel_tui.plan.changes import PlannedChanges
from bevel_tui.plan.decide.attendance import Attendance, find_attendance
from bevel_tui.plan.decide.command import Command
from bevel_tui.plan.decide.decision import Decision, NewImages, ReturningNodes
from bevel_tui.plan.decide.gate import loss_gate
from bevel_tui.plan.decide.gate.absence_errors import explain_absence
from bevel_tui.plan.decide.gate.gate_table import Refusal
from bevel_tui.plan.decide.neighbour_networks import OtherNetworks
from bevel_tui.plan.decide.obsolete_releases import PREFIX, RemovalSteps, list_added_steps
from bevel_tui.plan.graph import Plan
from bevel_tui.plan.observed.catch_up_records import CatchUp
from bevel_tui.plan.observed.ledger_identity import LedgerIdentity
from bevel_tui.plan.observed.observed_state import ObservedNamespace, ObservedState
from bevel_tui.plan.step_queries import locate_release, select_releases
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.common.step_ids import release_id
from bevel_tui.records.drift import DriftEntry
from bevel_tui.records.effects import Effect
from bevel_tui.records.errors import BevelError
from bevel_tui.records.events import Notice
from bevel_tui.records.problem import Problem
from bevel_tui.records.steps import AddressStep, NamespaceStep, ObjectRef, Step


@dataclass(frozen=True, slots=True, kw_only=True)
class LastDeployment:
    """What the records and the clusters show about the deployment that a command starts from."""

    #: None for a new network. Rules should read `PlannedProposal.former_state`
    record: RecordedState | None
    steps: tuple[Step, ...]
    #: steps that only exist in an incomplete deployment of a different preset
    tried_steps: tuple[Step, ...]
    #: whether all of its ledger releases are deployed
    is_installed: bool
    #: whether a deployment has ever finished and its nodes are still installed, even if a later edit has failed
    was_deployed: bool
    #: keys that are recorded but missing from the clusters
    losses: tuple[Effect, ...]
    #: whether the founding record was written for the stored preset, and neither of them had to be inferred
    has_recorded_preset: bool = False


NOT_DEPLOYED = LastDeployment(record=None, steps=(), tried_steps=(), is_installed=False, was_deployed=False, losses=())


@dataclass(frozen=True, slots=True, kw_only=True)
class DraftProposal:
    """A command's input, before it is compared with the last deployment."""

    command: Command
    running: ObservedState
    attendance: Attendance
    #: the preset, with omitted defaults, domains and sizes filled in from the running network
    network: Network
    #: provisional at this stage. Later, it is the plan of this run, which manages no step in a skipped cluster
    plan: Plan
    #: the other networks in these clusters
    shared: OtherNetworks
    #: the clusters in which this command chose the small size for a new network, because the preset sets no size
    downsized_clusters: frozenset[str]
    notices: tuple[Notice, ...] = ()
    #: how the preset relates to those of the other operators; only for a deployment in a consortium
    agreement: Agreement | None = None

    @property
    def may_sign(self) -> bool:
        """Whether the command may change the ledger to match the preset."""
        return self.agreement is None or self.agreement.may_sign

    @property
    def own_organizations(self) -> Sequence[Organization]:
        """This operator's organizations in the connected clusters."""
        return self.running.select_own(self.network)

    @property
    def reachable_network(self) -> Network:
        """The network as the steps and checks treat it, without managing the organizations in skipped clusters."""
        skipped = self.attendance.skipped_clusters
        if not skipped:
            return self.network
        return seen_by(self.network, (one.name for one in self.own_organizations if one.cluster not in skipped))

    @property
    def other_names(self) -> list[str]:
        """The organizations that the command does not change: other operators' and the absent ones."""
        return [one.name for one in self.network.organizations if not self.attendance.is_present(one.name)]

    @property
    def data_users(self) -> Sequence[Organization]:
        """The organizations whose nodes would run with the keys and volumes that are in the clusters."""
        return self.network.organizations if self.command.goal.uses_data else ()

    def namespace_of(self, organization: Organization) -> ObservedNamespace:
        """Return the observed contents of an organization's namespace."""
        return self.running.namespace(organization.cluster, namespace_of(self.network, organization))

    def add_notices(self, notices: Iterable[Notice]) -> Self:
        """Return a copy with the given notices added."""
        return replace(self, notices=(*self.notices, *notices))

    def as_planned(
        self, last: LastDeployment, changes: PlannedChanges, new_record: RecordedState | None, removals: RemovalSteps
    ) -> PlannedProposal:
        """Return the next stage."""
        known = _copy_fields(self, DraftProposal)
        return PlannedProposal(**known, last=last, changes=changes, new_record=new_record, removals=removals)

    def compare_with(self, last: LastDeployment) -> PlannedChanges:
        """Return how `network` and `plan` differ from a deployment."""
        return PlannedChanges(last.record, last.steps, self.network, self.plan)


@dataclass(frozen=True, slots=True, kw_only=True)
class PlannedProposal(DraftProposal):
    """A final plan, which the rules about the network's state evaluate."""

    last: LastDeployment
    changes: PlannedChanges
    #: the founding record to store
    new_record: RecordedState | None
    #: the previous steps that the plan drops or rebuilds
    removals: RemovalSteps
    #: what happens to the ledger, described in ledger terms
    effects: tuple[Effect, ...] = ()
    #: the effects that the loss gate refuses or skips
    refusals: tuple[Refusal, ...] = ()
    #: why the network cannot share its clusters with another network
    conflict: BevelError | None = None
    #: why the clusters would reject the steps: missing permissions or credentials, or blocking obstacles
    rejection: BevelError | None = None
    #: the IDs of the moving nodes whose volumes are proven to have everything that they had in the old cluster.
    #: Without that proof, the rules treat a restored volume as outdated
    current_copies: frozenset[str] = frozenset()
    #: the ledger's identity after a deployment. None for other commands
    new_identity: LedgerIdentity | None = None
    #: the objects that the user has created in place of generated ones, as (cluster, object) pairs
    prepared: frozenset[tuple[str, ObjectRef]] = frozenset()

    @property
    def former_state(self) -> PermanentFacts | None:
        """The permanent facts before the command. None for a new network."""
        return self.last.record

    @property
    def former_steps(self) -> tuple[Step, ...]:
        """The steps of the last deployment."""
        return self.last.steps

    @property
    def stored_presets(self) -> tuple[Network, ...]:
        """The stored preset, and that of an unfinished removal. Some nodes may already have the restrictions of each."""
        facts = self.former_state
        if facts is None:
            return ()
        if facts.attempted is None or self.command.only_repairs:  # a repair leaves an unfinished change as it is
            return (facts.applied,)
        return (facts.applied, facts.attempted)

    @property
    def new_state(self) -> PermanentFacts | None:
        """The permanent facts after a deployment."""
        return self.new_record

    @property
    def installed_steps(self) -> tuple[Step, ...]:
        """The steps that the command asks for, including the pending ones. Empty unless it deploys the preset."""
        return self.changes.plan.steps if self.command.goal.runs_preset else ()

    @property
    def pending(self) -> dict[str, tuple[str, ...]]:
        """The IDs of the steps that each absent organization still has to perform after the run."""
        recorded = self.new_record.pending if self.new_record else {}
        return {name: step_ids for name, step_ids in recorded.items() if self.attendance.is_absent(name)}

    @property
    def all_steps(self) -> tuple[Step, ...]:
        """The plan's steps, plus steps that only earlier deployments have, such as the old gateway during a move."""
        planned = {release_id(*locate_release(step)) for step in select_releases(self.plan.steps)}
        earlier = (*self.former_steps, *(step for step in self.last.tried_steps if step.id not in planned))
        steps = (*self.plan.steps, *list_added_steps(self.plan.steps, earlier))
        services = {step.service for step in self.plan.steps if isinstance(step, AddressStep)}
        other_addresses = [
            replace(step, id=f"{step.id}/former", needs=())
            for step in earlier
            if isinstance(step, AddressStep) and step.service not in services
        ]
        return tuple({step.id: step for step in (*steps, *other_addresses)}.values())

    @property
    def error(self) -> BevelError | None:
        """An error that explains why the command is refused, or None if it may be executed."""
        refusal = loss_gate.make_error(self.refusals)
        if refusal is not None:
            refusal = explain_absence(refusal, self.refusals, self.changes, self.attendance.away_clusters)
        return self.conflict or refusal or self.rejection

    def list_established_ids(self) -> set[str]:
        """Return the IDs of the steps that a complete deployment has carried out, except those that are removed now."""
        facts = self.former_state
        if facts is None or not (facts.is_complete or facts.completed):
            return set()
        return {step.id for step in self.former_steps} - {step.id.removeprefix(PREFIX) for step in self.removals.steps}

    def add_effects(self, effects: Iterable[Effect]) -> Self:
        """Return a copy that also announces these effects."""
        return replace(self, effects=(*self.effects, *effects))

    def evaluate(self, effects: Iterable[Effect]) -> Self:
        """Pass more effects through the loss gate, and return a copy with the resulting refusals added."""
        return replace(self, refusals=(*self.refusals, *loss_gate.evaluate(effects, self.command.allowed)))

    def enforce(self) -> None:
        """Raise BevelError if the command is refused."""
        error = self.error
        if error is not None:
            raise error

    def as_reviewed(
        self, permit: Permit, removed: Iterable[Step], *, staying: Iterable[str], existing_ids: Iterable[str]
    ) -> ReviewedProposal:
        """Return the next stage."""
        return ReviewedProposal(
            **_copy_fields(self, PlannedProposal),
            permit=permit,
            removed=tuple(removed),
            staying=tuple(staying),
            existing_ids=frozenset(existing_ids),
        )

    def conclude(self) -> Proposal:
        """Return the result of a decision that ends here, and so may neither change nor remove anything."""
        return self.as_reviewed(Permit(), (), staying=(), existing_ids=()).conclude()


@dataclass(frozen=True, slots=True, kw_only=True)
class ReviewedProposal(PlannedProposal):
    """A plan whose losses have been through the loss gate. No chart or password has been needed so far."""

    #: the steps that may create keys, uninstall or delete. Empty if the command is refused
    permit: Permit
    #: the steps that the command removes, limited to those whose objects exist
    removed: tuple[Step, ...]
    #: messages about what `destroy` leaves in place
    staying: tuple[str, ...]
    #: the IDs of the last deployment's steps whose results exist in the clusters
    existing_ids: frozenset[str]

    def conclude(self) -> Proposal:
        """Return the last stage, without an action for any step."""
        return Proposal(**_copy_fields(self, ReviewedProposal))


@dataclass(frozen=True, slots=True, kw_only=True)
class NodeWork:
    """What a deployment's steps do to the nodes, and the work that this adds to the run."""

    #: the nodes that the steps start, change or remove
    changes: tuple[NodeChange, ...] = ()
    #: the IDs of the nodes that the stop rule must not hold back, because their pods stay or the user accepts a pause
    unguarded_ids: frozenset[str] = frozenset()
    #: the peers that catch up on channels with private data, by step ID
    catch_ups: Mapping[str, CatchUp] = field(default_factory=dict)
    #: the cluster of each organization that revokes certificates or checks its revocation lists
    revoking: Mapping[str, str] = field(default_factory=dict)
    #: the workloads that lose pods, as in `Effect.objects`
    stopped: frozenset[str] = frozenset()
    #: the IDs of the releases whose retained volumes get new claims
    reclaiming: frozenset[str] = frozenset()
    #: the images whose pull is tested before a node stops for them
    new_images: tuple[NewImages, ...] = ()
    #: the nodes that have a change from an unfinished deployment, by step ID (see `rollout_marks`)
    marks: Mapping[str, str] = field(default_factory=dict)

    @property
    def restarting_ids(self) -> set[str]:
        """The IDs of the nodes whose pods may be stopped. A chaincode server starts its new pod first."""
        restarting = (node for node in self.changes if node.action in ("restart", "may-restart"))
        return {node.step for node in restarting if node.role != "chaincode"}

    def __add__(self, other: NodeWork) -> NodeWork:
        return NodeWork(
            changes=self.changes + other.changes,
            unguarded_ids=self.unguarded_ids | other.unguarded_ids,
            catch_ups={**self.catch_ups, **other.catch_ups},
            revoking={**self.revoking, **other.revoking},
            stopped=self.stopped | other.stopped,
            reclaiming=self.reclaiming | other.reclaiming,
            new_images=self.new_images + other.new_images,
            marks={**self.marks, **other.marks},
        )


@dataclass(frozen=True, slots=True, kw_only=True)
class Additions:
    """What one rule adds to the `Proposal` fields of the same names. It contains no observed state."""

    effects: Sequence[Effect] = ()
    #: effects for the loss gate, which become refusals unless they are allowed
    gated_effects: Sequence[Effect] = ()
    #: the earlier rules' effects in new words, unless they keep theirs
    reworded_effects: Sequence[Effect] = ()
    notices: Sequence[Notice] = ()
    rejection: BevelError | None = None
    decisions: Mapping[str, Decision] = field(default_factory=dict, repr=False)
    skipped: frozenset[str] = frozenset()
    returning: ReturningNodes | None = None
    nodes: NodeWork = field(default_factory=NodeWork)
    repairs: Mapping[str, str] = field(default_factory=dict)
    obstacles: Sequence[Problem] = ()
    drift: Sequence[DriftEntry] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class DecidedProposal(ReviewedProposal):
    """A deployment whose steps have been compared with the clusters."""

    #: each step's action, by step ID
    decisions: Mapping[str, Decision] = field(default_factory=dict, repr=False)
    #: the IDs of the steps that would change something, but whose organizations are excluded by ``--as``
    skipped: frozenset[str] = frozenset()
    returning: ReturningNodes = field(default_factory=ReturningNodes)


@dataclass(frozen=True, slots=True, kw_only=True)
class Proposal(DecidedProposal):
    """What a command would do, and any reasons to refuse it. Call `enforce` before executing anything."""

    nodes: NodeWork = field(default_factory=NodeWork)
    #: why an otherwise unchanged release needs a repair, by step ID
    repairs: Mapping[str, str] = field(default_factory=dict)
    #: the problems that the clusters' admission would cause
    obstacles: tuple[Problem, ...] = ()
    #: how the objects that the deployment owns differ from what was deployed, and which of them could not be read
    drift: tuple[DriftEntry, ...] = ()
    #: the namespaces that are being deleted. Their contents are unreliable, so the steps have not been decided yet
    terminating: tuple[NamespaceStep, ...] = ()

    def add(self, additions: Additions) -> Proposal:
        """Return a copy with a rule's additions."""
        return replace(
            self.evaluate(additions.gated_effects),
            effects=(*(additions.reworded_effects or self.effects), *additions.effects),
            notices=(*self.notices, *additions.notices),
            rejection=additions.rejection or self.rejection,
            decisions={**self.decisions, **additions.decisions},
            skipped=self.skipped | additions.skipped,
            returning=additions.returning or self.returning,
            nodes=self.nodes + additions.nodes,
            repairs={**self.repairs, **additions.repairs},
            obstacles=(*self.obstacles, *additions.obstacles),
            drift=(*self.drift, *additions.drift),
        )


def propose_plan(command: Command, running: ObservedState, network: Network, plan: Plan) -> PlannedProposal:
    """Return a proposal for a given plan, without comparing it with the network's records."""
    draft = DraftProposal(
        command=command,
        running=running,
        attendance=find_attendance(network, None, command),
        network=network,
        plan=plan,
        shared=OtherNetworks(),
        downsized_clusters=frozenset(),
    )
    return draft.as_planned(NOT_DEPLOYED, draft.compare_with(NOT_DEPLOYED), None, RemovalSteps())


def _copy_fields(proposal: DraftProposal, stage: type[DraftProposal]) -> dict[str, Any]:
    return {each.name: getattr(proposal, each.name) for each in fields(stage)}


def plan_applied(command: Command, recorded_state: RecordedState) -> Plan:
    return command.planner(recorded_state.applied, recorded_state.after(recorded_state.applied))
