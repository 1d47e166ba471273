"""Esc, n, q, y and Enter mean the same in every dialog."""

import ast
import re
from pathlib import Path

import bevel_tui.ui
from bevel_tui.records.checks import CheckResult
from bevel_tui.ui.app import BevelApp
from bevel_tui.ui.base import BaseScreen
from bevel_tui.ui.dashboard.preview_dialog import PreviewDialog
from bevel_tui.ui.deployment.check_screen import CheckScreen
from bevel_tui.ui.help_screen import HelpScreen
from bevel_tui.ui.network_keys import MENU
from bevel_tui.ui.widgets.choice import ChoiceList
from bevel_tui.ui.widgets.copy_dialog import CopyDialog
from bevel_tui.ui.widgets.dialog import NOT_NOW, Dialog, DialogButton, ask_consent, make_yes_button
from bevel_tui.ui.wizard.file_dialog import FileDialog
from bevel_tui.ui.wizard.start import _IMPORTS
from tests.ui.snapshot import run_app, settle

SOURCES = {path: path.read_text() for path in Path(bevel_tui.ui.__file__).parent.rglob("*.py")}
YES = make_yes_button("Delete", print)
MENU_ENTRY = DialogButton("a", "Add", print)
CHECK = CheckResult(id="cluster-path", cluster="west", target="west", status="ok", summary="")
DECLINING = {"escape": None, "n": None, "q": None}
#: For each dialog: the keys that leave it open, and the result of each key that closes it
DIALOGS = [
    (lambda: Dialog("Delete?", "", [YES]), "d", DECLINING | {"n": NOT_NOW, "enter": NOT_NOW, "y": YES}),
    (lambda: Dialog("Menu", "", [MENU_ENTRY]), "y", DECLINING | {"enter": MENU_ENTRY}),
    (lambda: PreviewDialog("Repair?", lambda _: [], YES), "d", DECLINING | {"n": NOT_NOW, "enter": NOT_NOW, "y": YES}),
    (lambda: ChoiceList(["east"], ""), "y", DECLINING | {"enter": "east"}),
    (lambda: CopyDialog(("Name", "east")), "y", DECLINING),
    (lambda: CheckScreen(CHECK), "y", DECLINING | {"enter": None}),
    (lambda: HelpScreen("", "", {}), "y n", {"escape": None, "q": None}),  # n shows the keymap names
    (lambda: ask_consent("Delete?", "", ["trade"], verb="Delete"), "y n q enter", {"escape": None}),
    (lambda: FileDialog("Save", "", saving=True), "y n q", {"escape": None}),
]


async def test_every_kind_of_dialog_answers_the_common_keys_alike():
    app = BevelApp(BaseScreen())
    tested = set()
    async with run_app(app, (80, 24)) as pilot:
        for create, harmless_keys, expected in DIALOGS:
            for key, result in expected.items():
                results = []
                dialog = create()
                tested.add(type(dialog).__name__)
                await app.push_screen(dialog, results.append)
                await pilot.press(*harmless_keys.split() if key == "escape" else ())
                assert app.screen is dialog
                await pilot.press(key)
                await settle(pilot)
                assert results == [result], (dialog, key)
        assert not app.clipboard
    defined = re.findall(r"class ([A-Z]\w+)\(\w*(?:ModalScreen|Dialog)\b", "".join(SOURCES.values()))
    assert tested == set(defined) - {"JumpScreen"}  # which only puts letters on the screen's own fields


def test_only_the_common_keys_decline_and_no_menu_entry_takes_one():
    keys = [key for key, _ in (*MENU.values(), *_IMPORTS.values())]
    for path, source in SOURCES.items():
        for call in ast.walk(ast.parse(source)) if "DialogButton(" in source and path.stem != "dialog" else ():
            if isinstance(call, ast.Call) and ast.unparse(call.func) == "DialogButton":
                first = call.args[0]
                if isinstance(first, ast.Constant):
                    keys.append(first.value)
                    assert len(call.args) > 2, f"{path}:{call.lineno}: use make_no_button or CLOSE"
                else:
                    assert ast.unparse(first).startswith(("str(", "*MENU", "*_IMPORTS")), f"{path}:{call.lineno}"
    assert not {key.lower() for key in keys} & {"n", "q", "y"}


async def test_y_does_not_confirm_a_dialog_that_has_just_opened_by_itself():
    app = BevelApp(BaseScreen())
    results = []

    async def preview():
        await app.push_screen(Dialog("Delete?", "", [YES]), results.append)

    async with run_app(app, (80, 24)) as pilot:
        await app.run_worker(preview).wait()
        for expected in ([], [YES]):
            await pilot.press("y")
            await settle(pilot)
            assert results == expected
            await pilot.pause(1)
