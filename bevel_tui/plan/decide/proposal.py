"""The input (`Command`) and the output (`Proposal`) of `decide`."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Literal, NamedTuple

from bevel_tui.kubernetes_objects.permit import Permit
from bevel_tui.network.history import RecordedState
from bevel_tui.network.model import Network, Organization
from bevel_tui.network.node_effects import NodeChange
from bevel_tui.network.ownership import seen_by
from bevel_tui.network.permanent_facts import resolve_network
from bevel_tui.plan.build import build
from bevel_tui.plan.decide.decision import Decision, ReturningNodes
from bevel_tui.plan.decide.gate import loss_gate
from bevel_tui.plan.decide.gate.absence_errors import explain_absence
from bevel_tui.plan.decide.gate.gate_table import Refusal
from bevel_tui.plan.decide.neighbour_networks import OtherNetworks
from bevel_tui.plan.decide.obsolete_releases import PREFIX, RemovalSteps, list_added_steps
from bevel_tui.plan.graph import Plan
from bevel_tui.plan.observed.catch_up_records import CatchUp
from bevel_tui.plan.observed.observed_state import ObservedNamespace, ObservedState
from bevel_tui.plan.step_queries import locate_release, select_releases
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.common.step_ids import release_id
from bevel_tui.records.effects import Effect, ShownEffects
from bevel_tui.records.errors import BevelError
from bevel_tui.records.events import Notice
from bevel_tui.records.problem import Problem
from bevel_tui.records.steps import AddressStep, NamespaceStep, Step

#: builds the plan for a network and its recorded state
Planner = Callable[[Network, PermanentFacts | None], Plan]
#: ``operate`` covers commands that change something other than releases, such as a renewal
CommandName = Literal["deploy", "destroy", "check", "operate", "back-up", "read"]
#: how much `decide` evaluates. ``plan``: the plan and its effects on the ledger. ``preview``: also each step's action
#: and what the clusters would reject, even after a refusal. ``execution``: also the user's permissions, but it stops at
#: the first refusal
Scope = Literal["plan", "preview", "execution"]


class Goal(NamedTuple):
    """The state that a command results in. The rules evaluate this state rather than the command itself."""

    #: the command acts on the clusters, or reports whether a run could. Otherwise it only needs the deployed plan
    uses_clusters: bool = False
    #: nodes will run with the keys and volumes that are in the clusters
    uses_data: bool = False
    #: this operator's releases after the command: unchanged, as in the preset, or removed
    releases: Literal["kept", "planned", "removed"] = "kept"
    #: the command only copies data out of the clusters, so they don't have to be members of the network any more
    only_copies: bool = False

    @property
    def runs_preset(self) -> bool:
        """Whether the preset's releases are running after the command."""
        return self.releases == "planned"

    @property
    def changes_releases(self) -> bool:
        """Whether releases may be installed, changed or removed."""
        return self.releases != "kept"


_GOALS: Mapping[CommandName, Goal] = {
    "deploy": Goal(uses_clusters=True, uses_data=True, releases="planned"),
    "destroy": Goal(uses_clusters=True, releases="removed"),
    "check": Goal(uses_clusters=True, uses_data=True),
    "operate": Goal(uses_clusters=True),
    "back-up": Goal(uses_clusters=True, only_copies=True),
    "read": Goal(),
}


def make_caching_planner() -> Planner:
    """Return a planner that caches its plans, since a command calls `decide` repeatedly with mostly the same input."""
    known: list[tuple[object, Plan]] = []

    def plan_network(network: Network, recorded_state: PermanentFacts | None) -> Plan:
        participants = recorded_state and (recorded_state.leaving, recorded_state.absent)
        key = (resolve_network(network, recorded_state), recorded_state, participants)
        plan = next((plan for known_key, plan in known if known_key == key), None)
        if plan is None:
            plan = build(network, recorded_state)
            known.append((key, plan))
        return plan

    return plan_network


