"""The step Options: DNS, keys, images, monitoring and charts. It stores references to secrets, never their values."""

from __future__ import annotations

from typing import Any, ClassVar

from textual import work
from textual.app import ComposeResult
from textual.binding import Binding, BindingType

from bevel_tui import api
from bevel_tui.network.wizard.answers import Draft
from bevel_tui.network.wizard.fields import Field
from bevel_tui.records.fields import SecretRef
from bevel_tui.records.preset_problem import YamlPath
from bevel_tui.ui.widgets.form import Form
from bevel_tui.ui.wizard.step import StepScreen


class ServicesScreen(StepScreen):
    """A form. Ctrl+T tests secrets and chart sources."""

    heading = "Options"
    section_id = "services"
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding(
            "ctrl+t", "try", "Test secrets", id="services.try", tooltip="Test whether secrets and chart sources exist"
        ),
    ]

    def content(self) -> ComposeResult:
        yield Form(self.draft, self.section.groups(self.draft))

    def on_mount(self) -> None:
        super().on_mount()
        self.query_one(Form).focus_first(self._focus)

    @work(exclusive=True, group="try")
    async def action_try(self) -> None:
        """Test whether each secret and each chart exists."""
        form = self.query_one(Form)
        fields = [field for group in self.section.groups(self.draft) for field in group.fields]
        tried = try_secrets(self.draft, fields)
        for path, problem in tried.items():
            form.note(path, "ok" if problem is None else "failed", problem or "found")
        form.judge()
        charts = [field for field in fields if field.path[0] == "charts"]
        network = self.draft.judge().network
        if charts and network is not None:
            missing = await api.missing_charts(network)
            for field in charts:
                form.note(field.path, "failed" if missing else "ok", missing[0] if missing else "all charts found")
            form.judge()
        if not tried and not charts:
            self.notify("There is nothing to test: no setting on this page refers to a secret or a chart source.")


def try_secrets(draft: Draft, found: list[Field]) -> dict[YamlPath, str | None]:
    """For each secret reference among these fields: the reason why it does not work, or None."""
    tried: dict[YamlPath, str | None] = {}
    for field in found:
        value: Any = draft.get(field.path)
        if field.kind == "secret" and isinstance(value, dict):
            try:
                tried[field.path] = api.secret_problem(SecretRef.model_validate(value))
            except ValueError:
                continue  # the field shows this error already
    return tried
