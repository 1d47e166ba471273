"""The monkey on every screen and in every state. By default, each scene gets one short walk with a fixed seed.

    BEVEL_TUI_MONKEY_MINUTES=60 BEVEL_TUI_MONKEY_SEED=1000 .venv/bin/pytest tests/ui/test_monkey.py

The scenes share the minutes, and each walk takes the next seed. A failure names its seed and its actions.
"""

from __future__ import annotations

import os
import time
import traceback
from functools import partial
from random import Random

import pytest

from bevel_tui import api
from bevel_tui.cli.dashboard import build_screen
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.ui.app import BevelApp
from bevel_tui.ui.dashboard import ledger_screen
from bevel_tui.ui.deployment.reachability_screen import ReachScreen
from bevel_tui.ui.deployment.run_screen import DeployScreen
from bevel_tui.ui.wizard.session import Hooks, Setup
from bevel_tui.ui.wizard.step import create_step_screen
from bevel_tui.ui.wizard.task_screen import TaskScreen
from tests.marks import repeat_except
from tests.sample_events import T0
from tests.ui import replayed_sessions
from tests.ui.dashboard import sample_snapshots
from tests.ui.dashboard.ledger_entries import stream_entries
from tests.ui.deploy_states import REACHED, STATES, Home
from tests.ui.monkey import SIZES, Monkey
from tests.ui.snapshot import read_screen, run_app
from tests.ui.wizard import EAST, WEST, edit_running_network, open_wizard

MINUTES = float(os.environ.get("BEVEL_TUI_MONKEY_MINUTES", "0"))
FIRST_SEED = int(os.environ.get("BEVEL_TUI_MONKEY_SEED", "0"))
ACTIONS = 60 if MINUTES else 8

# In real time, every frame is drawn, and the minutes are real ones.
pytestmark = [pytest.mark.timeout(600 + 60 * MINUTES), pytest.mark.usefixtures("real_time")]


def show_run(app, events, screen=DeployScreen):
    app.sessions.append(replayed_sessions.ReplayedSession(events))
    app.push_screen(screen(app.sessions[-1]))


def make_hooks(snapshot=sample_snapshots.healthy):
    return Hooks(
        deploy=lambda app, _network, _setup: show_run(app, STATES["running"]()),
        dashboard=lambda app, setup, _network: app.push_screen(make_dashboard(snapshot, setup)),
        watch=lambda _kubeconfig: sample_snapshots.FakeWatch(snapshot()),
    )


def make_dashboard(snapshot, setup):
    return build_screen(sample_snapshots.FakeWatch(snapshot()), probe=None, setup=setup)


# A scene returns the application, and the function that opens its screen once the application runs.


def at_start(snapshot, monkeypatch, folder):
    hooks = make_hooks(snapshot) if snapshot else make_hooks()._replace(watch=None)
    return open_wizard(monkeypatch, folder, hooks=hooks)[0], lambda: None


def at_step(step, ledger, monkeypatch, folder):
    app, setup = open_wizard(monkeypatch, folder, hooks=make_hooks()._replace(watch=None))
    setup.draft.pick((EAST.context, WEST.context))
    setup.draft.set(("platform", "type"), ledger)
    setup.draft.set(("clusters", 0, "domain"), "east.example.org")
    return app, lambda: app.push_screen(create_step_screen(step, setup))


def at_settings(preset, monkeypatch, folder):
    app, setup = edit_running_network(monkeypatch, folder, preset)
    setup.hooks = make_hooks()._replace(watch=None)
    return app, lambda: app.push_screen(create_step_screen("review", setup))


def at_run(screen, make_events, _monkeypatch, _folder):
    events = make_events()
    now = max(event.time for event in events)
    app = BevelApp(Home(), clock=lambda: now)
    return app, lambda: show_run(app, events, screen)


def at_dashboard(snapshot, _monkeypatch, _folder):
    return BevelApp(make_dashboard(snapshot, Setup(hooks=make_hooks(snapshot))), clock=lambda: T0), lambda: None