@dataclass(frozen=True, slots=True)
class Command:
    """The user's request, limited to the `RunOptions` fields that affect the decision."""

    name: CommandName
    scope: Scope = field(default="plan", kw_only=True)
    #: the ``--allow-destructive`` values
    allowed: tuple[str, ...] = ()
    #: the clusters that are permanently gone
    forgotten: tuple[str, ...] = ()
    #: this operator's organizations that are absent: ``--as`` leaves them out, or their cluster is in `away`
    left_alone: tuple[str, ...] = ()
    #: the clusters of absent organizations that cannot be used, each with the reason
    away: Mapping[str, BevelError] = field(default_factory=dict, kw_only=True, compare=False)
    #: the clusters in `away` that the user has selected, but that do not respond
    silent: frozenset[str] = field(default=frozenset(), kw_only=True)
    #: the effects that the user confirmed; None accepts everything
    shown: ShownEffects | None = field(default=None, kw_only=True)
    purge: bool = False
    close: bool = False
    corrections: bool = False
    has_own_charts: bool = False
    #: store that this operator runs exactly the managed organizations (``--set-owner``)
    sets_owner: bool = False
    #: the run ends with checks from a pod in each cluster
    checks_inside: bool = False
    #: the run has already waited for terminating namespaces, and won't wait again
    has_waited: bool = False
    #: a plan supplied by the caller, which is used as is
    plan: Plan | None = None
    planner: Planner = field(default_factory=make_caching_planner, compare=False, repr=False)

    @property
    def goal(self) -> Goal:
        """The state that the command results in."""
        return _GOALS[self.name]


