"""Dashboard actions that apply to a whole network and only need to know which network is selected."""

from __future__ import annotations

from functools import partial

from textual.binding import Binding

from bevel_tui.api.evidence import read_secret_values
from bevel_tui.network.model import Network
from bevel_tui.records.key_bindings import NO_KEY
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.text.display.state_labels import clean
from bevel_tui.ui.activity import activity
from bevel_tui.ui.dashboard.adoption_screen import AdoptionScreen
from bevel_tui.ui.dashboard.base_screen import SourceScreen
from bevel_tui.ui.dashboard.cli_callbacks import CliCallbacks
from bevel_tui.ui.dashboard.connection_screen import ConnectionScreen
from bevel_tui.ui.dashboard.ledger_screen import LedgerScreen
from bevel_tui.ui.dashboard.rollback_dialog import offer_rollback
from bevel_tui.ui.dashboard.snapshot_source import SnapshotSource
from bevel_tui.ui.network_keys import MANAGE, VERBS
from bevel_tui.ui.widgets.copy_dialog import CopyDialog
from bevel_tui.ui.widgets.dialog import (
    NOT_NOW,
    make_yes_button,
    notify_errors,
    show_choice_dialog,
)
from bevel_tui.ui.wizard.network_actions import NetworkActions
from bevel_tui.views.checks import is_closable
from bevel_tui.views.deployment.open_items import choose_verb
from bevel_tui.views.report.assistant_text import write_prompt
from bevel_tui.views.snapshots.one_network import find_network_name

#: The keys that go to a part of the board, or to a page above it
PAGE_KEYS = (
    Binding("1", "go_to('causes')", "Causes", id="dashboard.findings", tooltip="Select the next cause or warning"),
    Binding("2", "go_to('checks')", "Reachability", id="dashboard.tab-checks", show=False, tooltip="Reachability: which hostnames respond"),
    Binding("3", "go_to('nodes')", "Nodes", id="dashboard.nodes", show=False, tooltip="Compare the figures of all nodes"),
    Binding("H,4", "go_to('history')", "History", id="dashboard.timeline", tooltip="History: revisions, incidents, changes"),
    Binding("5", "go_to('clusters')", "Clusters", id="dashboard.places", show=False, tooltip="Select the next cluster"),
    Binding(NO_KEY, "go_to('checks')", id="dashboard.matrix", show=False),
)  # fmt: skip
NETWORK_KEYS = (
    MANAGE,
    Binding("b", "ledger", "Blocks", id="dashboard.ledger", tooltip="Watch blocks and transactions"),
    Binding("o", "connect", "Connect", id="dashboard.connect", tooltip="Show endpoints and files for applications"),
    *VERBS,
    Binding(NO_KEY, "adopt", "Adopt", id="dashboard.adopt", show=False, tooltip="Adopt a network that another tool deployed"),
    Binding(NO_KEY, "prompt", "Copy a prompt", id="dashboard.prompt", show=False, tooltip="Copy the findings for an AI assistant"),
    Binding("ctrl+t", "test_paths", "Test links", id="dashboard.test", tooltip="Test the links between the clusters"),
)  # fmt: skip


