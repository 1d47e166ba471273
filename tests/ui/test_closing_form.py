"""A form can get a late update while its screen is being removed."""

from bevel_tui.ui.widgets.form import FieldRow, Form
from tests.ui.snapshot import run_app, settle
from tests.ui.wizard import open_wizard, press, ready_context


async def test_a_form_that_has_lost_its_rows_ignores_an_update(monkeypatch, tmp_path):
    app, _ = open_wizard(monkeypatch, tmp_path, [ready_context("oslo")])
    async with run_app(app, (80, 24)) as pilot:
        await press(pilot, "enter", "ctrl+n")
        await settle(pilot)
        form = app.screen.query_one(Form)
        assert form.query(FieldRow)
        await form.query(FieldRow).remove()
        await form.show(form._groups)
        assert not form.query(FieldRow)
