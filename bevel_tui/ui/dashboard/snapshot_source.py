"""The dashboard's data: the latest snapshot, its findings, and the changes since the dashboard was opened.

All dashboard screens share one source, so opening a screen does not reload anything. Screens poll `revision` several
times a second and only redraw when it has changed.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Iterable, Sequence
from dataclasses import dataclass, replace
from functools import lru_cache
from pathlib import Path
from typing import TYPE_CHECKING, Literal, Protocol

from textual.app import App

from bevel_tui import api
from bevel_tui.api.repairs import is_fix, list_repairs
from bevel_tui.clusters.local_networks import is_local
from bevel_tui.clusters.options import RunOptions
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.relations.argocd_releases import advise_on_argocd
from bevel_tui.diagnosis.rules.failed_changes import CHANGE_FAILED
from bevel_tui.network.changes.open_items import list_open_items
from bevel_tui.network.context_option import has_edits
from bevel_tui.network.model import Network
from bevel_tui.records.actions import Action, ActionDone, Subject
from bevel_tui.records.chain_reading import ChainKey
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.commands import spell_preset
from bevel_tui.records.dns import DomainState
from bevel_tui.records.errors import BevelError
from bevel_tui.records.findings import Diagnosis, Finding
from bevel_tui.records.open_items import OpenItem
from bevel_tui.records.revisions import Revision
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.system.tasks import gather_all
from bevel_tui.text.display.state_labels import Line
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.ui.dashboard.pulse_feed import PulseFeed
from bevel_tui.ui.palette import PaletteCommand
from bevel_tui.views.board.fix_lines import Fix
from bevel_tui.views.board.fixes import list_fixes
from bevel_tui.views.dashboard.changes import ChangeEntry, ChangeHistory
from bevel_tui.views.dashboard.link_tests import LinkTests
from bevel_tui.views.dashboard.pulse_chart import ChainPulse
from bevel_tui.views.dashboard.recorded_backups import list_backed_up
from bevel_tui.views.dashboard.repair_outcome import AppliedRepair, RepairOutcome, evaluate_repair, find_targets
from bevel_tui.views.local_findings import adapt_findings, use_own_preset
from bevel_tui.views.network_state import NetworkState, list_unfinished
from bevel_tui.views.situation.chains import list_cluster_chains
from bevel_tui.views.situation.evaluate import evaluate_situations
from bevel_tui.views.situation.model import CausalChain, Situation
from bevel_tui.views.snapshots import objects
from bevel_tui.views.snapshots.one_network import find_network_name, select_network
from bevel_tui.views.snapshots.overview import OrganizationRow, Overview, overview

if TYPE_CHECKING:
    from bevel_tui.operations.watch.watch import Watching

#: How often screens poll for changes, in seconds
REDRAW_PERIOD = 0.25
#: Maps each kind of action to the kind of object it applies to and its label
ACTION_KINDS = {
    "restart-pod": ("Pod", "Restart the pod"),
    "rerun-job": ("Job", "Rerun the Job"),
    "retry-release": ("Release", "Repair the release"),
    "repair": ("Ledger", "Undo manual changes"),
    "rerun-checks": ("Ledger", "Rerun the checks"),
}
Tab = Literal["yaml", "events", "logs"]
#: Seconds to keep showing that a repair worked
_SUCCESS_LIFETIME = 60.0
#: Seconds to follow a repair that has not worked. After that, a recovery probably has another reason.
_REPAIR_LIFETIME = 600.0
_QUIT_WARNING = "A repair is still running. Quitting may leave it unfinished."
#: Runs an action that deploys, on a separate screen
Retry = Callable[[Action], None]


@dataclass(frozen=True, slots=True)
class RepairPreview:
    """What redeploying a network would do. `start` begins exactly that run, even if the network has changed since."""

    draw: Callable[[Canvas], Sequence[Line]]
    skips_checks: bool = False
    #: None if the action was not previewed
    start: Callable[[], None] | None = None
    #: whether the run would be refused, so that there is nothing to confirm
    is_blocked: bool = False


@lru_cache(maxsize=1)
def _load_preset(path: str, _modified: int) -> Network:
    return api.load(path)


class Navigator(Protocol):
    """Lets dashboard screens open other screens without importing them."""

    def list_places(self, app: App[int], source: SnapshotSource) -> Iterable[PaletteCommand]:
        """Return the entries for the "Go to" palette (`:`)."""

    def open_object(self, app: App[int], source: SnapshotSource, subject: objects.ScreenSubject, tab: Tab) -> bool:
        """Open an object's screen on the given tab. Return False if this kind of object cannot be displayed."""


