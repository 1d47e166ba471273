"""A person steers a real deployment on simulated clusters by keys: what breaks is mended and tried again."""

from __future__ import annotations

import asyncio
import json
import shutil
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path
from typing import Any, cast

import pytest

from bevel_tui.sandbox.assembly import SandboxRuntime
from bevel_tui.sandbox.faults.inject import activate_fault
from bevel_tui.sandbox.process import ClusterSpec, serve
from bevel_tui.ui.app import BevelApp
from bevel_tui.ui.deployment.reachability_screen import ReachScreen
from bevel_tui.ui.widgets.dialog import Dialog
from bevel_tui.views.deployment.endpoint_commands import call
from bevel_tui.views.deployment.run_problems import list_run_problems
from bevel_tui.views.state import RunView
from tests.cli.virtual_commands import run_command
from tests.ui.deploy_user import DeployScreenUser
from tests.ui.snapshot import run_app

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(300)]

SPEED = 60.0


@asynccontextmanager
async def person() -> AsyncIterator[DeployScreenUser]:
    from tests.ui.deploy_states import Home

    app = BevelApp(Home())
    async with run_app(app, (120, 40)) as pilot:
        yield DeployScreenUser(app, pilot)


def list_running_steps(view: RunView) -> list[str]:
    return sorted(step.id for step in view.list_steps("running"))


async def test_what_breaks_is_mended_tried_again_and_reached(tmp_path: Path) -> None:
    contexts = [ClusterSpec("bevel-east"), ClusterSpec("bevel-west")]
    domains = ["east.example.test", "west.example.test"]
    async with serve(contexts, speed=SPEED, state_dir=tmp_path, domains=domains) as clusters, person() as ann:
        world, servers = cast("SandboxRuntime", clusters.runtime).world, cast("Any", clusters.clusters)
        pull = await activate_fault(world, servers, "image-missing:alpha-bes")
        records = await activate_fault(world, servers, "record-missing")
        run = await ann.deploys("small.yaml", clusters.kubeconfig)
        # The missing records hold the run: every step that has not begun depends on them.
        await ann.wait_for_state(run, lambda view: list_running_steps(view) == ["east/dns", "west/dns"])
        await ann.wait_for_text("Still missing")
        # during a pause, running steps finish and no new ones begin
        await ann.press_keys("p")
        await ann.wait_for_state(run, lambda view: view.paused)
        begun = {step.id for step in run.view.steps.values() if step.started is not None}
        await records()
        await ann.wait_for_state(run, lambda view: not list_running_steps(view))
        await ann.wait_for_text("paused")
        assert run.view.counts()["planned"]
        # more time, for the whole run too
        await ann.press_keys("x")
        assert isinstance(ann.app.screen, Dialog)
        await ann.press_keys("1")
        assert not isinstance(ann.app.screen, Dialog)  # what is notified goes away by itself: no test may wait for it
        assert {step.id for step in run.view.steps.values() if step.started is not None} == begun
        await ann.press_keys("p")
        await ann.wait_for_state(run, lambda view: not view.paused)
        # the missing image is reported, and the run is held for the user
        await ann.wait_for_text("✗ 1")
        assert [problem.code for problem in list_run_problems(run.view)] == ["POD-IMG-NOTFOUND"]
        await ann.wait_for_state(run, lambda view: view.held)
        (failed,) = run.view.held
        await ann.wait_for_text("then retry")
        await pull()
        await ann.select_step(run, failed)
        await ann.press_keys("t")
        await ann.wait_for_state(run, lambda view: view.finished)
        assert run.view.finished is not None and run.view.finished.outcome == "ok", run.view.finished
        assert run.view.steps[failed].attempt == 2
        await ann.press_keys("r")
        assert isinstance(ann.app.screen, ReachScreen)
        await ann.wait_for_text("names can be reached from this machine")

        # the example call works when it is pasted into a shell, beside the files from `connect`
        if shutil.which("curl"):
            folder = tmp_path / "connection"
            await run_command(f"bevel-tui connect --kubeconfig {clusters.kubeconfig} --folder {folder}")
            line = call(run.view.endpoints[0], run.view.platform, run.loopbacks)
            assert "--connect-to ::127." in line
            curl = await asyncio.create_subprocess_shell(line, cwd=folder, stdout=asyncio.subprocess.PIPE)
            assert int(json.loads((await curl.communicate())[0])["result"], 16) >= 0
