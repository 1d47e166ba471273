"""The data of the dashboard: the newest snapshot, its findings, and the changes since the dashboard was opened.

It belongs to the application, so a new screen reads nothing again. Screens read `revision` several times a second
and draw only after a change.
"""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import Awaitable, Callable, Iterable, Sequence
from dataclasses import replace
from functools import lru_cache
from pathlib import Path
from typing import TYPE_CHECKING, Literal, Protocol

from textual.app import App

from bevel_tui import api
from bevel_tui.api.repairs import add_deployment
from bevel_tui.clusters.options import RunOptions
from bevel_tui.diagnosis.relations.argocd_releases import advise_on_argocd
from bevel_tui.network.context_option import has_edits
from bevel_tui.network.model import Network
from bevel_tui.records.actions import Action, ActionDone, Subject
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.dns import DomainState
from bevel_tui.records.errors import BevelError
from bevel_tui.records.findings import Diagnosis, Finding
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.records.text.shell import quoted
from bevel_tui.tasks import gather_all
from bevel_tui.ui.palette import PaletteCommand
from bevel_tui.views import objects
from bevel_tui.views.dashboard.changes import ChangeEntry, list_changes
from bevel_tui.views.dashboard.pod_usage import UsageHistory
from bevel_tui.views.local_findings import adapt_findings
from bevel_tui.views.network_state import NetworkState, judge_networks, list_unfinished
from bevel_tui.views.one_network import select_network
from bevel_tui.views.overview import Overview, overview
from bevel_tui.views.own_preset import read_verb, use_own_preset

if TYPE_CHECKING:
    from bevel_tui.operations.watch.watch import Watching

#: the most changes that are remembered
KEPT = 500
#: seconds after which a screen tests for news
REDRAW_PERIOD = 0.25
#: seconds between two readings of CPU and memory; metrics-server has new ones no more often
_USAGE_PERIOD = 15.0
#: for each kind of action: the kind of its object, and its name in a list
ACTION_KINDS = {
    "restart-pod": ("Pod", "Restart the pod"),
    "rerun-job": ("Job", "Run the Job again"),
    "retry-release": ("Release", "Reinstall the release"),
    "rollback": ("Release", "Roll back"),
    "put-back": ("Release", "Undo manual changes"),
    "rerun-checks": ("Ledger", "Run the checks again"),
}
Tab = Literal["yaml", "events", "logs"]
#: seconds for which the results of probe pods are shown. Nothing repeats them, and an old tick would mislead
_POD_CHECK_LIFETIME = 300.0
#: deploys the network of this name again, on a screen of its own
Retry = Callable[[str], None]


@lru_cache(maxsize=1)
def _load_preset(path: str, _modified: int) -> Network:
    return api.load(path)


def is_fix(action: Action, finding: Finding) -> bool:
    """Every pod can be restarted and every release reinstalled, but that only helps if the remedy says so."""
    if action.kind == "restart-pod":
        return finding.effect == "restarts"
    if action.kind == "retry-release":
        return read_verb(finding.command) in ("deploy", "plan")
    return action.kind != "rerun-checks"


class Navigator(Protocol):
    """Opens screens of the dashboard for other ones, which do not import them."""

    def list_places(self, app: App[int], source: SnapshotSource) -> Iterable[PaletteCommand]:
        """Return the places that `:` offers on a screen."""

    def open_object(self, app: App[int], source: SnapshotSource, subject: objects.ScreenSubject, tab: Tab) -> bool:
        """Show a tab of an object. Return False if the object has no screen."""