class NetworkScreen(SourceScreen):
    """A screen with a selected network. Subclasses bind keys to the actions and implement `get_selected_network_name`."""

    def __init__(self, source: SnapshotSource, tools: CliCallbacks | None) -> None:
        super().__init__(source)
        self._tools = tools
        self._setup = tools.setup if tools is not None else None
        if self._setup is not None and source.manage is None:  # the first screen outlives the others
            source.manage = self._manage_network_in_namespace
            source.roll_back = self._roll_back

    def get_selected_network_name(self) -> str:
        """Return the name of the selected network, or an empty string if there is no network."""
        raise NotImplementedError

    def action_go_to(self, name: str) -> None:
        """Go to a part of the dashboard. ``checks`` is the reachability screen."""
        raise NotImplementedError

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        """Enable each action only when there is something for it to act on."""
        if action == "prompt":
            return bool(self.source.diagnosis.findings)
        if action == "ledger":
            return self.source.has_nodes
        if action in ("connect", "test_paths"):
            return self.source.has_nodes and self._tools is not None
        if action in ("menu", "manage"):
            exists = any(state.has_nodes or state.name == "stopped" for state in self.source.states.values())
            explains_absence = action == "manage" and not self.source.states
            return (exists or explains_absence) and self.source.manage is not None and not self.source.readonly
        if action == "adopt":
            return self._tools is not None
        return super().check_action(action, parameters)

    @activity("Writing the prompt")
    async def action_prompt(self) -> None:
        """Show the findings as a prompt for an AI assistant, for the user to review and copy. Nothing is sent."""
        snapshot = self.source.snapshot
        diagnosis = self.source.diagnosis
        if snapshot is not None:
            with notify_errors(self.app, "Cannot read the secrets to redact"):
                secret_values = await read_secret_values(snapshot, self.source.kubeconfig)
                self.app.push_screen(CopyDialog(("Prompt", write_prompt(snapshot, diagnosis, secret_values))))

    def action_menu(self) -> None:
        name = self.get_selected_network_name()
        snapshot = self.source.snapshot
        if snapshot is None:
            return
        actions = self._make_actions(name)
        if actions is not None:
            actions.show_menu(self.source.states[name], can_close=is_closable(snapshot.checks))

    def action_manage(self, verb: str, name: str | None = None) -> None:
        """Start an action on the network called `name`, or on the selected network by default."""
        if not self.source.states:
            self.notify("No network has been found yet.")
        elif verb == "rollback":
            self._roll_back(name, None)
        elif (actions := self._make_actions(name)) is not None:
            items = self.source.list_open_items(name or self.get_selected_network_name())
            getattr(actions, choose_verb(verb, items))()

    def _roll_back(self, name: str | None, revision: int | None) -> None:
        if self._setup is not None and (network := self._find_network(name)) is not None:
            offer_rollback(self.app, self.source, self._setup, network, revision)

    def _make_actions(self, name: str | None) -> NetworkActions | None:
        if self._setup is None:
            return None
        network = self._find_network(name)
        if network is None:
            return None
        return NetworkActions(self.app, self._setup, network, simulated=self.source.overview.simulated)

    def _manage_network_in_namespace(self, verb: str, cluster: str, namespace: str | None) -> None:
        if self.source.snapshot is not None:
            self.action_manage(verb, find_network_name(self.source.snapshot, cluster, namespace))

    def _find_network(self, name: str | None = None) -> Network | None:
        network = self.source.network(name or self.get_selected_network_name())
        if network is None:
            self.notify("Cannot read this network's inventory.", severity="warning")
        return network

    def action_test_paths(self) -> None:
        """Test the connections between the clusters, asking for confirmation first because the test starts pods."""
        if self.source.readonly:
            self.notify("The dashboard was started with --readonly and cannot start pods.", severity="warning")
            return
        if self._tools is None:
            return
        network = self._find_network()
        if network is not None:
            text = f"This starts a short-lived pod in each cluster that hosts network {clean(network.name)}."
            test = make_yes_button("Test", partial(self._test_paths, self._tools, network), danger=False)
            show_choice_dialog(self.app, "Test the connections between the clusters?", text, NOT_NOW, test)

    @activity("Testing the links", group="paths")
    async def _test_paths(self, tools: CliCallbacks, network: Network) -> None:
        self.action_go_to("checks")
        self.source.link_tests.begin()
        with notify_errors(self.app):
            self.source.add_checks(await tools.test_paths(network))

    def forget_link_tests(self) -> None:
        """Drop the results of the link test, and cancel it if it is still running."""
        self.workers.cancel_group(self, "paths")
        self.source.add_checks(())

    def action_ledger(self) -> None:
        source = self.source
        network = self._find_network()
        if network is not None:
            simulated = source.overview.simulated
            pods = not source.readonly
            self.app.push_screen(LedgerScreen(network, kubeconfig=source.kubeconfig, simulated=simulated, pods=pods))

    def action_connect(self) -> None:
        overview = self.source.overview
        if self._tools is None:
            return
        network = self._find_network()
        if network is None:
            return
        gateways = {row.cluster: row.addresses for row in overview.clusters}
        networks = self.source.snapshot.networks if self.source.snapshot else ()
        deployed = next((facts.endpoints for facts in networks if facts.name == network.name), ())
        screen = ConnectionScreen(
            self._tools,
            network,
            deployed,
            simulated=overview.simulated,
            gateways=gateways,
            kubeconfig=self.source.kubeconfig,
        )
        self.app.push_screen(screen)

    def action_adopt(self) -> None:
        if self._tools is not None:
            snapshot = self.source.snapshot
            self.app.push_screen(
                AdoptionScreen(self._tools, _list_known_namespaces(snapshot) if snapshot is not None else ())
            )


def _list_known_namespaces(snapshot: Snapshot) -> frozenset[tuple[str, str]]:
    """Return the (context, namespace) pairs of all networks known to the dashboard."""
    contexts = {cluster.cluster: cluster.context for cluster in snapshot.clusters}
    return frozenset(
        (contexts.get(cluster, cluster), namespace)
        for network in snapshot.networks
        for cluster, namespaces in network.namespaces.items()
        for namespace in namespaces
    )
