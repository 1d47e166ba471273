"""Simulates the Jobs of `besu.membership_chart`, which announce nodes, admit them, and connect to partners."""

from __future__ import annotations

import json
from collections import Counter
from dataclasses import dataclass, field
from itertools import product
from typing import Any

from bevel_tui.platforms.besu.membership_chart import NODES_KEY
from bevel_tui.records.objects import JsonView
from bevel_tui.sandbox.ledgers.ethereum.programs import call_node_rpc
from bevel_tui.sandbox.workloads.fake_containers import PodContext

_POLL_SECONDS = 2.0
_TOLERATED_BLOCKS = 10
_RECONNECT_PASSES = 16

Node = dict[str, Any]


def _call(context: PodContext, url: str, method: str, *params: object) -> Any:
    return JsonView(call_node_rpc(context, url, method, *params)).value("result")


async def _read_text(context: PodContext, name: str, key: str, default: str = "") -> str:
    return (await context.read_value("ConfigMap", name, key, quiet=True)).decode() or default


async def _write_nodes(context: PodContext, name: str, nodes: list[Node], *marks: str) -> None:
    data = {NODES_KEY: json.dumps(nodes), **dict.fromkeys(marks, "yes")}
    if await context.read("ConfigMap", name, quiet=True) is None:
        await context.write("ConfigMap", name, data)
    else:
        await context.replace(name, data)


async def _describe_nodes(context: PodContext) -> list[Node] | None:
    peers = json.loads(await _read_text(context, "besu-peers", "static-nodes.json", "[]"))
    nodes = []
    for node in json.loads(context.env["NODES"]):
        address = await _read_text(context, node["addressMap"], "address")
        enode = next((peer for peer in peers if f"@{node['host']}:" in peer), None)
        if node["isWanted"] and not (address and enode):
            return None
        if address:
            nodes.append({"name": node["name"], "address": f"0x{address.removeprefix('0x')}", "enode": enode})
    return nodes


async def announce(context: PodContext) -> None:
    """Write the organization's nodes to a ConfigMap once its validators have synced the ledger, or early."""
    await context.log_and_flush("Waiting for the keys of the nodes.")
    while (nodes := await _describe_nodes(context)) is None:
        await context.world.clock.sleep(_POLL_SECONDS)
    is_early = bool(context.env.get("IS_EARLY"))
    if is_early:
        nodes = [{**node, "isEarly": True} for node in nodes]
    for url in () if is_early else context.env.get("SYNCED_URLS", "").split():
        await context.log_and_flush(
            f"Waiting until {url} has the ledger. It must reach the p2p ports of the founder's nodes."
        )
        while _call(context, url, "eth_blockNumber") in (None, "0x0"):
            await context.world.clock.sleep(_POLL_SECONDS)
    await _write_nodes(context, context.env["ANNOUNCEMENT"], nodes, context.env["SET_NAME"])


async def _list_nodes(context: PodContext) -> list[Node]:
    known = json.loads(await _read_text(context, context.env["KNOWN"], NODES_KEY, "[]"))
    wanted = []
    others = []
    for source in json.loads(context.env["SOURCES"]):
        announced = {node["name"]: node for node in json.loads(context.env[source["variable"]] or "[]")}
        missing = [name for name in source["hosts"] if name not in announced]
        if missing:
            raise context.fail(f"jq: error: no organization has announced {', '.join(missing)}")
        wanted += [{**announced.pop(name), "isWanted": True} for name in source["hosts"]]
        others += [{**node, "enode": None} for node in announced.values()]
    unwanted = [{**node, "isWanted": False} for node in (*others, *known)]
    return list({node["address"]: node for node in (*unwanted, *wanted)}.values())


async def _store_nodes(context: PodContext, nodes: list[Node], pending: list[Node]) -> bool:
    retained = [node for node in nodes if node["isWanted"] or node in pending]
    keys = {node["enode"].partition("@")[0] for node in nodes if node["enode"]}

    def update_peers(data: dict[str, str]) -> dict[str, str]:
        others = {peer for peer in json.loads(data["static-nodes.json"]) if peer.partition("@")[0] not in keys}
        peers = sorted(others | {node["enode"] for node in retained if node["enode"]})
        return {**data, "static-nodes.json": json.dumps(peers)}

    if not await context.edit("besu-peers", update_peers):
        return False
    await _write_nodes(context, context.env["KNOWN"], retained)
    return True


