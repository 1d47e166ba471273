"""Everything that the user waits for is shown in the header."""

import ast
import asyncio
from pathlib import Path

import pytest

import bevel_tui.ui
from bevel_tui.ui.activity import start_activity
from bevel_tui.ui.app import BevelApp
from bevel_tui.ui.base import BaseScreen
from tests.ui.snapshot import read_screen, run_app, settle, wait_for_text

#: The functions that start a worker without `ui.activity`, once for each worker
OWN_WORKERS = {
    "the mechanism itself": "activity.start_activity",
    "uses show_activity for the part that the user waits for": "clusters._switch_source ledger_screen.on_mount "
    "start._watch_networks overview_screen.on_mount",
    "streams into a panel that says when it is still empty": "object_and_logs_screen._restart_logs log_pane._read_log pulse_panel.draw",
    "nobody waits for it": "demo._update_progress demo._update_progress "
    "dialog.on_mount ledger_screen.on_mount start._warm_up",
    "a run has its own screen": "session.__init__ rollback_dialog.offer_rollback rollback_dialog.start",
}
#: Event handlers and actions that only await widgets. Awaiting anything slower there would freeze the screen.
AWAITING_HANDLERS = {
    "app": "action_interrupt action_quit on_unmount",
    "clusters": "_show_fields action_use on_data_table_row_selected",
    "demo": "action_quit",
    "form": "on_more_toggled",
    "key_order": "action_act_like on_event",
    "names": "action_submit on_partner_line_removed on_paste_field_entered",
    "organizations": "_edit_selected action_add action_move "
    "action_remove action_spread action_tab on_mount on_tab_chosen",
    "review": "action_more",
    "start": "on_unmount",
    "step_screen": "action_more on_click on_form_accepted",
}


def test_no_worker_or_awaited_action_bypasses_the_indicator():
    workers = []
    handlers = []
    for path in Path(bevel_tui.ui.__file__).parent.rglob("*.py"):
        for function in ast.walk(ast.parse(path.read_text())):
            if not isinstance(function, ast.FunctionDef | ast.AsyncFunctionDef):
                continue
            name = f"{path.stem}.{function.name}"
            decorators = {ast.unparse(each).partition("(")[0] for each in function.decorator_list}
            attributes = [node.attr for node in ast.walk(function) if isinstance(node, ast.Attribute)]
            workers += [name for each in attributes if each in ("run_worker", "create_task", "ensure_future")]
            is_handler = function.name.startswith(("action_", "on_")) or "on" in decorators
            if "work" in decorators:
                workers.append(name)
            elif is_handler and isinstance(function, ast.AsyncFunctionDef) and "activity" not in decorators:
                handlers.append(name)
    assert sorted(workers) == sorted(" ".join(OWN_WORKERS.values()).split())
    assert set(handlers) == {f"{file}.{name}" for file, names in AWAITING_HANDLERS.items() for name in names.split()}


@pytest.mark.parametrize("ending", ["success", "failure", "cancellation"])
async def test_the_indicator_and_its_timer_end_with_the_work(ending):
    app = BevelApp(BaseScreen())
    result = asyncio.get_running_loop().create_future()

    async def work():
        await result

    async with run_app(app, (80, 24)) as pilot:
        await app.push_screen(BaseScreen())
        start_activity(app.screen, "Counting", work)
        (worker,) = app.workers
        worker.exit_on_error = False
        await wait_for_text(pilot, "◐ Counting…")
        if ending == "success":
            result.set_result(None)
        elif ending == "failure":
            result.set_exception(OSError())
        else:
            await app.pop_screen()
        await settle(pilot)
        assert "Counting" not in read_screen(app)
        assert app.activities._timer is None


@pytest.mark.parametrize(("restarts", "starts"), [(False, 1), (True, 2)])
async def test_a_second_request_never_runs_beside_the_first(restarts, starts):
    app = BevelApp(BaseScreen())
    started = []

    async def work():
        started.append(True)
        await asyncio.Event().wait()

    async with run_app(app, (80, 24)) as pilot:
        for _ in range(2):
            start_activity(app, "Counting", work, restarts=restarts)
            await settle(pilot)
        assert (len(started), app.activities.labels) == (starts, ["Counting"])
        start_activity(app, "Sorting", work)
        await wait_for_text(pilot, "(+1)")
