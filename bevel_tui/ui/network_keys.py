"""Key bindings for managing a running network, shared by the start screen and the dashboard."""

from __future__ import annotations

from textual.binding import Binding

from bevel_tui.key_bindings import NO_KEY

MANAGE = Binding("m", "menu", "Manage", id="dashboard.manage", tooltip="Show actions for the network")
#: The menu key and label for each action, by the name of its `wizard.network_actions.NetworkActions` method
MENU = {
    "edit": ("E", "Edit settings"),
    "add": ("+", "Add an organization, a channel or a user"),
    "renew": ("R", "Renew certificates"),
    "back_up": ("B", "Back up keys, genesis and certificates"),
    "close": ("C", "Close: replace insecure defaults"),
    "restore": ("U", "Restore an organization from a backup"),
    "destroy": ("D", "Destroy: stop or remove it"),
}
#: The same actions as bindings, for the command palette and keymaps
VERBS = tuple(
    Binding(NO_KEY, f"manage('{verb}')", words, show=False, id=f"network.{verb.replace('_', '-')}")
    for verb, (_, words) in MENU.items()
)
