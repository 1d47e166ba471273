"""Generates Fabric and Besu networks with broken parts, and some of the evidence that these parts would leave.

The model is independent of the diagnosis: a connection passes a list of parts, and fails at the first broken one.
"""

from __future__ import annotations

import random
from dataclasses import replace
from itertools import permutations

from bevel_tui.reachability.trace.explain import attach_trace
from bevel_tui.reachability.trace.hops import evaluate_hop
from bevel_tui.records.checks import HOST_FACT, CheckResult
from bevel_tui.records.measurements import ConnectionCounts, Measurements
from bevel_tui.records.snapshot import ProcessQueryResult
from bevel_tui.records.trace import UNCONNECTED, HopAttempt, PathFacts, PathTrace
from tests.diagnosis.ledger_snapshots import (
    JUST_NOW,
    NOW,
    besu_pages,
    describe_network,
    fabric_pages,
    per_cluster,
    take_snapshot,
)

MEMBERS = (("maker", "east", 1, 1), ("carrier", "west", 1, 1), ("store", "north", 1, 1))
ADDRESSES = {"east": "203.0.113.1", "west": "203.0.113.2", "north": "203.0.113.3"}
HOPS = ("address", "node-port", "gateway", "pod")
#: what a client sees if a part is broken. A slow program completes handshakes, and only delays relayed queries.
SYMPTOMS = {
    "dns": "no-record", "client": "timeout", "link": "timeout", "address": "timeout", "node-port": "timeout",
    "gateway": "refused", "pod": "closed", "certificate": "certificate", "program": "ok",
}  # fmt: skip
#: how a Fabric peer reports each outcome
ERRORS = {
    "no-record": "dial tcp: lookup {host} on 10.96.0.10:53: no such host",
    "timeout": "dial tcp {address}:443: i/o timeout",
    "refused": "dial tcp {address}:443: connect: connection refused",
    "closed": "Client TLS handshake failed after 1ms with error: EOF remoteaddress={address}:443",
    "certificate": "Client TLS handshake failed after 2ms with error: x509: unknown authority remoteaddress={address}:443",
    "silent": "no response within 5 s",
}
_PROBE_WORDS = {"no-record": "missing - -", "timeout": "ok timeout -", "refused": "ok refused -"}


def list_parts(origin, cluster):
    """Return everything that a request depends on, in order."""
    in_cluster = ((part, cluster) for part in (*HOPS, "certificate", "program"))
    return [("dns", origin), ("client", origin), ("link", origin, cluster), *in_cluster]


def connect(broken, parts):
    return next((SYMPTOMS[part[0]] for part in parts if part in broken), "ok")


def list_peers(network):
    """Return, for each cluster, the endpoint that its clients use."""
    nodes = (one for one in network.endpoints if one.release.startswith(("peer0", "member")))
    return {one.cluster: one for one in nodes if one.id.endswith(("/grpc", "/rpc"))}


def check_from_here(broken, peer, is_seen=lambda: True):
    parts = list_parts("here", peer.cluster)
    outcome = connect(broken, parts)
    address = f"{ADDRESSES[peer.cluster]}:{peer.port}"
    target = f"{peer.host}:{peer.port}"
    results = [CheckResult(id="tcp-connect", cluster=peer.cluster, target=address, status="ok", summary="tested")]
    if outcome == "no-record":
        return [results[0].model_copy(update={"id": "dns-resolves", "target": peer.host, "status": "failed"})]
    if outcome not in UNCONNECTED:
        results.append(results[0].model_copy(update={"id": "tls-handshake", "target": target}))
    if outcome == "ok":
        return results
    hops = [evaluate_hop("address", address, [HopAttempt("here", address, outcome)])]
    for hop in HOPS[1:]:
        rest = parts[parts.index((hop, peer.cluster)) :]
        is_serving = (hop, peer.cluster) not in broken if hop == "gateway" else None
        sender = "here" if hop == "node-port" else "forward"
        attempt = HopAttempt(sender, f"{hop}:1", connect(broken, rest), "n1", is_serving)
        hops.append(evaluate_hop(hop, hop, [attempt] if is_seen() else []))
    code = f"{results[-1].id[:3]}-{outcome.replace('certificate', 'other-ca')}"
    failure = results[-1].model_copy(update={"status": "failed", "code": code})
    facts = PathFacts(peer.gateway, f"{peer.service_namespace}/{peer.release}")
    trace = PathTrace(peer.host, peer.cluster, outcome, tuple(hops), facts)
    skipped = results[0].model_copy(update={"id": "protocol", "target": target, "status": "skipped"})
    return [*results[:-1], attach_trace(failure, trace, None), skipped]


def probe(origin, peer, outcome="ok"):
    return CheckResult(
        id="cluster-path", category="clusters", cluster=peer.cluster, vantage=origin, target=f"{origin} -> {peer.cluster}",
        status="ok" if outcome == "ok" else "failed", summary="tested",
        facts={HOST_FACT + peer.host: _PROBE_WORDS.get(outcome, f"ok ok {outcome}")},
    )  # fmt: skip


