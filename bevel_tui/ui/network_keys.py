"""The keys for what a user can do with a running network. The start screen and the dashboard share them."""

from __future__ import annotations

from textual.binding import Binding

from bevel_tui.key_bindings import NO_KEY

MANAGE = Binding("m", "menu", "Manage", id="dashboard.manage", tooltip="List the actions on the network")
#: by the name of a method of `wizard.network_actions.NetworkActions`: its key in the menu, and what it does
MENU = {
    "edit": ("E", "Edit its settings"),
    "add": ("+", "Add an organization, a channel or a user"),
    "renew": ("R", "Renew its certificates"),
    "back_up": ("B", "Back up keys, genesis and certificates"),
    "close": ("C", "Close it: replace its insecure defaults"),
    "restore": ("U", "Restore an organization from a backup"),
    "destroy": ("D", "Destroy: stop or remove it"),
}
#: the same for the command palette and for keymaps
VERBS = tuple(
    Binding(NO_KEY, f"manage('{verb}')", words, show=False, id=f"network.{verb.replace('_', '-')}")
    for verb, (_, words) in MENU.items()
)
