"""Fill in the answer of `status` or `diagnose` on the terminal while the evidence arrives, until the result replaces it.

The preview has the layout of `status`. It shows counts, heights and proven outages, but never reports success, because
the checks have not finished. Its first frame needs only the pods, so the diagnosis is imported lazily.
"""

from __future__ import annotations

import io
import os
import sys
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import replace
from typing import TYPE_CHECKING

from bevel_tui.cli.output.status_table import print_table
from bevel_tui.cli.output.text_stream import TextStream, is_dumb, is_terminal, wants_colour
from bevel_tui.text.display.state_labels import Span
from bevel_tui.text.enumerations import join_names
from bevel_tui.views.snapshots.pod_counts import count_ready_pods

if TYPE_CHECKING:
    from bevel_tui.cli.output.transient_lines import TransientLines
    from bevel_tui.network.model import Network
    from bevel_tui.records.objects import Pod
    from bevel_tui.records.snapshot import NetworkFacts, Snapshot

_NO_VERDICT = "querying nodes ..."


class StatusPreview:
    """Draws partial results in place. `printer` has the terminal's width, colour and symbols."""

    def __init__(self, lines: TransientLines, printer: TextStream) -> None:
        self._lines = lines
        self._printer = printer

    def show_pods(self, network: Network, pods: Mapping[str, Sequence[Pod]]) -> None:
        """Show the pods of a network's organizations, which is the first evidence to arrive."""
        with self._draw() as printer:
            print_pods(printer, network, pods)

    def show_snapshot(self, name: str | None, snapshot: Snapshot) -> None:
        """Show a partial snapshot. If a network is named, the others in its clusters are left out."""
        with self._draw() as printer:
            print_progress(printer, snapshot, name)

    @contextmanager
    def _draw(self) -> Iterator[TextStream]:
        from rich.text import Text

        frame = io.StringIO()
        printer = replace(self._printer, stream=frame)
        printer.unicode = self._printer.unicode
        yield printer
        self._lines.show(Text.from_ansi(frame.getvalue().rstrip()))


@contextmanager
def open_preview(colour: str) -> Iterator[StatusPreview | None]:
    """Yield a preview on stderr, or None if stderr is not a terminal."""
    if not is_terminal(sys.stderr) or is_dumb(os.environ):
        yield None
        return
    from rich.console import Console
    from rich.text import Text

    from bevel_tui.cli.output.transient_lines import TransientLines

    lines = TransientLines(Console(stderr=True), keeps_stdout=True)
    lines.start()
    try:
        lines.show(Text("Reading the clusters ..."))
        yield StatusPreview(lines, TextStream(sys.stderr, wants_colour(colour, sys.stderr, os.environ)))
    finally:
        lines.stop()


def print_pods(printer: TextStream, network: Network, pods: Mapping[str, Sequence[Pod]]) -> None:
    """Print how many pods are ready. How many there should be is not known yet."""
    _print_heading(printer, network.name, network.platform.type, _NO_VERDICT)
    rows = []
    for organization in network.organizations:
        count = f"{count_ready_pods(pods[organization.name])[0]}/?" if organization.name in pods else ""
        rows.append(_list_cells(printer, organization.name, organization.cluster, count))
    print_table(printer, rows)
    printer.start_section(("Waiting for the clusters ...", "dim"))


def print_progress(printer: TextStream, snapshot: Snapshot, name: str | None = None) -> None:
    """Print what a partial snapshot proves about the named network, or about all."""
    from bevel_tui.records.findings import Diagnosis
    from bevel_tui.views.snapshots.one_network import select_network

    snapshot, _ = select_network(snapshot, Diagnosis(), name)
    for network in snapshot.networks:
        _print_network(printer, snapshot, network)
        printer.line("")
    printer.line((f"Waiting for {describe_pending(snapshot)} ...", "dim"))


def describe_pending(snapshot: Snapshot) -> str:
    """Return what the command is waiting for."""
    from bevel_tui.diagnosis.health.evaluate import evaluate_health
    from bevel_tui.diagnosis.health.model import join_node_names

    connecting = [cluster.cluster for cluster in snapshot.clusters if cluster.access.state == "connecting"]
    if connecting or not snapshot.networks:
        return f"the API server of {join_names(connecting, most=3)}" if connecting else "the clusters"
    healths = [evaluate_health(snapshot, network) for network in snapshot.networks]
    unasked = [state for health in healths for state in health.nodes if state.unasked and not state.answers]
    if unasked:
        return f"{join_node_names(unasked)} to respond"
    checked = {check.cluster for check in snapshot.checks}
    unchecked = [cluster.cluster for cluster in snapshot.clusters if cluster.cluster not in checked]
    if unchecked:
        return f"the reachability checks in {join_names(unchecked, most=3)}"
    return "logs and metrics"


def _print_network(printer: TextStream, snapshot: Snapshot, network: NetworkFacts) -> None:
    from bevel_tui.diagnosis.health.evaluate import evaluate_health
    from bevel_tui.records.findings import Diagnosis
    from bevel_tui.views.snapshots.overview import overview

    health = evaluate_health(snapshot, network)
    is_read = all(cluster.access.state != "connecting" for cluster in snapshot.clusters)
    has_outage = health.answer != "unknown" and (health.stopped or health.blocked or health.broken_links)
    _print_heading(printer, network.name, network.platform, health.sentence if is_read and has_outage else _NO_VERDICT)
    rows = []
    for cluster in overview(snapshot, Diagnosis()).clusters:
        for row in cluster.organizations:
            if row.place.network == network.name and row.place.organization:
                count = f"{row.pods[0]}/{row.pods[1]}" if row.pods[1] else ""
                cells = _list_cells(printer, row.place.organization, cluster.cluster, count)
                cells["BLOCK"] = ("" if row.height is None else f"{row.height:,}", "")
                cells["GATEWAY"] = (", ".join(cluster.addresses), "")
                rows.append(cells)
    print_table(printer, rows)


def _print_heading(printer: TextStream, name: str, platform: str, ledger: str) -> None:
    printer.line("Network ", (name, "bold"), f" ({platform})" if platform else "")
    printer.line(("Ledger", "bold"), "  ", ledger, hang=8)


def _list_cells(printer: TextStream, organization: str, cluster: str, pods: str) -> dict[str, Span]:
    return {
        "ORGANIZATION": (organization, ""),
        "CLUSTER": (cluster, ""),
        "STATE": (printer.sign("waiting")[0].strip(), "dim"),
        "PODS": (pods, ""),
    }
