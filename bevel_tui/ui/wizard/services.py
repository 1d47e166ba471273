"""The wizard's Options step, which covers DNS, keys, images, monitoring and charts.

Only references to secrets are stored, never their values.
"""

from __future__ import annotations

from contextlib import suppress
from typing import ClassVar

from textual.app import ComposeResult
from textual.binding import Binding, BindingType

from bevel_tui import api
from bevel_tui.network.wizard.fields import Field
from bevel_tui.records.fields import SecretRef
from bevel_tui.ui.activity import activity
from bevel_tui.ui.widgets.form import Form
from bevel_tui.ui.wizard.step import StepScreen


class ServicesScreen(StepScreen):
    """The form for the Options step. Ctrl+T tests the secret references and chart sources."""

    section_id = "services"
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding(
            "ctrl+t", "try", "Test secrets", id="services.try", tooltip="Test whether secrets and chart sources exist"
        ),
    ]

    def content(self) -> ComposeResult:
        yield Form(self.draft, self.section.groups(self.draft))

    def on_mount(self) -> None:
        self.query_one(Form).focus_first(self._focus)

    @activity("Testing secrets and charts", restarts=True)
    async def action_try(self) -> None:
        """Check that each referenced secret and chart exists."""
        form = self.query_one(Form)
        network = self.draft.evaluate().network
        fields = self.section.list_fields(self.draft)
        charts = [field.path for field in fields if field.path[0] == "charts"]
        if not self._test_secrets(form, fields) and not charts:
            self.notify("Nothing to test, because no setting on this page refers to a secret or chart source.")
        if charts and network is not None:
            missing = await api.missing_charts(network)
            for path in charts:
                form.note(path, *(("failed", missing[0]) if missing else ("ok", "all charts found")))
            form.evaluate()

    def _test_secrets(self, form: Form, fields: list[Field]) -> bool:
        """Show below each secret reference whether it resolves, and return whether there were any references."""
        has_references = False
        for field in fields:
            if field.kind != "secret":
                continue
            value = self.draft.get(field.path)
            if isinstance(value, dict):
                with suppress(ValueError):  # the field already shows this error
                    problem = api.secret_problem(SecretRef.model_validate(value))
                    form.note(field.path, "ok" if problem is None else "failed", problem or "found")
                    has_references = True
        form.evaluate()
        return has_references
