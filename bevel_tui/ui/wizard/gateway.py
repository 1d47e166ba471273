"""The step Gateway. It offers only what is possible; its help says why the other gateways are not."""

from __future__ import annotations

from textual.app import ComposeResult
from textual.content import Content
from textual.widgets import OptionList, Static

from bevel_tui.records.gateways.facts import GATEWAYS
from bevel_tui.records.preset_problem import YamlPath
from bevel_tui.ui.help import with_help
from bevel_tui.ui.widgets.form import Form
from bevel_tui.ui.widgets.options import RadioList
from bevel_tui.ui.wizard.session import Setup
from bevel_tui.ui.wizard.step import StepScreen
from bevel_tui.views.state_labels import few
from bevel_tui.wizard import choices
from bevel_tui.wizard.answers import SWITCH
from bevel_tui.wizard.fields import field

_TYPE: YamlPath = ("gateway", "type")
_EDITION: YamlPath = ("gateway", "edition")
_EXISTING = "existing"


class GatewayScreen(StepScreen):
    """The possible gateways, the ports to open, and the settings of each cluster.

    The id of an option is ``GATEWAY``, ``GATEWAY:EDITION`` or ``GATEWAY:existing``.
    """

    heading = "Gateway"
    section_id = "gateway"
    low_drawing = 1

    def content(self) -> ComposeResult:
        if self._refusal_reasons().get(self.draft.gateway) is not None:
            self.draft.set(_TYPE, None)  # the platform does not support the chosen gateway any more
        options = RadioList(self._list_offers(), self._chosen_option(), id="gateways")
        reasons = [
            f"{choices.GATEWAYS[name].title}: {reason}" for name, reason in self._refusal_reasons().items() if reason
        ]
        yield self.ask()
        yield with_help(
            options,
            "\n\n".join(("Other clusters and your applications connect to the nodes through the gateway.", *reasons)),
        )
        yield Static("", id="ports")
        yield Form(self.draft, self.section.groups(self.draft), skip=frozenset({_TYPE, _EDITION}))

    def _refusal_reasons(self) -> dict[str, str | None]:
        count = len({self.draft.get(("organizations", i, "cluster")) for i in range(len(self.draft.organizations))})
        return dict(choices.refusals_by_gateway(self.draft.platform, max(count, 1)))

    def _list_offers(self) -> list[tuple[str, str, str]]:
        offers: dict[str, tuple[str, str]] = {}
        for name in (name for name, reason in self._refusal_reasons().items() if reason is None):
            about = choices.GATEWAYS[name]
            if name == "none":
                offers[name] = (about.title, about.sentence)
                continue
            editions = field(_EDITION).choices if name == "ambassador" else ("",)
            for edition in editions if GATEWAYS[name].is_installable else ():
                sentence = "Needs a licence from its maker" if edition == "edge-stack" else about.sentence
                title = "Edge Stack" if edition == "edge-stack" else about.title
                offers[f"{name}:{edition}".rstrip(":")] = (f"Install {title}", sentence)
            option_id, title = f"{name}:{_EXISTING}", f"Use your {about.title}"
            if found := self._list_found(name):
                offers = {option_id: (title, f"Found in {', '.join(found)}"), **offers}
            else:
                is_installable = GATEWAYS[name].is_installable
                offers[option_id] = (title, "You enter the name of its Service" if is_installable else about.sentence)
        return [(option_id, title, sentence) for option_id, (title, sentence) in offers.items()]

    def _list_found(self, gateway: str) -> list[str]:
        return [
            f"{self.draft.get(('clusters', index, 'name'))} ({known.namespace}/{known.service})"
            for index in range(len(self.draft.clusters))
            if (row := self.draft.facts(index)) is not None
            for known in row.gateways or ()
            if known.kind == gateway
        ]

    def _chosen_option(self) -> str:
        name = self.draft.gateway
        if any(map(self.draft.list_existing_keys, range(len(self.draft.clusters)))):
            return f"{name}:{_EXISTING}"
        return f"{name}:{self.draft.get(_EDITION) or field(_EDITION).default}" if name == "ambassador" else name

    def on_mount(self) -> None:
        super().on_mount()
        if self._focus is not None and self._focus != _TYPE:
            self.query_one(Form).focus_first(self._focus)
        else:
            self.query_one(OptionList).focus()

    def on_option_list_option_highlighted(self, event: OptionList.OptionHighlighted) -> None:
        """Choose the gateway under the cursor."""
        if event.option_id == self._chosen_option():
            return
        name, _, variant = str(event.option_id).partition(":")
        self.draft.set(_TYPE, name)
        if variant not in ("", _EXISTING):
            self.draft.set(_EDITION, variant)
        for index in range(len(self.draft.clusters)):
            self.draft.set((SWITCH, "edge", index), _EXISTING if variant == _EXISTING else "install")
        self.call_later(self.answered, _TYPE)

    def on_option_list_option_selected(self, _event: OptionList.OptionSelected) -> None:
        """Focus the first field."""
        self.query_one(Form).focus_first()

    def show_answers(self) -> None:
        """Update the ports."""
        super().show_answers()
        self.query_one("#ports", Static).update(self._port_notes())

    def _port_notes(self) -> Content:
        name = self.draft.gateway
        lines = []
        network = self.draft.judge().network
        if network is None:
            lines.append(f"Ports to open in your firewall: {choices.GATEWAYS[name].needs or 'none'}")
        else:
            from bevel_tui import api
            from bevel_tui.records.steps import AddressStep

            plan = api.plan(network)
            ports = {step.cluster: step.ports for step in plan.steps if isinstance(step, AddressStep)}
            for opened in dict.fromkeys(ports.values()):
                clusters = few([cluster for cluster in ports if ports[cluster] == opened])
                lines.append(f"Ports to open in the firewall for {clusters}: {_format_ranges(opened)}")
            if not ports and name == "none":
                node = sorted({e.port for e in plan.endpoints if e.node_port})
                lines.append(
                    f"Node ports to open: {_format_ranges(tuple(node))}" if node else "No ports are exposed externally."
                )
        return Content("\n").join([Content(line) for line in lines])


def _format_ranges(ports: tuple[int, ...]) -> str:
    runs: list[list[int]] = []
    for port in sorted(ports):
        if runs and port == runs[-1][-1] + 1:
            runs[-1].append(port)
        else:
            runs.append([port])
    return ", ".join(str(run[0]) if len(run) == 1 else f"{run[0]}-{run[-1]}" for run in runs)


def screen(setup: Setup, *, editing: bool = False, focus: YamlPath | None = None) -> StepScreen:
    """The screen of this section."""
    return GatewayScreen(setup, editing=editing, focus=focus)