class SnapshotSource:
    """Keeps the dashboard's data up to date from a watch.

    `run` opens and closes the watch, and `act` performs an action that the user has confirmed.
    """

    def __init__(
        self,
        watch: Watching,
        *,
        kubeconfig: str | None = None,
        readonly: bool = False,
        preset: str | None = None,
        network: str | None = None,
        is_probing: bool = True,
        clock: Callable[[], float],
    ) -> None:
        """Create a source that follows `watch`.

        `preset` is the file that the user passed, which suggested commands then refer to. `network` limits the
        dashboard to one network. `is_probing` indicates that the watch queries the nodes automatically.
        """
        self._network = network
        self._preset = preset
        self.readonly = readonly
        #: Set by the dashboard's main screen
        self.navigator: Navigator | None = None
        #: Starts a `NetworkActions` action for the network in a given cluster and namespace. Set by the main screen.
        self.manage: Callable[[str, str, str | None], None] | None = None
        #: Offers the rollback of a network to a revision. Set by the main screen.
        self.roll_back: Callable[[str, int | None], None] | None = None
        #: Reads a network's revisions, oldest first, or raises BevelError
        self.read_revisions: Callable[[Network], Awaitable[list[Revision]]] | None = None
        #: Whether the user's preset file has changes that have not been deployed
        self.has_undeployed_edits = False
        #: Previews an action that deploys
        self.preview: Callable[[Action], Awaitable[RepairPreview]] | None = None
        #: None if the dashboard cannot deploy
        self.retry: Retry | None = None
        self.snapshot: Snapshot | None = None
        self.diagnosis = Diagnosis()
        self.overview = Overview()
        self.situations: dict[str, Situation] = {}
        self._fixes: dict[str, list[Fix]] = {}
        self._history = ChangeHistory()
        #: The cluster and namespace of the repair that is running, or whose outcome is still open
        self._repairing: tuple[str, str | None] | None = None
        #: Whether the latest repair worked, or None if there is no recent repair
        self.repair_outcome: RepairOutcome | None = None
        self._repair: AppliedRepair | None = None
        self._repair_expires = 0.0
        self._running_repairs: set[str] = set()
        self.pulse = PulseFeed(clock, is_probing=is_probing)
        self.revision = 0
        self.problem: BevelError | None = None
        self.watch: Watching | None = None
        #: Results from the probe pods that the user started
        self.link_tests = LinkTests(clock)
        self._checked_at: float | None = None
        self._is_probing = is_probing
        self._received_at = clock()
        self._watch_context = watch
        self.kubeconfig = kubeconfig
        self.clock = clock

    async def run(self) -> None:
        """Watch the clusters until cancelled. If the watch cannot start, store the error in `problem`."""
        try:
            await asyncio.to_thread(api.prepare)
            async with self._watch_context as watch:
                self.watch = watch
                async for observed in watch.snapshots():
                    # Diagnosing a large network can take a second or two at first, so keep the UI responsive.
                    snapshot, diagnosis = await asyncio.to_thread(self._diagnose, self.link_tests.add_to(observed))
                    if self._preset is not None:
                        self.has_undeployed_edits = await asyncio.to_thread(self._has_preset_changed, watch.networks())
                    self._store_snapshot(snapshot, diagnosis)
        except BevelError as error:
            self.problem = error
            self.revision += 1

    def add_checks(self, results: Sequence[CheckResult]) -> None:
        """Show the results from probe pods until they expire or newer results replace them."""
        self.link_tests.store(results)
        if self.snapshot is not None:
            own_checks = tuple(check for check in self.snapshot.checks if check.vantage == "here")
            snapshot = replace(self.snapshot, checks=own_checks)
            self._store_snapshot(self.link_tests.add_to(snapshot), self.diagnosis)

    def _diagnose(self, snapshot: Snapshot) -> tuple[Snapshot, Diagnosis]:
        snapshot = replace(snapshot)  # without the results that the watch has cached in it
        for network in snapshot.networks:
            previous = self.situations.get(network.name)
            if previous is not None and previous.recovery is not None:
                evaluate_health(snapshot, network, previous.recovery.health)  # the diagnosis then uses this health
        diagnosis = api.diagnose(snapshot, kubeconfig=self.kubeconfig)
        snapshot, diagnosis = select_network(snapshot, diagnosis, self._network)
        return snapshot, adapt_findings(diagnosis, snapshot, preset_option=self._preset_option)

    @property
    def _preset_option(self) -> str:
        """The user's file, unless deploying it would apply edits."""
        return spell_preset(self._preset) if self._preset and not self.has_undeployed_edits else ""

    def _has_preset_changed(self, networks: Sequence[Network]) -> bool:
        """Return whether the user's preset differs from the deployed network, or has become invalid."""
        if self._preset is None or not Path(self._preset).is_file():
            return False
        try:
            preset = _load_preset(self._preset, Path(self._preset).stat().st_mtime_ns)
        except (BevelError, OSError):
            return True
        return any(network.name == preset.name and has_edits(preset, network) for network in networks)

    def _store_snapshot(self, snapshot: Snapshot, diagnosis: Diagnosis) -> None:
        if self.snapshot is None or snapshot.taken != self.snapshot.taken:
            self._received_at = self.clock()
        if snapshot.checks and (self.snapshot is None or snapshot.checks != self.snapshot.checks):
            self._checked_at = self.clock()
        self.snapshot = snapshot
        self.diagnosis = diagnosis
        self.pulse.add_snapshot(snapshot)
        self.situations = evaluate_situations(snapshot, diagnosis, self.situations, is_asking=self._is_probing)
        self._fixes = {}
        self.overview = overview(snapshot, diagnosis, unfinished=list_unfinished(self.states))
        self._history.record(snapshot, self.situations, self._repairing)
        self._update_repair_outcome()
        self.revision += 1

    @property
    def states(self) -> dict[str, NetworkState]:
        """The state of each network, by name."""
        return {name: situation.state for name, situation in self.situations.items()}

    @property
    def now(self) -> float:
        """The time on the snapshots' clock. It only runs on between snapshots if the nodes are being queried."""
        if self.snapshot is None:
            return self.clock()
        return self.snapshot.taken + (self.clock() - self._received_at if self._is_probing else 0.0)

    @property
    def has_incident(self) -> bool:
        """Whether any network has an open incident, or anything other than mere warnings to explain."""
        return any(one.has_incident for one in self.situations.values())

    def leaves_other_causes(self, action: Action) -> bool:
        """Return whether the action's network has independent faults, so that it may not be healthy afterwards."""
        situation = self.situations.get(action.network or "")
        causes = situation.causes if situation else ()
        if action.kind == "repair":
            return not all(any(is_fix(action, root) for root in cause.roots) for cause in causes)
        return len(causes) > 1

    def list_repaired_causes(self, action: Action) -> list[int]:
        """Return the board's numbers of the causes that an action repairs in full."""
        situation = self.situations.get(action.network or "")
        faults = enumerate(situation.explanation.faults if situation else (), start=1)
        return [number for number, fault in faults if all(is_fix(action, root) for root in fault.roots)]

    def list_chains(self) -> list[tuple[Situation | None, CausalChain]]:
        """Return each chain with its network's situation: outages first, then other causes, then warnings."""
        if self.snapshot is not None and not self.situations:
            return [(None, chain) for chain in list_cluster_chains(self.snapshot, self.diagnosis)]
        situations = sorted(self.situations.values(), key=lambda one: one.state.name != "down")
        causes = [(one, chain) for one in situations for chain in one.causes]
        warnings = [(one, chain) for one in situations for chain in one.chains if chain.is_warning]
        return [*causes, *warnings]

    def list_fixes(self, network: str) -> list[Fix]:
        """Return the fixes for a network's causes. They are only worked out when a cause is shown."""
        if network not in self._fixes and self.snapshot is not None:
            explanation = self.situations[network].explanation
            snapshot, _ = select_network(self.snapshot, explanation.diagnosis, network)
            self._fixes[network] = list_fixes(snapshot, explanation)
        return self._fixes.get(network, [])

    def list_pulses(self, network: str) -> list[ChainPulse]:
        """Return the pulse of each of a network's chains, with the most urgent first."""
        situation = self.situations.get(network)
        if situation is None or not situation.state.has_nodes:
            return []
        chains = {key: facts for key, facts in self.pulse.chains.items() if key.network == network}
        pulses = []
        for key, facts in chains.items():
            label = key.channel if len(chains) > 1 else ""
            history = self.pulse.get_history(key)
            pulses.append(ChainPulse(key, facts, history, situation.outages, situation.state.name, label))
        return sorted(pulses, key=lambda pulse: pulse.rank)

    def find_organization(self, network: str, cluster: str, name: str | None) -> OrganizationRow | None:
        """Return an organization's row in the overview, or that of the cluster's shared parts if `name` is None."""
        rows = (row for one in self.overview.clusters if one.cluster == cluster for row in one.organizations)
        return next(
            (row for row in rows if row.place.organization == name and network in ("", row.place.network)), None
        )

    @property
    def is_repair_running(self) -> bool:
        """Whether this dashboard, or anybody's run, is changing a network that has an incident."""
        return bool(self._running_repairs) or any(one.onset and one.is_changing for one in self.situations.values())

    def list_quit_warnings(self) -> list[str]:
        """Return a warning while this dashboard applies a repair."""
        return [_QUIT_WARNING] if self._running_repairs else []

    def list_resumed_chains(self) -> set[tuple[str, int]]:
        """Return the network and last block of each chain that counts as stopped, although the pulse has a newer block."""
        resumed = set()
        for name, situation in self.situations.items():
            consensus = situation.recovery.health.verdict.find_consensus() if situation.recovery else None
            height = consensus.height if consensus and situation.open_outage else None
            reading = self.pulse.get_history(ChainKey(name, "")).latest
            is_stopped = any(meter.answer == "no" and not meter.is_short for meter in situation.quorums)
            if is_stopped and height and reading and reading.height > height:
                resumed.add((name, height))
        return resumed

    def is_being_repaired(self, finding: Finding) -> bool:
        """Return whether a repair whose outcome is still open may explain this finding."""
        return self._repairing is not None and self._repair is not None and self._repair.may_explain(finding)

    def list_history(self) -> list[ChangeEntry]:
        """Return the changes, newest first."""
        return sorted(self._history.entries, key=lambda entry: entry.time)[::-1]

    def describe_repair(self, actions: Sequence[Action], subjects: Sequence[Subject]) -> AppliedRepair:
        """Record the problems before a repair starts. `subjects` are the findings or objects that it is meant for."""
        first = actions[0]
        names = [action.subject or action.name for action in actions]
        if first.kind == "repair":  # it undoes all drift, and not only what the user has selected
            situation = self.situations.get(first.name)
            roots = situation.explanation.diagnosis.roots if situation else ()
            subjects = [*subjects, *(root for root in roots if is_fix(first, root))]
        owner = find_network_name(self.snapshot, first.cluster, first.namespace) if self.snapshot else None
        subject = names[0] if len(names) == 1 else f"{len(names)} {ACTION_KINDS[first.kind][0].lower()}s"
        repair = AppliedRepair(subject, first.cluster, first.namespace, first.network or owner or "")
        return self._add_targets(repair, subjects)

    def describe_rollback(self, network: str, revision: int) -> AppliedRepair:
        """Record the problems before a rollback starts. It is meant for the network's failed change, if it has one."""
        failures = [one for one in self.diagnosis.roots if (one.code, one.facts.network) == (CHANGE_FAILED, network)]
        networks = self.snapshot.networks if self.snapshot else ()
        clusters = (cluster for facts in networks if facts.name == network for cluster in facts.clusters)
        cluster, namespace = (failures[0].cluster, failures[0].namespace) if failures else (next(clusters, ""), None)
        return self._add_targets(AppliedRepair(network, cluster, namespace, network, restores=revision), failures)

    def _add_targets(self, repair: AppliedRepair, subjects: Sequence[Subject]) -> AppliedRepair:
        findings = self.diagnosis.findings
        targets = find_targets(self.diagnosis, subjects)
        unrelated = frozenset(one.id for one in findings if self.diagnosis.chain(one)[-1].id not in targets)
        places = frozenset((one.cluster, one.namespace) for one in findings if one.id not in unrelated)
        return replace(repair, targets=targets, unrelated=unrelated, places=places)

    def follow_repair(self, repair: AppliedRepair, error: str = "") -> None:
        """Keep `repair_outcome` up to date for a repair that was just applied, or that failed with `error`."""
        self._repair = replace(repair, applied_at=self.snapshot.taken if self.snapshot else 0.0, error=error)
        self.repair_outcome = None
        self._update_repair_outcome()
        self.revision += 1

    def _update_repair_outcome(self) -> None:
        if self._repair is None or self.snapshot is None:
            return
        now = self.snapshot.taken
        previous = self.repair_outcome
        state = self.states.get(self._repair.network)
        if previous and previous.state == "ok" and self._is_superseded(self._repair):
            self._repair = self.repair_outcome = None
            return
        # The time to recover starts when the run ends.
        if state is not None and self.situations[self._repair.network].is_changing:
            self._repair = replace(self._repair, applied_at=now)
            self._repair_expires = now + _REPAIR_LIFETIME
        is_recovering = state is not None and self.situations[self._repair.network].is_recovering
        outcome = evaluate_repair(self._repair, self.snapshot, self.diagnosis, state, is_recovering=is_recovering)
        self.repair_outcome = outcome
        if previous is None or previous.state != outcome.state:
            self._repair_expires = now + (_SUCCESS_LIFETIME if outcome.state == "ok" else _REPAIR_LIFETIME)
            is_whole_network = self._repair.subject == self._repair.network
            cluster = "" if is_whole_network else self._repair.cluster
            subject = objects.ScreenSubject(cluster, "Ledger", self._repair.namespace, self._repair.subject)
            if outcome.state != "waiting":
                self._history.entries.append(ChangeEntry(subject, outcome.state, outcome.sentence, now))
        elif now > self._repair_expires or (self._repair.error and self._repair.targets and not self.diagnosis.roots):
            self._repair = self.repair_outcome = None
        is_open = outcome.state == "waiting"
        self._repairing = (self._repair.cluster, self._repair.namespace) if self._repair and is_open else None

    def _is_superseded(self, repair: AppliedRepair) -> bool:
        """Return whether a later run or another fault has begun, about which a repair's success says nothing."""
        situation = self.situations.get(repair.network)
        if situation is None:
            return False
        has_returned = any(finding.id in repair.targets for finding in self.diagnosis.findings)
        is_new_incident = situation.onset is not None and situation.healthy_at > repair.applied_at
        return situation.is_changing or (is_new_incident and not has_returned)

    @property
    def has_nodes(self) -> bool:
        """Whether any network has nodes to show."""
        return any(state.has_nodes for state in self.states.values())

    @property
    def age_of_checks(self) -> float | None:
        """Seconds since the last check result, or None if there is none yet.

        Only check results go stale, because the watch keeps the Kubernetes objects up to date.
        """
        return None if self._checked_at is None else self.clock() - self._checked_at

    def network(self, name: str) -> Network | None:
        """Return the network with this name, as read from its clusters or from a preset."""
        networks = self.watch.networks() if self.watch is not None else ()
        return next((network for network in networks if network.name == name), None)

    def list_open_items(self, name: str) -> tuple[OpenItem, ...]:
        """Return what is still open for a healthy network. During an incident, it would only distract."""
        network = self.network(name)
        state = self.states.get(name)
        if self.watch is None or self.snapshot is None or network is None or state is None or state.name != "running":
            return ()
        network = self.watch.find_stored_network(network) or network  # a preset may omit the restrictions that run
        for facts in self.snapshot.networks:
            if facts.name == name:
                return list_open_items(network, list_backed_up(self.snapshot, facts), is_local=is_local(network))
        return ()

    async def read_unready_domains(self, cluster: str) -> list[DomainState]:
        """Return a cluster's domains whose DNS records are missing or wrong.

        Raise BevelError if they cannot be read.
        """
        networks = self.watch.networks() if self.watch is not None else ()
        options = RunOptions(kubeconfig=self.kubeconfig)
        states = await gather_all(api.domains(network, options) for network in networks if network.name in self.states)
        return [domain for domains in states for domain in domains if domain.cluster == cluster and not domain.ready]

    def actions(self, about: Subject) -> tuple[Action, ...]:
        """Return the actions available for a finding or an object in the latest snapshot, with fixes listed first."""
        if self.snapshot is None:
            return ()
        actions = list_repairs(self.snapshot, about, self.kubeconfig)
        return tuple(
            action.with_command(use_own_preset(action.shell_command, self.snapshot, self._preset_option))
            for action in actions
        )

    def advice(self, about: Subject) -> str | None:
        """Return advice for an object that is managed by Argo CD, or None for any other object."""
        place = (about.cluster, about.kind, about.namespace, about.name)
        return None if self.snapshot is None else advise_on_argocd(self.snapshot, *place)

    async def act(self, action: Action) -> ActionDone:
        """Perform a confirmed action. Cluster errors are returned in the result instead of being raised."""
        if action.kind != "rerun-checks":
            self._repairing = (action.cluster, action.namespace)
            self._running_repairs.add(action.command)
        try:
            if action.kind == "rerun-checks" and self.watch is not None and not self.readonly:
                await self.watch.probe(action.network)
                result = ActionDone(ok=True, message="The checks were rerun.")
            else:
                result = await api.act(action, kubeconfig=self.kubeconfig, readonly=self.readonly)
        except BevelError as error:
            result = ActionDone(ok=False, message=error.message)
        finally:
            self._running_repairs.discard(action.command)
        kind, name = ACTION_KINDS[action.kind]
        subject = objects.ScreenSubject(action.cluster, kind, action.namespace, action.name)
        text = f"{name} ({action.subject or action.name}): {result.message}"
        self._history.entries.append(ChangeEntry(subject, "ok" if result.ok else "failed", text, self.now))
        self.revision += 1
        return result