def add_relay(snapshot, sender, partner, error="", state=""):
    state = state or ("silent" if error else "answers")
    answer = ProcessQueryResult(snapshot.networks[0].name, sender, "peer0", "peer", state, error, "None/0", partner)
    return replace(snapshot, answers=(*snapshot.answers, answer))


def add_log_line(snapshot, peer, error):
    logs = snapshot.cluster(peer.cluster).logs
    key = f"{peer.service_namespace}/fabric-peernode-peer0-0/peer0"
    return _replace_fields(snapshot, peer.cluster, logs={**logs, key: (*logs.get(key, ()), f"{JUST_NOW} WARN {error}")})


def add_sockets(snapshot, origin, cluster, counts):
    connections = {**snapshot.cluster(origin).measurements.connections, ADDRESSES[cluster]: counts}
    return _replace_fields(snapshot, origin, measurements=Measurements(connections=connections))


def _replace_fields(snapshot, cluster, **fields):
    clusters = (replace(one, **fields) if one.cluster == cluster else one for one in snapshot.clusters)
    return replace(snapshot, clusters=tuple(clusters))


class BrokenNetwork:
    """A `snapshot`, its `broken` parts, and the `working` parts that a current, new connection was seen to pass."""

    def __init__(self, seed):
        self._chance = random.Random(seed)
        self.ledger = self._chance.choice(("fabric", "fabric", "besu"))
        network = describe_network(self.ledger, *MEMBERS[: self._chance.choice((2, 3))])
        self._peers = list_peers(network)
        paths = [*(("here", name) for name in self._peers), *permutations(self._peers, 2)]
        parts = {part for path in paths for part in list_parts(*path)} - {("client", name) for name in self._peers}
        self.broken = set(self._chance.sample(sorted(parts), self._chance.choice((1, 2))))
        self.working = set()
        self.snapshot = take_snapshot(network, self._write_metrics())
        for origin, cluster in paths:
            self._test_path(origin, cluster)
            if origin != "here":
                self._observe_node(origin, cluster)

    def connect(self, origin, cluster):
        return connect(self.broken, list_parts(origin, cluster))

    def _is_seen(self):
        return self._chance.random() < 0.7

    def _write_metrics(self):
        """Nodes stay connected while either side can dial, and may keep their old connections even if neither can."""
        has_noticed = self._is_seen()
        partners = dict.fromkeys(self._peers, 0)
        for first, second in permutations(self._peers, 2):
            outcomes = {self.connect(first, second), self.connect(second, first)}
            partners[first] += not has_noticed or bool(outcomes & {"ok", "certificate"})
        if self.ledger == "fabric":
            return fabric_pages(partners, per_cluster(3, 3, 3))
        ages = {name: 1 if count else 300 for name, count in partners.items()}
        return besu_pages({name: 1 + 2 * count for name, count in partners.items()}, ages)

    def _test_path(self, origin, cluster):
        """Add a current test, or one from before the fault, or none."""
        is_current = self._is_seen()
        if not is_current and self._is_seen():
            return
        broken = self.broken if is_current else set()
        # A probe pod does not verify certificates.
        parts = list_parts(origin, cluster)[: -1 if origin == "here" else -2]
        outcome = connect(broken, parts)
        peer = self._peers[cluster]
        results = check_from_here(broken, peer, self._is_seen) if origin == "here" else [probe(origin, peer, outcome)]
        age = 0 if is_current else self._chance.choice((11, 120))  # the logged errors are 10 seconds old
        dated = (one.model_copy(update={"checked_at": NOW - age}) for one in results)
        self.snapshot = replace(self.snapshot, checks=(*self.snapshot.checks, *dated))
        if is_current and outcome == "ok":
            self.working.update(parts)

    def _observe_node(self, origin, cluster):
        sender, target = self._peers[origin], self._peers[cluster]
        outcome = self.connect(origin, cluster)
        names = {"address": ADDRESSES[cluster], "host": target.host}
        if outcome == "timeout" and self._is_seen():
            self.snapshot = add_sockets(self.snapshot, origin, cluster, ConnectionCounts(1, 1, (target.port,)))
        if self.ledger != "fabric":
            return
        if outcome != "ok" and self._is_seen():
            self.snapshot = add_log_line(self.snapshot, sender, ERRORS[outcome].format(**names))
        if outcome == "timeout":  # an open connection may survive, or hang
            outcome = self._chance.choice(("timeout", "ok", "silent"))
        if outcome == "ok" and ("program", cluster) in self.broken:
            outcome = "silent"
        if self._is_seen():
            error = ERRORS.get(outcome, "").format(**names)
            self.snapshot = add_relay(self.snapshot, sender.organization, target.organization, error)