def at_changes(_monkeypatch, _folder):
    watch = sample_snapshots.FakeWatch(
        sample_snapshots.healthy(),
        sample_snapshots.with_failed_checks(sample_snapshots.with_missing_image()),
        sample_snapshots.with_unreachable_cluster(),
    )
    screen = build_screen(watch, probe=None, setup=Setup(hooks=make_hooks()))
    return BevelApp(screen, clock=lambda: T0), lambda: screen.action_go_to("history")


def at_failed_task(_monkeypatch, _folder):
    async def work(task):
        task.tell("carrier: 12 keys")
        raise BevelError(Code.USAGE, "The folder backups is not writable.", remedy="Choose another folder.")

    app = BevelApp(Home())
    return app, lambda: app.push_screen(TaskScreen("Backup", "besu-haproxy", "bevel-tui backup", work))


STEPS = {
    "clusters": "besu", "platform": "besu", "gateway": "quorum", "names": "fabric", "organizations": "fabric", "access": "besu",
    "review": "fabric",
}  # fmt: skip
SNAPSHOTS = (
    sample_snapshots.healthy, sample_snapshots.with_missing_image, sample_snapshots.with_failed_job, sample_snapshots.with_unreachable_cluster,
    sample_snapshots.with_failed_checks, sample_snapshots.partitioned,
    sample_snapshots.before_first_query, sample_snapshots.unfinished, sample_snapshots.stopped,
)  # fmt: skip
SCENES = {
    "start": partial(at_start, None),
    "start-with-network": partial(at_start, sample_snapshots.with_missing_image),
    **{f"wizard-{step}": partial(at_step, step, ledger) for step, ledger in STEPS.items()},
    **{f"settings-{preset}": partial(at_settings, preset) for preset in ("besu-haproxy", "fabric-two-clusters")},
    **{f"run-{name}": partial(at_run, DeployScreen, events) for name, events in STATES.items()},
    **{f"reach-{name}": partial(at_run, ReachScreen, events) for name, events in REACHED.items()},
    **{f"dashboard-{snapshot.__name__}": partial(at_dashboard, snapshot) for snapshot in SNAPSHOTS},
    "dashboard-changes": at_changes,
    "task": at_failed_task,
}
#: at least one for each screen; the others show the same screens with other data
MAIN_SCENES = (
    "start", "start-with-network", "wizard-review", "run-failed",
    "dashboard-with_failed_job", "dashboard-partitioned", "run-building", "task",
)  # fmt: skip


async def walk(scene, seed, monkeypatch, folder):
    """One walk. Returns a report for each broken rule."""
    app, open_screen = SCENES[scene](monkeypatch, folder)
    size, reports, monkey = Random(seed).choice(SIZES[:5]), {}, None

    def report(fault, details):
        reports.setdefault(fault, f"{fault}\n{scene}, seed {seed}, {size}: {', '.join(monkey.history)}\n{details}")

    try:
        async with run_app(app, size) as pilot:
            monkey = Monkey(pilot, f"{scene} {seed}")
            open_screen()
            await monkey.settle()
            while len(monkey.history) < ACTIONS and not monkey.has_left:
                if isinstance(app.screen, Home):
                    open_screen()
                    await monkey.settle()
                for fault in await monkey.act():
                    report(fault, read_screen(app))
                if reports:
                    break
    except Exception as error:
        report(f"crash: {error!r}"[:200], "".join(traceback.format_exception(error, limit=-8)))
    return reports


@pytest.mark.parametrize("scene", repeat_except(SCENES, *MAIN_SCENES))
async def test_random_input_breaks_no_rule(scene, monkeypatch, tmp_path):
    async def find_no_charts(_network):  # the monkey may have typed the name of a repository
        return ()

    monkeypatch.setattr(api, "missing_charts", find_no_charts)
    monkeypatch.setattr(ledger_screen, "follow_ledger", stream_entries)
    seed, end, reports = FIRST_SEED, time.monotonic() + 60 * MINUTES / len(SCENES), {}
    while seed == FIRST_SEED or time.monotonic() < end:
        (folder := tmp_path / str(seed)).mkdir()
        with monkeypatch.context() as patch:
            patch.chdir(folder)
            reports = await walk(scene, seed, patch, folder) | reports
        seed += 1
    if reports:
        pytest.fail("\n\n".join(reports.values()), pytrace=False)
