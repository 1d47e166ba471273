"""The state of a peer or an orderer in each of its channels. Pure.

A peer forgets another one 25 seconds after its last sign of life, and updates its count every 5 seconds
[hyperledger/fabric: gossip/gossip/channel/channel.go]. An orderer without a leader reports 0 active consenters, and a follower
repeats its leader's number [orderer/consensus/etcdraft/tracker.go].
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace

from bevel_tui.platforms.common.node_metrics import NodeMetrics, Program
from bevel_tui.platforms.fabric.health import channel_agreement
from bevel_tui.platforms.fabric.health.channel_agreement import CONSENTERS, FIRST, FIRST_AT, KNOWN_PEERS, LAST, LAST_AT
from bevel_tui.platforms.fabric.health.relay import describe_relay
from bevel_tui.platforms.fabric.names import chaincodes
from bevel_tui.records.network import Network
from bevel_tui.records.snapshot import LedgerFigures


def describe_metrics(network: Network) -> NodeMetrics:
    """The operations services of peers and orderers."""
    return NodeMetrics(
        port=9443,
        roles=frozenset({"peer", "orderer"}),
        read_page=_read_page,
        read_facts=_read_facts,
        foreign_contracts=frozenset(one.name for one in chaincodes(network) if one.external and one.external.address),
        other_programs=(
            Program("chaincode", "chaincode", 9999),
            # the welcome message needs no login. A peer's /healthz asks CouchDB, too
            Program("CouchDB", "peer", 5984, "/", container="couchdb", witness="ops"),
        ),
        client_endpoint="grpc",
        relay=describe_relay(network),
    )


def _read_page(page: str, node: LedgerFigures) -> list[LedgerFigures]:
    facts = {
        LAST: channel_agreement.read_heights(page),
        KNOWN_PEERS: channel_agreement.read_known_peers(page),
        CONSENTERS: channel_agreement.read_consenters(page),
    }
    return _read_facts(facts, node)


def _read_facts(facts: Mapping[str, str], node: LedgerFigures) -> list[LedgerFigures]:
    lengths, known_peers, consenters = (
        dict(entry.rsplit(":", 1) for entry in facts.get(name, "").split()) for name in (LAST, KNOWN_PEERS, CONSENTERS)
    )
    all_figures = []
    for channel in sorted({*lengths, *consenters}):
        figures = replace(
            node,
            channel=channel,
            asked=float(facts.get(LAST_AT, node.asked)),
            height=int(lengths[channel]) - 1 if channel in lengths else None,
            peers=int(known_peers[channel]) if channel in known_peers else None,
        )
        if FIRST in facts and facts[FIRST] == facts[LAST]:
            figures = replace(figures, since=figures.asked - float(facts[FIRST_AT]))
        if channel in consenters:
            leads, active, size = map(int, consenters[channel].split("/"))
            others = max(active - 1, 0) if size > 1 else None
            figures = replace(figures, has_leader=bool(leads or active), peers=others)
        all_figures.append(figures)
    return all_figures