class SnapshotSource:
    """Follows a watch. `run` opens and closes it; `act` carries out a confirmed action."""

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
        """`preset` is the file that the user has named; commands then use it. `network`: show only this one.
        `is_probing`: the watch asks the nodes by itself."""
        self._network = network
        self._preset = preset
        self._preset_option = f"--preset {quoted(preset)}" if preset else ""
        self.readonly = readonly
        #: set by the dashboard's first screen
        self.navigator: Navigator | None = None
        #: begins an action of `NetworkActions` for the network that has this cluster and namespace; set by the first screen, too
        self.manage: Callable[[str, str, str | None], None] | None = None
        #: whether the user's file has changes that are not deployed
        self.has_undeployed_edits = False
        #: returns what a repair of the network of this name would do, one line for each effect
        self.preview: Callable[[str], Awaitable[list[str]]] | None = None
        #: None if the dashboard cannot deploy
        self.retry: Retry | None = None
        self.snapshot: Snapshot | None = None
        self.diagnosis = Diagnosis()
        self.overview = Overview()
        self.states: dict[str, NetworkState] = {}
        self.timeline: deque[ChangeEntry] = deque(maxlen=KEPT)
        self.usage = UsageHistory()
        self.revision = self.usage_revision = 0
        self.problem: BevelError | None = None
        self.watch: Watching | None = None
        #: results of pods that the user has started
        self._pod_checks: tuple[CheckResult, ...] = ()
        self._pod_checks_expire = 0.0
        self._checked_at: float | None = None
        self._is_probing = is_probing
        #: the networks that have been deployed since the dashboard was opened
        self._seen: set[str] = set()
        self._has_snapshot = asyncio.Event()
        self._entering = watch
        self.kubeconfig = kubeconfig
        self._clock = clock

    async def run(self) -> None:
        """Follow the clusters until cancelled. If the watch cannot start, `problem` holds the error."""
        try:
            await asyncio.to_thread(api.prepare)
            async with self._entering as watch:
                self.watch = watch
                async for observed in watch.snapshots():
                    # the first diagnosis of a large network takes a second or two: handle keys first
                    snapshot, diagnosis = await asyncio.to_thread(self._diagnose, self._with_pod_checks(observed))
                    if self._preset is not None:
                        self.has_undeployed_edits = await asyncio.to_thread(self._compare_preset, watch.networks())
                    self._store_snapshot(snapshot, diagnosis)
        except BevelError as error:
            self.problem = error
            self.revision += 1

    async def follow_usage(self) -> None:
        """Read CPU and memory until cancelled. The metrics API cannot be watched."""
        await self._has_snapshot.wait()
        while self.watch is not None:
            places = [row.place for cluster in self.overview.clusters for row in cluster.organizations]
            keys = [(place.cluster, name) for place in places if place.organization for name in place.namespaces]
            answers = await gather_all(self.watch.read_pod_metrics(*key) for key in keys)
            for key, pod_metrics in zip(keys, answers, strict=True):
                self.usage.record(*key, pod_metrics)
            self.usage_revision += any(answers)
            await asyncio.sleep(_USAGE_PERIOD)

    def add_checks(self, results: Sequence[CheckResult]) -> None:
        """Show these results of pods in the clusters until later ones replace them, or they expire."""
        self._pod_checks = tuple(results)
        self._pod_checks_expire = self._clock() + _POD_CHECK_LIFETIME
        if self.snapshot is not None:
            own_checks = tuple(check for check in self.snapshot.checks if check.vantage == "here")
            snapshot = replace(self.snapshot, checks=own_checks)
            self._store_snapshot(self._with_pod_checks(snapshot), self.diagnosis)

    def _with_pod_checks(self, snapshot: Snapshot) -> Snapshot:
        is_recent = self._pod_checks and self._clock() < self._pod_checks_expire
        return replace(snapshot, checks=(*snapshot.checks, *self._pod_checks)) if is_recent else snapshot

    def _diagnose(self, snapshot: Snapshot) -> tuple[Snapshot, Diagnosis]:
        diagnosis = api.diagnose(snapshot, kubeconfig=self.kubeconfig)
        snapshot, diagnosis = select_network(snapshot, diagnosis, self._network)
        return snapshot, adapt_findings(diagnosis, snapshot, preset_option=self._preset_option)

    def _compare_preset(self, networks: Sequence[Network]) -> bool:
        """Whether the user's file differs from the network of its name. A file that is invalid now does."""
        if self._preset is None or not Path(self._preset).is_file():
            return False
        try:
            preset = _load_preset(self._preset, Path(self._preset).stat().st_mtime_ns)
        except (BevelError, OSError):
            return True
        return any(network.name == preset.name and has_edits(preset, network) for network in networks)

    def _store_snapshot(self, snapshot: Snapshot, diagnosis: Diagnosis) -> None:
        if self.snapshot is not None:
            self.timeline.extend(list_changes(self.snapshot, snapshot, self.diagnosis, diagnosis))
        if snapshot.checks and (self.snapshot is None or snapshot.checks != self.snapshot.checks):
            self._checked_at = self._clock()
        self.snapshot = snapshot
        self.diagnosis = diagnosis
        self.states = judge_networks(snapshot, diagnosis, is_asking=self._is_probing, seen=self._seen)
        self.overview = overview(snapshot, diagnosis, unfinished=list_unfinished(self.states))
        self._seen.update(name for name, state in self.states.items() if state.name != "absent")
        self.revision += 1
        self._has_snapshot.set()

    @property
    def has_nodes(self) -> bool:
        """Whether any network has nodes to show."""
        return any(state.has_nodes for state in self.states.values())

    @property
    def age_of_checks(self) -> float | None:
        """Seconds since the last result of a check; None before the first one. Objects are watched, and have no age."""
        return None if self._checked_at is None else self._clock() - self._checked_at

    def network(self, name: str) -> Network | None:
        """The network of this name, from its clusters or from a preset."""
        networks = self.watch.networks() if self.watch is not None else ()
        return next((network for network in networks if network.name == name), None)

    async def read_open_domains(self, cluster: str) -> list[DomainState]:
        """The domains of a cluster whose DNS records are missing or wrong. Raises BevelError."""
        networks = self.watch.networks() if self.watch is not None else ()
        options = RunOptions(kubeconfig=self.kubeconfig)
        states = await gather_all(api.domains(network, options) for network in networks if network.name in self.states)
        return [domain for domains in states for domain in domains if domain.cluster == cluster and not domain.ready]

    def actions(self, about: Subject) -> tuple[Action, ...]:
        """The possible actions for a finding, or for an object of the newest snapshot. Those that fix a finding come first."""
        if self.snapshot is None:
            return ()
        actions = api.actions(self.snapshot, about, kubeconfig=self.kubeconfig)
        if isinstance(about, Finding):
            if read_verb(about.command) in {"deploy", "plan"}:
                actions = add_deployment(actions, self.snapshot, about, self.kubeconfig)
            actions = tuple(sorted(actions, key=lambda action: not is_fix(action, about)))
        return tuple(
            action.model_copy(update={"command": use_own_preset(action.command, self.snapshot, self._preset_option)})
            for action in actions
        )

    def advice(self, about: Subject) -> str | None:
        """What to do about an object that another program applies. None if there is none."""
        place = (about.cluster, about.kind, about.namespace, about.name)
        return None if self.snapshot is None else advise_on_argocd(self.snapshot, *place)

    async def act(self, action: Action) -> ActionDone:
        """Carry out a confirmed action. Errors of the cluster are part of the result and are not raised."""
        try:
            if action.kind == "rerun-checks" and self.watch is not None and not self.readonly:
                await self.watch.probe(action.network)
                result = ActionDone(ok=True, message="The checks were run again.")
            else:
                result = await api.act(action, kubeconfig=self.kubeconfig, readonly=self.readonly)
        except BevelError as error:
            result = ActionDone(ok=False, message=error.message)
        kind, name = ACTION_KINDS[action.kind]
        subject = objects.ScreenSubject(action.cluster, kind, action.namespace, action.name)
        text = f"{name} ({action.name}): {result.message}"
        self.timeline.append(ChangeEntry(subject, "ok" if result.ok else "failed", text, self._clock()))
        self.revision += 1
        return result
