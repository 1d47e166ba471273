"""Run a first deployment from the command line in virtual time, and replay its journal in every format."""

from __future__ import annotations

import asyncio
import contextlib
import html
import io
import json
from dataclasses import dataclass
from pathlib import Path

import yaml

from bevel_tui import api
from bevel_tui.cli.output import summary
from bevel_tui.cli.output.choose_renderer import choose, results
from bevel_tui.records.events import EVENTS, AnyEvent
from bevel_tui.records.problem import Problem
from bevel_tui.sandbox.process import ClusterSpec, RunningSandbox, serve
from bevel_tui.sandbox.workloads.fake_probe_pod import INSIDE, INSIDE_NAMESPACE
from bevel_tui.sandbox.workloads.watch_cache import build_object
from bevel_tui.system import locations
from bevel_tui.text.shell import split_sequence
from bevel_tui.ui.app import BevelApp
from bevel_tui.ui.deployment.run_screen import DeployScreen
from bevel_tui.views.board.run_causes import list_run_causes
from bevel_tui.views.deployment.run_problems import list_run_problems
from bevel_tui.views.deployment.run_progress import summarize_result
from bevel_tui.views.hosts.host_table import list_check_problems
from bevel_tui.views.report import facts, saved_runs
from bevel_tui.views.report.stored_problems import load_problem
from bevel_tui.views.state import RunView
from bevel_tui.views.trace import draw_hops
from tests.cli.output.conftest import Terminal
from tests.sequences.shell import Shell
from tests.ui.replayed_sessions import ReplayedSession
from tests.ui.snapshot import read_screen, settle

_EAST = {"name": "east", "context": "east", "domain": "east.example.test"}
_WEST = {"name": "west", "context": "west", "domain": "west.example.test"}
_ALPHA = {"name": "alpha", "cluster": "east", "besu": {"validators": 1, "members": 0}}
_BETA = {"name": "beta", "cluster": "west", "besu": {"validators": 0, "members": 1}}
_COMMON = {
    "apiVersion": "bevel-tui/v1",
    "kind": "Network",
    "name": "first",
    "platform": {"type": "besu"},
    "gateway": {"type": "haproxy"},
    "probe": {"retry": 10},
    "clusters": [_EAST],
    "organizations": [_ALPHA],
}
#: The smallest networks that the faults need, as differences from `_COMMON`.
NETWORKS = {
    "node": {"gateway": {"type": "none"}, "clusters": [{"name": "east", "context": "east"}]},
    "gateway": {},
    "unhardened": {
        "platform": {"type": "quorum"},
        "gateway": {"type": "none"},
        "organizations": [{"name": "alpha", "cluster": "east", "quorum": {"validators": 4, "members": 0}}],
    },
    "validators": {"organizations": [{**_ALPHA, "besu": {"validators": 4, "members": 0}}]},
    "two-clusters": {"clusters": [_EAST, _WEST], "organizations": [_ALPHA, _BETA]},
    "three-clusters": {
        "clusters": [_EAST, _WEST, {"name": "north", "context": "north", "domain": "north.example.test"}],
        "organizations": [{**_ALPHA, "name": f"at-{name}", "cluster": name} for name in ("east", "west", "north")],
    },
    "small-fabric": {
        "platform": {"type": "fabric"},
        "organizations": [{"name": "alpha", "cluster": "east", "fabric": {"orderers": 1, "peers": 1}}],
    },
    "fabric": {
        "platform": {"type": "fabric"},
        "clusters": [_EAST, _WEST],
        "organizations": [
            {"name": "alpha", "cluster": "east", "fabric": {"orderers": 1, "peers": 0}},
            {"name": "beta", "cluster": "west", "fabric": {"orderers": 0, "peers": 1}},
        ],
    },
}


@dataclass(frozen=True)
class RecordedRun:
    """A command's exit code and output, and the events in its journal."""

    code: int
    output: str
    events: list[AnyEvent]


@dataclass(frozen=True)
class FirstUser:
    """A user with a preset and simulated clusters."""

    sandbox: RunningSandbox
    preset: Path

    @property
    def arguments(self) -> str:
        return f"deploy {self.preset} --kubeconfig {self.sandbox.kubeconfig}"

    async def deploy(self, options="--yes", on_question=None) -> RecordedRun:
        """Run `bevel-tui deploy`. With `on_question`, it runs on a terminal."""
        earlier_journals = set(locations.list_journals())
        result = await Shell(asyncio.get_running_loop()).run(f"bevel-tui {self.arguments} {options}", on_question)
        journals = set(locations.list_journals()) - earlier_journals
        events = [EVENTS.validate_json(line) for path in journals for line in path.read_text().splitlines()]
        return RecordedRun(result.code, result.output, events)

    async def run(self, command: str):
        """Run another command with the preset."""
        line = f"bevel-tui {command} {self.preset} --kubeconfig {self.sandbox.kubeconfig}"
        return await Shell(asyncio.get_running_loop()).run(line)

    async def follow_deployment(self, on_event=None, control=None, cancel=None, **options) -> list[AnyEvent]:
        """Deploy through the API, and return the events. `on_event` is awaited with each of them."""
        options = api.RunOptions(kubeconfig=str(self.sandbox.kubeconfig), **options)
        events = []
        async for event in api.deploy(api.load(str(self.preset)), options, control=control, cancel=cancel):
            events.append(event)
            if on_event is not None:
                await on_event(event)
        return events

    def edit_preset(self, **fields) -> None:
        """Replace top-level fields of the preset."""
        self.preset.write_text(yaml.safe_dump(yaml.safe_load(self.preset.read_text()) | fields))