@dataclass(frozen=True, slots=True, kw_only=True)
class Proposal:
    """What a command would do, and any reasons to refuse it. Call `enforce` before executing anything."""

    command: Command
    running: ObservedState
    #: the preset, with omitted defaults, domains and sizes filled in from the running network
    network: Network
    plan: Plan
    #: the clusters in which this command chose the small size for a new network, because the preset sets no size
    downsized_clusters: frozenset[str] = frozenset()
    #: the other networks in these clusters
    shared: OtherNetworks = field(default_factory=OtherNetworks)
    #: the founding record before the command (None for a new network), and the one to store. Rules should read
    #: `former_state`
    former_record: RecordedState | None = None
    new_record: RecordedState | None = None
    #: the steps of the last deployment
    former_steps: tuple[Step, ...] = ()
    #: steps that only exist in an incomplete deployment of a different preset
    tried_steps: tuple[Step, ...] = ()
    #: whether all ledger releases of the last deployment are deployed
    was_deployed: bool = False
    #: the IDs of the last deployment's steps whose results exist in the clusters
    existing_ids: frozenset[str] = frozenset()
    #: the previous steps that the plan drops or rebuilds
    removals: RemovalSteps = field(default_factory=RemovalSteps)
    #: the steps that the command removes, limited to those whose objects exist
    removed: tuple[Step, ...] = ()
    #: messages about what `destroy` leaves in place
    staying: tuple[str, ...] = ()
    #: what happens to the ledger, described in ledger terms
    effects: tuple[Effect, ...] = ()
    #: the nodes that the steps start, change or remove
    nodes: tuple[NodeChange, ...] = ()
    #: the IDs of the moving nodes whose volumes are known to have everything that they had in the old cluster
    current_copies: frozenset[str] = frozenset()
    #: keys that are recorded but missing from the clusters
    losses: tuple[Effect, ...] = ()
    #: the effects that the loss gate refuses or skips
    refusals: tuple[Refusal, ...] = ()
    #: why the network cannot share its clusters with another network
    conflict: BevelError | None = None
    #: why the clusters would reject the steps: missing permissions or credentials, or blocking `obstacles`
    rejection: BevelError | None = None
    obstacles: tuple[Problem, ...] = ()
    #: the namespaces that are being deleted. Their contents are unreliable, so the steps have not been decided yet
    terminating: tuple[NamespaceStep, ...] = ()
    #: the steps that may create keys, uninstall or delete. Empty if the command is refused
    permit: Permit = field(default_factory=Permit)
    #: the cluster of each organization that revokes certificates or checks its revocation lists
    revoking: Mapping[str, str] = field(default_factory=dict)
    notices: tuple[Notice, ...] = ()
    #: each step's action, by step ID. Only set for a deployment, and not with scope ``plan``
    decisions: Mapping[str, Decision] = field(default_factory=dict, repr=False)
    #: the IDs of the steps that would change something, but whose organizations are excluded by ``--as``
    skipped: frozenset[str] = frozenset()
    #: the IDs of the steps that each absent organization still has to perform after the run
    pending: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    #: by step ID, the effects that refuse the run if that step has anything to change
    step_needs: Mapping[str, tuple[Effect, ...]] = field(default_factory=dict)
    #: the IDs of the nodes that the stop rule must not hold back, because their pods stay or the user accepts a pause
    unguarded_ids: frozenset[str] = frozenset()
    returning: ReturningNodes = field(default_factory=ReturningNodes)
    #: the peers that catch up on channels with private data, by step ID
    catch_ups: Mapping[str, CatchUp] = field(default_factory=dict)
    #: why an otherwise unchanged release needs a repair, by step ID
    repairs: Mapping[str, str] = field(default_factory=dict)

    @property
    def former_state(self) -> PermanentFacts | None:
        """The permanent facts before the command. None for a new network."""
        return self.former_record

    @property
    def new_state(self) -> PermanentFacts | None:
        """The permanent facts after a deployment."""
        return self.new_record

    @property
    def own_organizations(self) -> Sequence[Organization]:
        """This operator's organizations in the connected clusters."""
        return self.running.select_own(self.network)

    @property
    def reachable_network(self) -> Network:
        """The network as the steps and checks treat it, without managing the organizations in `absent_clusters`."""
        absent = self.absent_clusters
        if not absent:
            return self.network
        return seen_by(self.network, (one.name for one in self.own_organizations if one.cluster not in absent))

    @property
    def absent_clusters(self) -> set[str]:
        """The clusters in which all of this operator's organizations are absent, so that no step runs there."""
        own = [one for one in self.network.organizations if one.managed]
        return {one.cluster for one in own} - {one.cluster for one in own if not self.is_absent(one.name)}

    @property
    def installed_steps(self) -> tuple[Step, ...]:
        """The steps that will match the plan after the command. Empty unless the command deploys the preset."""
        return self.plan.steps if self.command.goal.runs_preset else ()

    @property
    def data_users(self) -> Sequence[Organization]:
        """The organizations whose nodes would run with the keys and volumes that are in the clusters."""
        return self.network.organizations if self.command.goal.uses_data else ()

    def is_absent(self, organization: str | None) -> bool:
        """Return whether the organization is this operator's, but cannot sign, vote or run a step in this run."""
        return organization in self.command.left_alone

    @property
    def other_names(self) -> list[str]:
        """The organizations that the command does not change: other operators' and the absent ones."""
        return [
            org.name for org in self.network.organizations if org.name in self.command.left_alone or not org.managed
        ]

    @property
    def all_steps(self) -> tuple[Step, ...]:
        """The plan's steps, plus steps that only earlier deployments have, such as the old gateway during a move."""
        planned = {release_id(*locate_release(step)) for step in select_releases(self.plan.steps)}
        earlier = (*self.former_steps, *(step for step in self.tried_steps if step.id not in planned))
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
        if refusal is not None and self.command.away:
            refusal = explain_absence(refusal, self.refusals, self.network, self.command.away)
        return self.conflict or refusal or self.rejection

    def list_established_ids(self) -> set[str]:
        """Return the IDs of the steps that a complete deployment has carried out, except those that are removed now."""
        facts = self.former_state
        if facts is None or not (facts.is_complete or facts.completed):
            return set()
        return {step.id for step in self.former_steps} - {step.id.removeprefix(PREFIX) for step in self.removals.steps}

    def namespace_of(self, organization: Organization) -> ObservedNamespace:
        """Return the observed contents of an organization's namespace."""
        return self.running.namespace(organization.cluster, namespace_of(self.network, organization))

    def evaluate(self, effects: Iterable[Effect]) -> Proposal:
        """Pass more effects through the loss gate, and return a copy with the resulting refusals added."""
        return replace(self, refusals=(*self.refusals, *loss_gate.evaluate(effects, self.command.allowed)))

    def add_notices(self, notices: Iterable[Notice]) -> Proposal:
        """Return a copy with the given notices added."""
        return replace(self, notices=(*self.notices, *notices))

    def enforce(self) -> None:
        """Raise BevelError if the command is refused."""
        error = self.error
        if error is not None:
            raise error
