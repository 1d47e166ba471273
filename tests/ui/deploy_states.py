"""The events that lead to each state of the deploy screen, and an app that displays them."""

from __future__ import annotations

from collections.abc import Callable
from datetime import UTC
from typing import Any

from textual.pilot import Pilot

from bevel_tui import api
from bevel_tui.network.changes.open_items import list_open_items
from bevel_tui.records import events as ev
from bevel_tui.records.checks import HOST_FACT, CheckResult
from bevel_tui.records.findings import Finding
from bevel_tui.ui.app import BevelApp
from bevel_tui.ui.base import BaseScreen
from bevel_tui.ui.deployment.reachability_screen import ReachScreen
from bevel_tui.ui.deployment.run_screen import DeployScreen
from bevel_tui.ui.deployment.session import Deployment
from bevel_tui.views.state import RunView
from tests.sample_events import T0, SampleRuns
from tests.ui.replayed_sessions import ReplayedSession, load_recording, take_events_until
from tests.ui.snapshot import read_screen, run_app, settle
from tests.views.hosts.sample_links import FIREWALL_RULES, early_links

ORG = "supplychain-bes"


class Home(BaseScreen):
    heading = "Home"


def load_sample_run(name: str) -> list[ev.AnyEvent]:
    return getattr(SampleRuns(), name)


def held() -> list[ev.AnyEvent]:
    events = load_sample_run("failed")[:-1]
    return [*events, ev.RunHeld(time=T0 + 47, steps=(f"east/{ORG}/validator-1",))]


def rolling_back() -> list[ev.AnyEvent]:
    step = ev.PlannedStep(id="remove/east/gateway", kind="release", cluster="east", release="edge-stack", estimate=5)
    return [
        *load_sample_run("healthy_start"),
        ev.Interrupted(time=T0 + 20),
        ev.RollbackStarted(time=T0 + 21, steps=(step,)),
        ev.StepStarted(time=T0 + 21, step="remove/east/gateway", kind="release", cluster="east"),
    ]


def cancelled() -> list[ev.AnyEvent]:
    """An interrupted run on real clusters, whose DNS records the user still has to create."""
    started, *progress = load_sample_run("healthy_start")
    events = [started.model_copy(update={"simulated": ()}), *progress, ev.Interrupted(time=T0 + 20)]
    view = RunView.of(events)
    for step in view.steps.values():
        if not step.ended:
            events.append(
                ev.StepFinished(
                    time=T0 + 22,
                    step=step.id,
                    kind=step.kind,
                    cluster=step.cluster,
                    outcome="cancelled",
                    reason="stopped before it started",
                )
            )
    return [*events, ev.RunFinished(time=T0 + 22, outcome="interrupted", exit_code=130, duration=22.0, error="Interrupted.")]  # fmt: skip


def several() -> list[ev.AnyEvent]:
    """A problem, and records to create: neither may hide the other."""
    asked = next(event for event in load_sample_run("healthy_start") if isinstance(event, ev.DnsWaiting))
    there = {"time": T0 + 45, "step": "west/dns", "cluster": "west"}
    started = ev.StepStarted(kind="dns", **there)
    return [*load_sample_run("failing"), started, asked.model_copy(update={**there, "domain": "west.example.test"})]


def paused() -> list[ev.AnyEvent]:
    return [*take_events_until(load_recording("besu-haproxy"), "release-applied", 6), ev.RunPaused()]


BLOCKED = CheckResult(
    id="cluster-path",
    category="clusters",
    cluster="east",
    vantage="west",
    target="west -> east",
    status="failed",
    code="path-inside",
    summary="pods in west cannot reach east, but this machine can",
    remedy="Allow TCP 443 from west.",
)


def retrying() -> list[ev.AnyEvent]:
    events = take_events_until(load_recording("besu-haproxy"), "check-done", 120)
    return [*events, ev.CheckRetried(time=events[-1].time, result=BLOCKED, seconds_left=40)]


def blocked(result: CheckResult = BLOCKED) -> list[ev.AnyEvent]:
    *events, end = load_recording("besu-haproxy")
    failure = ev.StepFinished(time=end.time, step="west/matrix", kind="check", cluster="west", outcome="failed")
    return [
        *events,
        ev.CheckDone(time=end.time, result=result),
        failure,
        ev.RunHeld(time=end.time, steps=(failure.step,)),
    ]


def link_held() -> list[ev.AnyEvent]:
    events = take_events_until(load_recording("besu-haproxy"), "dns-ready", 2)
    there = {"time": events[-1].time, "step": "west/links"}
    cause = "Pods in west cannot reach east: no response on TCP 80, 15010-15012."
    finding = Finding(
        code="NET-LINK",
        severity="error",
        cluster="west",
        kind="Path",
        name="west -> east",
        cause=cause,
        remedy=FIREWALL_RULES,
    )
    return [
        *events,
        ev.StepStarted(kind="links", cluster="west", **there),
        ev.LinksTested(time=events[-1].time, results=tuple(early_links(["east", "west"], [("west", "east")]))),
        ev.FindingRaised(finding=finding, **there),
        ev.StepStalled(cluster="west", causes=(finding.id,), is_holding=True, **there),
    ]


def stalled() -> list[ev.AnyEvent]:
    """A step that is stalled for no known reason."""
    events = take_events_until(load_recording("besu-haproxy"), "release-applied", 8)
    reasons = (
        "Pod besu-node-validator-1-0: pulling image hyperledger/besu:26.8.0",
        "ConfigMap besu-peers to be created",
    )
    stall = ev.StepStalled(
        time=events[-1].time, step=events[-1].step, cluster=events[-1].cluster, seconds=31, waiting_for=reasons
    )
    return [*events, stall]


