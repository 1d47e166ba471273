"""Show partial results on the terminal while `status` or `diagnose` runs, until the final result replaces them.

The preview shows counts and outages, but never reports success, because the checks have not finished.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import TYPE_CHECKING

from bevel_tui.cli.output.text_stream import is_dumb, is_terminal
from bevel_tui.text.display.state_labels import clean
from bevel_tui.text.enumerations import join_names

if TYPE_CHECKING:
    from bevel_tui.records.snapshot import NetworkFacts, Snapshot


@contextmanager
def open_preview(network: str | None) -> Iterator[Callable[[Snapshot], None] | None]:
    """Yield a function that shows a partial snapshot on stderr, or None if stderr is not a terminal.

    If a `network` is named, the others in its clusters are left out.
    """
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
        yield lambda snapshot: lines.show(Text("\n".join(map(clean, describe_progress(snapshot, network)))))
    finally:
        lines.stop()


def describe_progress(snapshot: Snapshot, name: str | None = None) -> Iterator[str]:
    """Yield the progress lines for a partial snapshot, about the named network or all."""
    from bevel_tui.records.findings import Diagnosis
    from bevel_tui.views.snapshots.one_network import select_network

    snapshot, _ = select_network(snapshot, Diagnosis(), name)
    for network in snapshot.networks:
        yield from _describe_network(snapshot, network)
    yield f"Waiting for {_describe_pending(snapshot)} ..."


def _describe_pending(snapshot: Snapshot) -> str:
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


def _describe_network(snapshot: Snapshot, network: NetworkFacts) -> Iterator[str]:
    from bevel_tui.diagnosis.health.evaluate import evaluate_health

    health = evaluate_health(snapshot, network)
    is_read = all(cluster.access.state != "connecting" for cluster in snapshot.clusters)
    has_outage = health.answer != "unknown" and (health.stopped or health.blocked or health.broken_links)
    yield f"Network {network.name} ({network.platform})"
    yield f"Ledger  {health.sentence if is_read and has_outage else 'querying nodes ...'}"
    for cluster in snapshot.clusters:
        if cluster.cluster in network.clusters:
            states = [state.state for state in health.nodes if state.cluster == cluster.cluster]
            count = f"{states.count('ready')} of {len(states)} ledger nodes ready"
            yield f"  {cluster.cluster}: {count if cluster.access.state == 'ok' else cluster.access.state}"
