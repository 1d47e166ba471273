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

DemoMove = Literal["cut", "reconnect", "stop-node", "redeploy", "show-run", "show-dashboard"]


@dataclass(slots=True)
class DemoProgress:
    """The faults that the demo has injected so far."""

    firewall: Literal["pending", "cut", "removed"] = "pending"
    #: Set once the dashboard reports the stopped node, because the network still looks healthy until then
    has_stopped_node: bool = False
    is_stopping_nodes: bool = False
    isolated_cluster: str = "a cluster"


class DemoGuide(NamedTuple):
    """A step of the demo. `move` is what Ctrl+N does, or None if the current screen handles the key."""

    step: int
    text: str
    move: DemoMove | None = None

    @property
    def banner(self) -> str:
        return f"Demo {self.step}/5: {self.text}"


REVIEWING = DemoGuide(1, "Press Ctrl+N to deploy this network to simulated clusters.")
ANSWERING = DemoGuide(1, "Change anything you like, then deploy from the Review step.")
NOT_SIMULATED = DemoGuide(1, "To continue the demo, choose simulated clusters in the first step.")
DEPLOYING = DemoGuide(2, "Deploying the network to simulated clusters.")
DEPLOYING_UNSEEN = DemoGuide(2, "The deployment is still running. Press Ctrl+N to return to it.", "show-run")
UNFINISHED = DemoGuide(2, "The deployment did not finish. Press Ctrl+N to resume it.", "redeploy")
_CUT_TEXTS = {
    "degraded": "The ledger survives without {}. Ctrl+N reconnects it.",
    "down": "The ledger has stopped without {}. Ctrl+N reconnects it.",
}
_WAITING_TEXTS = {
    2: "Watch the network recover.",
    3: "The cluster is connected again. Watch its nodes catch up.",
    4: "The dashboard now checks that the network has recovered.",
}


def choose_guide(
    progress: DemoProgress,
    state: StateName | None,
    *,
    has_active_run: bool = False,
    is_node_stopped: bool = False,
    is_checking_repair: bool = False,
    is_overdue: bool = False,
    has_links: bool = True,
) -> DemoGuide:
    """Return the guide for a network that has been deployed.

    `state` is None if no dashboard is open. `is_overdue` means that the network should have recovered by now, and
    `has_links` means that the network spans several clusters.
    """
    if progress.firewall == "cut" and state is not None:
        text = _CUT_TEXTS.get(state, "A firewall has cut off {}. Watch the map.")
        return DemoGuide(3, text.format(progress.isolated_cluster), "reconnect")
    if progress.is_stopping_nodes:
        return DemoGuide(4, "A script is scaling nodes to 0. Watch the client.", "show-dashboard")
    step = _count_steps(progress)
    if has_active_run:
        return DemoGuide(step, "The demo continues when this run has finished.", "show-run")
    if step == 2 and state is None:
        return DemoGuide(2, "The network is up. Press Ctrl+N to open the dashboard.", "show-dashboard")
    if step == 2 and state == "running":
        text = "Press b to read the transactions, or Ctrl+N to break something."
        return DemoGuide(2, text, "cut" if has_links else "stop-node")
    if state is None:
        return DemoGuide(step, "Press Ctrl+N to return to the dashboard.", "show-dashboard")
    if state in ("asking", "deploying"):
        is_repairing = state == "deploying" and progress.has_stopped_node
        return DemoGuide(step, "Repairing the network." if is_repairing else "Checking the network.", "show-dashboard")
    if state in ("stopped", "removed", "absent", "unfinished", "waiting"):
        return DemoGuide(step, "Press Ctrl+N to deploy the network again.", "redeploy")
    if is_node_stopped:
        return DemoGuide(step, "A script scaled nodes to 0. Press a on the Incident tab to undo it.", "redeploy")
    if state != "running" and is_overdue:
        return DemoGuide(step, "The network has not recovered. Press Ctrl+N to deploy it again.", "redeploy")
    if state != "running" or is_checking_repair:
        return DemoGuide(step, _WAITING_TEXTS[step], "show-dashboard")
    if not progress.has_stopped_node:
        return DemoGuide(3, "It has caught up. Press Ctrl+N for an outage that you can repair.", "stop-node")
    return DemoGuide(5, "The network is healthy again. Press b for its blocks, or q to quit.")


def _count_steps(progress: DemoProgress) -> int:
    if progress.has_stopped_node:
        return 4
    return 2 if progress.firewall == "pending" else 3


def describe_client(report: ClientReport) -> str:
    """Return one line with the sample client's totals and its latest write."""
    totals = f"{report.committed:,} committed, {report.failed:,} failed"
    if report.error:
        return f"Client cannot write ({totals}): {report.error}"
    return f"Client is writing ({totals}): {report.write}"


def format_client_line(report: ClientReport) -> str:
    """Return `describe_client` with a mark, so that a failure stands out without colour."""
    return f"{'✗' if report.error else '✓'} {describe_client(report)}"
