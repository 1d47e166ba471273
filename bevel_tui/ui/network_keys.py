"""The keys for what a user can do with a running network. The start screen and the dashboard share them."""

from __future__ import annotations

from textual.binding import Binding

#: each runs the screen's action ``manage`` with the name of a method of `wizard.network_actions.NetworkActions`
VERBS = (
    Binding("E", "manage('edit')", "Edit", id="network.edit", tooltip="Edit the network, and see what would change"),
    Binding("plus", "manage('add')", "Add", id="network.add", tooltip="Add an organization, a channel or a user"),
    Binding("R", "manage('renew')", "Renew", id="network.renew", tooltip="Renew the certificates"),
    Binding(
        "B", "manage('back_up')", "Back up", id="network.back-up", tooltip="Back up keys, genesis and certificates"
    ),
    Binding(
        "C",
        "manage('close')",
        "Close",
        show=False,
        id="network.close",
        tooltip="Restrict outside access (networks of 0.1, 0.2)",
    ),
    Binding("U", "manage('restore')", "Restore", id="network.restore", tooltip="Restore an organization from a backup"),
    Binding(
        "D", "manage('destroy')", "Destroy", id="network.destroy", tooltip="Destroy: remove the network. It asks first"
    ),
)