def fail_last_of(count: int) -> list[ev.AnyEvent]:
    """Clusters with one validator each, all of which are starting. The last one fails."""
    node = {"kind": "release", "release": "validator-1", "is_node": True}
    steps = [ev.PlannedStep(id=f"v{n}", cluster=f"cluster-{n}", organization=f"org-{n}", **node) for n in range(count)]
    clusters = tuple(step.cluster for step in steps)
    return [
        ev.RunStarted(time=T0, network="n", plan="p", platform="besu", clusters=clusters, steps=tuple(steps)),
        *(ev.StepStarted(time=T0, step=step.id, kind="release", cluster=step.cluster) for step in steps),
        ev.StepFinished(
            time=T0, step=steps[-1].id, kind="release", cluster=clusters[-1], outcome="failed", reason="boom"
        ),
    ]


def building() -> list[ev.AnyEvent]:
    events = take_events_until(load_recording("besu-haproxy"), "run-started")
    there = {"time": events[-1].time, "step": "east/image of chaincode cars", "cluster": "east"}
    return [
        *events,
        ev.StepStarted(kind="image", **there),
        ev.StepWaiting(waiting_for=("[2/5] RUN go build",), **there),
    ]


def deployed() -> list[ev.AnyEvent]:
    *events, end = load_recording("besu-haproxy")
    return [*events, end.model_copy(update={"open_items": list_open_items(api.load("besu-haproxy"), ())})]


#: what happened until now, by the name of its snapshot
STATES: dict[str, Callable[[], list[ev.AnyEvent]]] = {
    "connecting": lambda: [ev.Notice(time=T0, text="Using placeholder charts.")],
    "running": lambda: take_events_until(load_recording("besu-haproxy"), "release-applied", 8),
    "paused": paused,
    "dns": lambda: load_sample_run("healthy_start"),
    "problem": lambda: load_sample_run("failing"),
    "several": several,
    "held": held,
    "link-held": link_held,
    "stalled": stalled,
    "building": building,
    "retrying": retrying,
    "blocked": blocked,
    "failed": lambda: load_sample_run("failed"),
    "rollback": rolling_back,
    "cancelled": cancelled,
    "done": deployed,
}


class DeployScreenDriver:
    """An app with the deploy screen over a session."""

    def __init__(self, events: list[ev.AnyEvent], size: tuple[int, int]) -> None:
        self.events, self.size = events, size
        self.managed: list[str] = []
        now = max(event.time for event in events)
        self.app = BevelApp(Home(), clock=lambda: now)

    async def __aenter__(self) -> DeployScreenDriver:
        self._running = run_app(self.app, self.size)
        self.pilot: Pilot[Any] = await self._running.__aenter__()
        self.session = ReplayedSession(self.events)
        # a run reads the port from its simulated clusters
        self.session.loopbacks = {"http://member-supplychain-1rpc.east.example.test": "127.0.0.1:41873"}
        self.app.sessions.append(self.session)
        await self.session.fed.wait()
        if self.events[-1].type == "run-finished":
            await self.session.ended()
            if self.events[-1].open_items:
                network = api.load(self.session.network)
                self.session.deployment = Deployment(network=network, options=api.RunOptions(), manage=self._manage)
        self.screen = DeployScreen(self.session, zone=UTC)
        await self.app.push_screen(self.screen)
        await self.redraw()
        return self

    async def _manage(self, _app: BevelApp, _session: ReplayedSession, verb: str) -> None:
        self.managed.append(verb)

    async def __aexit__(self, *error: Any) -> None:
        await self._running.__aexit__(*error)

    async def redraw(self) -> None:
        await settle(self.pilot)
        if isinstance(self.app.screen, DeployScreen | ReachScreen):
            self.app.screen.redraw()
        await settle(self.pilot)

    async def press(self, *keys: str) -> None:
        await self.pilot.press(*keys)
        await self.redraw()

    async def tell(self, *events: ev.AnyEvent) -> None:
        for event in events:
            self.session.queue.put_nowait(event)
        while not self.session.queue.empty():
            await self.pilot.pause(0.01)
        await self.redraw()

    @property
    def text(self) -> str:
        return read_screen(self.app)


def unreachable() -> list[ev.AnyEvent]:
    """A firewall in front of west drops the packets of east's pods."""
    *events, end = load_recording("besu-haproxy")
    hosts = [f"member-carrier-1{suffix}.west.example.test" for suffix in ("", "rpc", "ws")]
    path = CheckResult(
        id="cluster-path",
        category="clusters",
        cluster="west",
        vantage="east",
        target="east -> west",
        status="failed",
        code="path-inside",
        summary="pods in east cannot reach west: no response on TCP 443",
        remedy="Allow these connections in the firewalls:\nTCP 443 from east (127.102.1.1) to west (127.101.2.1)",
        facts={HOST_FACT + host: "ok timeout -" for host in hosts},
    )
    failure = {"outcome": "unreachable", "exit_code": 5, "error": "east/matrix: 1 check failed"}
    return [*events, ev.CheckDone(time=end.time, result=path), end.model_copy(update=failure)]


REACHED: dict[str, Callable[[], list[ev.AnyEvent]]] = {
    "done": lambda: list(load_recording("besu-haproxy")),
    "unreachable": unreachable,
    "live": lambda: take_events_until(load_recording("besu-haproxy"), "check-done", 45),
}
