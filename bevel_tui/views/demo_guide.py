"""Decide what the demo's banner says and what Ctrl+N does.

The user can leave the suggested path at any time, so both depend on the network's current state instead of on the keys
pressed so far. Ctrl+N always leads towards a healthy network, and the demo only ends once the network is healthy.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING, Literal, NamedTuple

if TYPE_CHECKING:
    from bevel_tui.records.client_report import ClientReport
    from bevel_tui.views.network_state import StateName

DemoMove = Literal["cut", "reconnect", "stop-node", "upgrade", "redeploy", "show-run", "show-dashboard", "open-wizard"]


@dataclass(slots=True)
class DemoProgress:
    """The faults that the demo has injected so far."""

    firewall: Literal["pending", "cut", "removed"] = "pending"
    #: Set once the dashboard reports the stopped node, because the network still looks healthy until then
    has_stopped_node: bool = False
    #: "failed" once the dashboard reports the failure, for the same reason
    upgrade: Literal["pending", "started", "failed"] = "pending"
    is_stopping_nodes: bool = False
    isolated_cluster: str = "a cluster"


class DemoGuide(NamedTuple):
    """A step of the demo. `move` is what Ctrl+N does, or None if the user has to wait."""

    step: int
    text: str
    move: DemoMove | None = None

    @property
    def banner(self) -> str:
        return f"Demo {self.step}/5: {self.text}"


STARTING = DemoGuide(1, "Starting a Besu network on three simulated clusters.")
UNFINISHED = DemoGuide(1, "The deployment did not finish. Press Ctrl+N to resume it.", "redeploy")
_CUT_TEXTS = {
    "degraded": "The ledger survives without {}. Ctrl+N reconnects it.",
    "down": "The ledger has stopped without {}. Ctrl+N reconnects it.",
}
_WAITING_TEXTS = {
    1: "Watch the network recover.",
    2: "The cluster is connected again. Watch its nodes catch up.",
    3: "The dashboard now checks that the network has recovered.",
    4: "The dashboard now checks that the node is back.",
}


def choose_guide(
    progress: DemoProgress,
    state: StateName | None,
    *,
    has_active_run: bool = False,
    is_node_stopped: bool = False,
    is_change_failed: bool = False,
    is_checking_repair: bool = False,
    is_overdue: bool = False,
) -> DemoGuide:
    """Return the guide for a network that has been deployed.

    `state` is None if no dashboard is open. `is_overdue` means that the network should have recovered by now.
    """
    if progress.firewall == "cut" and state is not None:
        text = _CUT_TEXTS.get(state, "A firewall has cut off {}. Watch the board.")
        return DemoGuide(2, text.format(progress.isolated_cluster), "reconnect")
    if progress.is_stopping_nodes:
        return DemoGuide(3, "A script is scaling nodes to 0. Watch the client.", "show-dashboard")
    if progress.upgrade == "started":
        return DemoGuide(4, "A pipeline deploys a mistyped version, untested. Watch the board.", "show-dashboard")
    step = _count_steps(progress)
    if has_active_run:
        return DemoGuide(step, "The demo continues when this run has finished.", "show-run")
    if step == 1 and state == "running":
        return DemoGuide(1, "The network is running. Press Ctrl+N to cut off a cluster.", "cut")
    if state is None:
        return DemoGuide(step, "Press Ctrl+N to return to the dashboard.", "show-dashboard")
    if state in ("asking", "deploying"):
        is_repairing = state == "deploying" and progress.has_stopped_node
        return DemoGuide(step, "Repairing the network." if is_repairing else "Checking the network.", "show-dashboard")
    if is_change_failed:
        return DemoGuide(step, "The upgrade stopped at its first node. Press a to roll it back.", "redeploy")
    if state in ("stopped", "removed", "absent", "unfinished", "waiting", "awaiting"):
        return DemoGuide(step, "Press Ctrl+N to deploy the network again.", "redeploy")
    if is_node_stopped:
        return DemoGuide(step, "A script scaled nodes to 0. Press a on a ✗ to undo it.", "redeploy")
    if state != "running" and is_overdue:
        return DemoGuide(step, "The network has not recovered. Press Ctrl+N to deploy it again.", "redeploy")
    if state != "running" or is_checking_repair:
        return DemoGuide(step, _WAITING_TEXTS[step], "show-dashboard")
    if not progress.has_stopped_node:
        return DemoGuide(2, "It has caught up. Press Ctrl+N for an outage that you can repair.", "stop-node")
    if progress.upgrade == "pending":
        return DemoGuide(3, "Repaired. Press Ctrl+N for an upgrade that goes wrong.", "upgrade")
    return DemoGuide(5, "Rolled back. Press Ctrl+N to set up your own network, or q to quit.", "open-wizard")


def _count_steps(progress: DemoProgress) -> int:
    if progress.upgrade != "pending":
        return 4
    if progress.has_stopped_node:
        return 3
    return 1 if progress.firewall == "pending" else 2


def describe_client(report: ClientReport) -> str:
    """Return one line with the sample client's totals and its latest write."""
    totals = f"{report.committed:,} committed, {report.failed:,} failed"
    client = f"{report.owner}'s client" if report.owner else "Client"
    if report.error:
        return f"{client} cannot write ({totals}): {report.error}"
    return f"{client} is writing ({totals}): {report.write}"


def format_client_line(report: ClientReport) -> str:
    """Return `describe_client` with a mark, so that a failure stands out without colour."""
    return f"{'✗' if report.error else '✓'} {describe_client(report)}"
