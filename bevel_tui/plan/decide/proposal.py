"""What `decide` is asked, and what it answers."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Literal, NamedTuple

from bevel_tui.network.history import Past
from bevel_tui.network.model import Network, Organization
from bevel_tui.network.permanent_facts import resolve_network
from bevel_tui.plan.build import build
from bevel_tui.plan.decide import loss_gate
from bevel_tui.plan.decide.decision import Decision, ReturningNodes
from bevel_tui.plan.decide.gate_table import Refusal
from bevel_tui.plan.decide.obsolete_releases import RemovalSteps, list_added_steps
from bevel_tui.plan.decide.obstacle import Obstacle
from bevel_tui.plan.decide.shared_gateways import OtherNetworks
from bevel_tui.plan.graph import Plan
from bevel_tui.plan.running.running import Running, RunningNamespace
from bevel_tui.plan.step_queries import locate_release, select_releases
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.common.step_ids import release_id
from bevel_tui.records.effects import Effect, ShownEffects
from bevel_tui.records.errors import BevelError
from bevel_tui.records.events import Notice
from bevel_tui.records.kubernetes.permit import Permit
from bevel_tui.records.steps import AddressStep, NamespaceStep, Step

#: creates the plan of a network with its past
Planner = Callable[[Network, PermanentFacts | None], Plan]
#: ``operate`` is for commands that change something else than releases, such as a backup
CommandName = Literal["deploy", "destroy", "check", "operate", "read"]
#: how far a decision goes. ``plan``: the plan, and what it does to the ledger. ``preview``: also what each step does and what
#: the clusters would reject, even after a refusal. ``execution``: also the user's rights; it ends at the first refusal
Scope = Literal["plan", "preview", "execution"]


class Goal(NamedTuple):
    """The state that a command leads to. It shapes the proposal; the rules then judge that, whatever the command was."""

    #: it acts in the clusters, or reports whether a run could. Otherwise it only wants the plan of what runs
    uses_clusters: bool = False
    #: nodes are to run with the keys and volumes that the clusters hold
    uses_data: bool = False
    #: this operator's releases afterwards: as they are, those of the preset, or none
    releases: Literal["kept", "planned", "removed"] = "kept"

    @property
    def runs_preset(self) -> bool:
        """Whether the releases of the preset run afterwards."""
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
    "read": Goal(),
}


def remember_plans() -> Planner:
    """Return a planner that builds each plan once. A command decides several times, mostly with the same plans."""
    known: list[tuple[object, Plan]] = []

    def plan_network(network: Network, past: PermanentFacts | None) -> Plan:
        key = (resolve_network(network, past), past, past and past.leaving)
        plan = next((plan for known_key, plan in known if known_key == key), None)
        if plan is None:
            plan = build(network, past)
            known.append((key, plan))
        return plan

    return plan_network


@dataclass(frozen=True, slots=True)
class Command:
    """What the user asks for. The fields are those of `RunOptions` that a decision depends on."""

    name: CommandName
    scope: Scope = field(default="plan", kw_only=True)
    #: the values of ``--allow-destructive``
    allowed: tuple[str, ...] = ()
    #: the clusters that are gone for ever
    forgotten: tuple[str, ...] = ()
    #: organizations of this operator that this one command must not change (``--as``)
    left_alone: tuple[str, ...] = ()
    #: what the user has confirmed; None: everything
    shown: ShownEffects | None = field(default=None, kw_only=True)
    purge: bool = False
    close: bool = False
    corrections: bool = False
    has_own_charts: bool = False
    #: the run ends with checks from a pod in each cluster
    checks_inside: bool = False
    #: the run has waited for namespaces that are being deleted, and does not wait again
    has_waited: bool = False
    #: a plan of the caller, which is used unchanged
    plan: Plan | None = None
    planner: Planner = field(default_factory=remember_plans, compare=False, repr=False)

    @property
    def goal(self) -> Goal:
        """The state that the command leads to."""
        return _GOALS[self.name]


@dataclass(frozen=True, slots=True, kw_only=True)
class Proposal:
    """What a command would do, and why it must not. Nothing may be executed before `enforce` has returned."""

    command: Command
    running: Running
    #: the preset, with what it leaves to the running network: defaults, domains and sizes
    network: Network
    plan: Plan
    #: the other networks in these clusters
    shared: OtherNetworks = field(default_factory=OtherNetworks)
    #: the founding record before the command (None for a new network), and the one to store. Rules read `former_state`
    former_record: Past | None = None
    new_record: Past | None = None
    #: the steps of the last deployment
    former_steps: tuple[Step, ...] = ()
    #: those that only an incomplete deployment of another preset has
    tried_steps: tuple[Step, ...] = ()
    #: whether all ledger releases among them are deployed
    was_deployed: bool = False
    #: the ids of those whose result the clusters have
    existing_ids: frozenset[str] = frozenset()
    #: the former steps that the plan lacks or rebuilds
    removals: RemovalSteps = field(default_factory=RemovalSteps)
    #: the steps that the command removes, and whose objects exist
    removed: tuple[Step, ...] = ()
    #: what `destroy` leaves in place, as sentences
    staying: tuple[str, ...] = ()
    #: what happens to the ledger, in its words
    effects: tuple[Effect, ...] = ()
    #: keys that the records know and the clusters lack
    losses: tuple[Effect, ...] = ()
    #: the effects that the gate refuses, or leaves out
    refusals: tuple[Refusal, ...] = ()
    #: why the network cannot share its clusters with another one
    conflict: BevelError | None = None
    #: why the clusters would not carry out the steps: missing rights or credentials, or certain `obstacles`
    rejection: BevelError | None = None
    obstacles: tuple[Obstacle, ...] = ()
    #: the namespaces that are being deleted. Their content is no basis for a decision, so the steps are not decided yet
    terminating: tuple[NamespaceStep, ...] = ()
    #: the steps that may create keys, uninstall or delete. Empty if the command is refused
    permit: Permit = field(default_factory=Permit)
    #: the organizations that revoke certificates or compare their revocation lists, each with its cluster
    revoking: Mapping[str, str] = field(default_factory=dict)
    notices: tuple[Notice, ...] = ()
    #: what each step does, by its id. Only a deployment has these, and not with the scope ``plan``
    decisions: Mapping[str, Decision] = field(default_factory=dict, repr=False)
    #: the ids of the steps that would change something, but belong to organizations that are left alone
    skipped: frozenset[str] = frozenset()
    returning: ReturningNodes = field(default_factory=ReturningNodes)
    #: by step, why a release that stays as it is needs a repair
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
        """The organizations of this operator whose clusters are connected."""
        return self.running.select_own(self.network)

    @property
    def installed_steps(self) -> tuple[Step, ...]:
        """The steps that are as planned after the command. Other releases stay as they are, or are removed."""
        return self.plan.steps if self.command.goal.runs_preset else ()

    @property
    def data_users(self) -> Sequence[Organization]:
        """The organizations whose nodes would run with the keys and volumes that the clusters hold."""
        return self.network.organizations if self.command.goal.uses_data else ()

    @property
    def other_names(self) -> list[str]:
        """The organizations that the command does not change: those of other operators, and those that it leaves alone."""
        return [
            org.name for org in self.network.organizations if org.name in self.command.left_alone or not org.managed
        ]

    @property
    def all_steps(self) -> tuple[Step, ...]:
        """The steps of the plan, and those of earlier deployments that it lacks, such as the other gateway of a move."""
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
        """One error with every reason why the command is refused. None if it may be executed."""
        return self.conflict or loss_gate.make_error(self.refusals) or self.rejection

    def namespace_of(self, organization: Organization) -> RunningNamespace:
        """What an organization's namespace contains."""
        return self.running.namespace(organization.cluster, namespace_of(self.network, organization))

    def judge(self, effects: Iterable[Effect]) -> Proposal:
        """The proposal with the gate's refusals of further effects."""
        return replace(self, refusals=(*self.refusals, *loss_gate.judge(effects, self.command.allowed)))

    def add_notices(self, notices: Iterable[Notice]) -> Proposal:
        """The proposal with further notices."""
        return replace(self, notices=(*self.notices, *notices))

    def enforce(self) -> None:
        """Raises BevelError if the command is refused."""
        error = self.error
        if error is not None:
            raise error
