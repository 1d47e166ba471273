"""Adds the nodes' counters of client requests to ledger snapshots, and defines the expected verdicts."""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.clusters.nodes.node_samples import add_recent_counts
from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.diagnosis.relations.ledger_nodes import read_shape
from bevel_tui.records.snapshot import ChangedObject
from tests.diagnosis.ledger_snapshots import NOW

WELL, DOUBTED, BLOCKED = ("ok", "yes", ""), ("warning", "yes", ""), ("failed", "yes", "carrier")


def write_calls(method, waiting=0, **codes):
    labels = f'method="{method}",service="gateway_Gateway"'
    lines = [f'grpc_server_unary_requests_completed{{code="{code}",{labels}}} {count}' for code, count in codes.items()]
    return "\n".join([*lines, f"grpc_server_unary_requests_received{{{labels}}} {sum(codes.values()) + waiting}\n"])


def write_sends(calls, **errors):
    lines = [f'besu_rpc_errors_count_total{{errorType="{name}",rpcMethod="eth_sendRawTransaction"}} {count}.0' for name, count in errors.items()]  # fmt: skip
    return "\n".join([*lines, f'besu_rpc_request_time_count{{methodName="eth_sendRawTransaction"}} {calls}'])


def add_request_counts(snapshot, node, *pages, seconds=6.0):
    """Give a node the counts of these pages, read `seconds` apart."""
    read_requests = read_shape(snapshot.networks[0].document).metrics.read_requests
    counts = [replace(one, asked=NOW) for one in read_requests(pages[0])]
    for number, page in enumerate(pages[1:], start=1):
        later = [replace(one, asked=NOW + number * seconds) for one in read_requests(page)]
        counts = list(map(add_recent_counts, later, counts))
    answers = (
        replace(a, requests=tuple(counts)) if f"{a.organization}/{a.node}" == node else a for a in snapshot.answers
    )
    return replace(snapshot, answers=tuple(answers))


def change(snapshot, kind, name, release):
    east, west = snapshot.clusters
    changed = ChangedObject(kind, "carrier-net", name, release, 1, ("data.X",))
    return replace(snapshot, clusters=(east, replace(west, changed=(changed,))))


def list_roots(snapshot):
    return [(root.code, root.severity) for root in diagnose(snapshot).roots]