@contextlib.asynccontextmanager
async def start_clusters(folder: Path, network: str, *faults: str):
    """Yield a `FirstUser` for one of `NETWORKS`."""
    document = _COMMON | NETWORKS[network]
    preset = folder / "first.yaml"
    preset.write_text(yaml.safe_dump(document))
    specs = [ClusterSpec(cluster["context"]) for cluster in document["clusters"]]
    domains = [cluster["domain"] for cluster in document["clusters"] if "domain" in cluster]
    async with serve(specs, speed=10, state_dir=folder / "sandbox", domains=domains, faults=faults) as sandbox:
        yield FirstUser(sandbox, preset)


def print_run(events, output: str, *, is_terminal: bool = False) -> str:
    """Return the standard output of `deploy -o OUTPUT` for these events."""
    make_stream = Terminal if is_terminal else io.StringIO
    stdout = make_stream()
    with choose(output, colour="never", stdout=stdout, stderr=make_stream(), environ={"TERM": "xterm"}) as renderer:
        for event in events:
            renderer.handle(event)
            if event.type in ("finding-raised", "run-finished"):
                renderer.tick(event.time)
    if output != "jsonl":
        summary.write(results(colour="never", stdout=stdout), RunView.of(events), is_wide=output == "plain")
    return stdout.getvalue()


def render_reports(events) -> dict[str, str]:
    """Return the run's report in each format, rendered from its stored JSON."""
    stored = json.loads(saved_runs.render(facts.of(RunView.of(events)), "json"))
    return {form: saved_runs.render(stored, form) for form in saved_runs.NAMES}


async def draw_screen(events) -> str:
    """Return the text of the deployment screen at the end of the run."""
    session = ReplayedSession(events)
    await session.ended()
    app = BevelApp(DeployScreen(session))
    async with app.run_test(size=(120, 40)) as pilot:
        await settle(pilot)
        return read_screen(app)


def find_first_problem(events) -> Problem:
    """Return the problem that a failed run shows first."""
    view = RunView.of(events)
    return [*list_run_problems(view, is_brief=False), *list_check_problems(view.checks)][0]


def _keep_letters(text: str) -> str:
    """Remove what differs between the formats: line breaks, frames and escapes."""
    return "".join(filter(str.isalnum, html.unescape(text))).lower()


def assert_failure_is_reported(run: RecordedRun, exit_code: int) -> None:
    """Require the exit code, and that every format shows the result, the first cause and its trace."""
    events = run.events
    assert events, run.output
    assert (run.code, events[-1].exit_code) == (exit_code, exit_code), run.output
    assert [EVENTS.validate_json(line) for line in print_run(events, "jsonl").splitlines()] == events
    summaries = {
        "command": run.output,
        "text": print_run(events, "text"),
        "terminal": print_run(events, "text", is_terminal=True),
        "plain": print_run(events, "plain"),
    }
    state, verdict = summarize_result(RunView.of(events), events[-1])
    assert state == "failed"
    for name, text in summaries.items():
        assert _keep_letters(verdict) in _keep_letters(text), f"{name}:\n{text}"

    problem = find_first_problem(events)
    assert problem.remedy, run.output
    reports = render_reports(events)
    stored = json.loads(reports.pop("json"))
    assert (stored["exit_code"], load_problem(stored["problems"][0])) == (exit_code, problem)
    # Beside a board, the links that one fault blocks are one cause, which has no single path.
    on_board = list_run_causes(RunView.of(events))[0].problem
    assert on_board.code == problem.code
    assert set(problem.remedy.splitlines()) <= set(on_board.remedy.splitlines())
    for name, text in {**summaries, **reports, "screen": asyncio.run(draw_screen(events))}.items():
        shown = problem if name == "plain" or name in reports else on_board
        hops = "".join(text for text, _ in draw_hops(shown.trace)) if shown.trace else ""
        # A terminal gives a cause three lines, or two above a path.
        cause = shown.cause[: {"terminal": 120, "screen": 200}.get(name)]
        command = shown.command if shown is on_board and shown.effect != "reads" else ""
        parts = [part for line in split_sequence(command) for part in line.split(" && ")]
        arguments = [part.partition(" ")[2] for part in parts]  # a command adds its --kubeconfig
        sentences = cause.split(". ") if name == "command" else [cause]  # a live run draws the path between them
        for expected in (*sentences, hops, *arguments):
            assert _keep_letters(expected) in _keep_letters(text), f"{name} does not show {expected!r}:\n{text}"


async def set_pod_faults(user, cluster, **data):
    client = user.sandbox.runtime.world.sites[cluster].client
    await client.apply(build_object("ConfigMap", INSIDE_NAMESPACE, INSIDE, data=data))