@dataclass(slots=True)
class _Candidates:
    """Tracks which nodes have seen which early validators at their head, by URL and address."""

    context: PodContext
    synced: set[tuple[str, str]] = field(default_factory=set)
    lagging_passes: Counter[tuple[str, str]] = field(default_factory=Counter)

    def check(self, url: str, candidates: list[Node], voters: list[Node]) -> None:
        """Look at the candidates' heads, if the node at `url` is one of the `voters`."""
        own_key = str(_call(self.context, url, "net_enode")).partition("@")[0]
        if not any(str(voter["enode"]).startswith(f"{own_key}@") for voter in voters):
            return
        peers = {peer["id"]: JsonView(peer) for peer in _call(self.context, url, "admin_peers") or ()}
        for candidate in candidates:
            pair = (url, candidate["address"])
            peer = peers.get(candidate["enode"].replace("enode://", "0x").partition("@")[0])
            if peer is None:
                self.synced.discard(pair)
            elif pair in self.synced or self._is_near_head(url, peer.text("protocols", "eth", "head")):
                self.synced.add(pair)
            else:
                self.lagging_passes[pair] += 1
                if self.lagging_passes[pair] % _RECONNECT_PASSES == 0:
                    _call(self.context, url, "admin_removePeer", candidate["enode"])

    def _is_near_head(self, url: str, block_hash: str) -> bool:
        block = _call(self.context, url, "eth_getBlockByHash", block_hash, False)
        number = int(block["number"], 16) if block else 0
        return number > 0 and number + _TOLERATED_BLOCKS >= int(_call(self.context, url, "eth_blockNumber"), 16)


async def admit(context: PodContext) -> None:
    """Add peers to the organization's nodes, and make those nodes vote until the validator set matches the preset."""
    nodes = await _list_nodes(context)
    urls = context.env["URLS"].split()
    vote = context.env.get("VOTE_METHOD")
    stored = None
    candidates = _Candidates(context)
    while True:
        responses = (_call(context, url, context.env["LIST_METHOD"], "latest") for url in urls)
        validators = next(filter(None, responses), None)
        pending = [
            node
            for node in nodes
            if (vote or not node["isWanted"])
            and (validators is None or (node["address"] in validators) != node["isWanted"])
        ]
        if pending != stored and await _store_nodes(context, nodes, pending):
            stored = pending
            changes = ", ".join(f"{'add' if node['isWanted'] else 'remove'} {node['name']}" for node in pending)
            count = f"{len(nodes) - len(pending)} of {len(nodes)}"
            waiting = f"Waiting for votes, one in each block: {count} nodes are settled. Still to {changes}."
            await context.log_and_flush(waiting if pending else "The nodes are those of the preset.")
        early = [node for node in pending if node["isWanted"] and node.get("isEarly")]
        voters = [node for node in nodes if node["address"] in (validators or ())]
        for url in urls:
            if early:
                candidates.check(url, early, voters)
            for node in nodes:
                if node["isWanted"]:
                    _call(context, url, "admin_addPeer", node["enode"])
                if vote and (node not in early or (url, node["address"]) in candidates.synced):
                    _call(context, url, vote, node["address"], node["isWanted"])
        if stored == []:
            return
        await context.world.clock.sleep(_POLL_SECONDS)


async def connect_partners(context: PodContext) -> None:
    """Replace the external nodes in the list of peers, and report the progress of the sync for a limited time."""
    enodes = json.loads(context.env["ENODES"])
    clock = context.world.clock

    def update_peers(data: dict[str, str]) -> dict[str, str]:
        others = [peer for peer in json.loads(data["static-nodes.json"]) if not peer.endswith(context.env["MARK"])]
        return {**data, "static-nodes.json": json.dumps(sorted({*others, *enodes}))}

    while not await context.edit("besu-peers", update_peers):
        await clock.sleep(_POLL_SECONDS)
    urls = context.env["URLS"].split()
    for url, enode in product(urls, enodes):
        while _call(context, url, "admin_addPeer", enode) is None:
            await clock.sleep(_POLL_SECONDS)
    deadline = clock.now() + int(context.env["SYNC_SECONDS"])
    for url in urls:
        while clock.now() < deadline and (progress := _describe_unfinished_sync(context, url)):
            await context.log_and_flush(progress)
            await clock.sleep(_POLL_SECONDS)


def _describe_unfinished_sync(context: PodContext, url: str) -> str:
    name = url.partition("besu-node-")[2].partition(".")[0]
    height = int(_call(context, url, "eth_blockNumber") or "0x0", 16)
    if sync := _call(context, url, "eth_syncing"):
        target = int(sync["highestBlock"], 16)
        return f"{name} is syncing: block {height} of {target} ({100 * height // target}%)."
    return "" if height else f"{name} is waiting for a peer that has the chain."
