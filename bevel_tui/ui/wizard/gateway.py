"""The wizard's Gateway step. Gateways that the ledger cannot use are listed last, each with the reason."""

from __future__ import annotations

from textual.app import ComposeResult
from textual.content import Content
from textual.widgets import Static

from bevel_tui import api
from bevel_tui.network.wizard import choices
from bevel_tui.network.wizard.answers import SWITCH
from bevel_tui.network.wizard.fields import field
from bevel_tui.network.wizard.labels import Label
from bevel_tui.records.gateways.facts import GATEWAYS
from bevel_tui.records.preset_problem import YamlPath
from bevel_tui.ui.help import with_help
from bevel_tui.ui.widgets.card import Card
from bevel_tui.ui.widgets.choice import CHOICE_LABEL_WIDTH, Choice, ListedChoice
from bevel_tui.ui.widgets.form import Form
from bevel_tui.ui.wizard.step import StepScreen
from bevel_tui.views.review.plan_needs import list_firewall_tasks

_TYPE: YamlPath = ("gateway", "type")
_EDITION: YamlPath = ("gateway", "edition")
_EXISTING = "existing"
_HELP = "The gateway is the ingress for your applications and for the other clusters."


def _list_editions(gateway: str) -> dict[str, Label]:
    usual = Label(*choices.GATEWAYS[gateway][:2])
    if gateway != "ambassador":
        return {gateway: usual}
    edition = field(_EDITION)
    return {f"{gateway}:{name}": edition.describe(name) if name == "edge-stack" else usual for name in edition.choices}


class GatewayScreen(StepScreen):
    """Shows the available gateways, the ports to open, and the settings for each cluster.

    An option's ID is ``GATEWAY``, ``GATEWAY:EDITION`` or ``GATEWAY:existing``.
    """

    section_id = "gateway"

    def content(self) -> ComposeResult:
        refusals = self._list_unsupported_reasons()
        if refusals.get(self.draft.gateway) is not None:
            self.draft.set(_TYPE, None)  # the platform no longer supports the chosen gateway
        groups = self._group_options([name for name, reason in refusals.items() if reason is None])
        labels = {name: label for offers in groups.values() for name, label in offers.items()}
        headings = {next(iter(offers)): heading for heading, offers in groups.items() if offers}
        options = ListedChoice(
            list(labels), self._get_chosen_option(), describe=labels.__getitem__, headings=headings, id="gateways"
        )
        reasons = [f"{choices.GATEWAYS[name].title}: {reason}" for name, reason in refusals.items() if reason]
        with_help(options, "\n\n".join((_HELP, *reasons)))
        yield Card(self.section.sentence, options, Static(self._draw_unusable(), id="unusable"), id="main-question")
        yield Form(self.draft, self.section.groups(self.draft), skip=(_TYPE, _EDITION))
        yield Static("", id="ports")

    def _draw_unusable(self) -> Content:
        reasons = choices.list_unusable_gateways(self.draft.platform)
        lines = [f"  ✗ {title:<{CHOICE_LABEL_WIDTH}}{reason}" for title, reason in reasons.items()]
        return Content.styled("\n".join(lines), "$text-muted")

    def _list_unsupported_reasons(self) -> dict[str, str | None]:
        count = len({self.draft.get(("organizations", i, "cluster")) for i in range(len(self.draft.organizations))})
        return dict(choices.refusals_by_gateway(self.draft.platform, max(count, 1)))

    def _group_options(self, possible: list[str]) -> dict[str, dict[str, Label]]:
        """Return the options by heading and ID. Existing gateways come first if one was found in a cluster."""
        new: dict[str, Label] = {}
        existing: dict[str, Label] = {}
        for name in (name for name in possible if name != "none"):
            title, sentence, _ = choices.GATEWAYS[name]
            if GATEWAYS[name].is_installable:
                new |= _list_editions(name)
                sentence = "Requires the name of its Service"
            found = self._list_found(name)
            if found:
                scope = "Found in" if len(found) >= len(self.draft.clusters) else "Only in"
                existing = {f"{name}:{_EXISTING}": Label(title, f"{scope} {', '.join(found)}"), **existing}
            else:
                existing[f"{name}:{_EXISTING}"] = Label(title, sentence)
        groups = {"Install a new one": new, "Use an existing one": existing}
        if any(map(self._list_found, possible)):
            groups = dict(reversed(groups.items()))
        return groups | {"Neither": _list_editions("none") if "none" in possible else {}}

    def _list_found(self, gateway: str) -> list[str]:
        found = []
        for index, cluster in enumerate(self.draft.list_names("clusters")):
            row = self.draft.facts(index)
            if row is None:
                continue
            for known in row.gateways or ():
                if known.kind == gateway:
                    found.append(f"{cluster} ({known.namespace}/{known.service})")
        return found

    def _get_chosen_option(self) -> str:
        name = self.draft.gateway
        if any(map(self.draft.list_existing_keys, range(len(self.draft.clusters)))):
            return f"{name}:{_EXISTING}"
        return f"{name}:{self.draft.get(_EDITION) or field(_EDITION).default}" if name == "ambassador" else name

    def on_mount(self) -> None:
        self.focus_question("#gateways", _TYPE)

    def on_choice_changed(self, event: Choice.Changed) -> None:
        self.answer_main_question(str(event.value))
        self.call_later(self.answered, _TYPE)

    def answer_main_question(self, value: str) -> bool:
        name, _, variant = value.partition(":")
        self.draft.set(_TYPE, name)
        if variant not in ("", _EXISTING):
            self.draft.set(_EDITION, variant)
        for index in range(len(self.draft.clusters)):
            self.draft.set((SWITCH, "edge", index), _EXISTING if variant == _EXISTING else "install")
        return True

    def show_answers(self) -> None:
        """Update the list of ports to open."""
        super().show_answers()
        network = self.draft.evaluate().network
        if network is None:
            lines = [f"Open in your firewall: {choices.GATEWAYS[self.draft.gateway].needs or 'nothing'}"]
        else:
            lines = list_firewall_tasks(api.plan(network)) or ["No ports are exposed externally."]
        notes = (Content.assemble(("i ", "bold $primary"), line) for line in lines)
        self.query_one("#ports", Static).update(Content("\n").join(notes))
