"""Tracks the state shared by simulated Besu and GoQuorum nodes: validators, blocks and connections.

A chain is identified by its genesis. It grows by one block per period of simulated time, as long as enough validators
are ready and connected: at least two thirds for QBFT and IBFT, or more than half for Clique. With GoQuorum's QBFT, the
period is the empty block period. A node receives blocks only from its peers and stores them in its volume. Nodes with
different rules do not exchange blocks.
"""

from __future__ import annotations

import contextlib
import hashlib
import json
import re
import secrets
import time
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, field
from functools import cache, lru_cache, partial
from typing import Any

from bevel_tui.platforms.besu.versions import requires_balance
from bevel_tui.platforms.common.versions.supported_node_versions import parse_version
from bevel_tui.platforms.ethereum.consensus_limits import quorum
from bevel_tui.platforms.ethereum.patch_names import BALANCE_CHECK_VARIABLE, PEERS_VARIABLE
from bevel_tui.platforms.ethereum.rpc_interfaces import (
    ADMINISTRATION_PORT,
    BESU_ALL_APIS,
    format_api_variables,
    read_apis,
)
from bevel_tui.records.objects import JsonView, MutableObject, Object, Pod
from bevel_tui.sandbox.ledgers.common.blocks import Blocks, Branch, NodeVolumes, SimulatedDatabase
from bevel_tui.sandbox.ledgers.common.download_speed import DownloadSpeed
from bevel_tui.sandbox.ledgers.ethereum import accounts, managers, pool, transactions
from bevel_tui.sandbox.ledgers.ethereum.database_log import encode_besu_log, encode_geth_log
from bevel_tui.sandbox.ledgers.ethereum.partner_chain import INITIAL_HEIGHT, VOLUME, PartnerChain, parse_joined
from bevel_tui.sandbox.ledgers.ethereum.programs import NodeKey, extra_data, key_of, parse_integer, validators_of
from bevel_tui.sandbox.ledgers.ethereum.rule_changes import RuleClock
from bevel_tui.sandbox.ledgers.ethereum.turns import Turns
from bevel_tui.sandbox.ledgers.ethereum.votes import Tally
from bevel_tui.sandbox.workloads.fake_probe_pod import INSIDE, InClusterFaults
from bevel_tui.sandbox.workloads.jobs import is_ready
from bevel_tui.sandbox.workloads.load_balancer_ranges import is_dropped
from bevel_tui.sandbox.workloads.service_backends import Unreachable, resolve_in_cluster
from bevel_tui.sandbox.workloads.shared_state import Component, Site, World

_PEERS = "besu-peers"
#: The minimum time for which connections are cached, in simulated seconds.
_MIN_CACHE_SECONDS = 1.0
#: Computing connections takes quadratic time, so they are cached for at least this multiple of the time it took.
_CACHE_TIME_FACTOR = 10
#: How far the fault `future-block` dates a block ahead, in real seconds.
_FUTURE_SECONDS = 600
_ENODE = re.compile(r"enode://([0-9a-fA-F]{128})@([^:?]+):(\d+)")
#: Looks up the component behind a gateway address and port.
_Route = Callable[[str, int], Component | None]


@lru_cache(maxsize=512)
def _parse_key(private: str) -> NodeKey | None:
    try:
        return key_of(private)
    except Exception:  # A node without a valid key is ignored.
        return None


@lru_cache(maxsize=64)
def _parse_genesis(text: str) -> tuple[dict[str, Any], frozenset[str]]:
    try:
        genesis = json.loads(text)
        if joined := parse_joined(text):
            fields = joined.normalized
            config = {**fields["config"], "chainId": joined.chain_id}
            genesis |= {
                "config": config,
                "timestamp": hex(fields.get("timestamp", 0)),
                "extraData": f"0x{fields['extradata']}",
            }
        return genesis, frozenset(validators_of(genesis))
    except ValueError:
        return {}, frozenset()


@lru_cache(maxsize=64)
def _identify_chain(text: str) -> str:
    """Return the hash that identifies a chain, computed from its genesis regardless of whitespace."""
    if joined := parse_joined(text):
        return joined.identity
    with contextlib.suppress(ValueError):
        text = json.dumps(json.loads(text), sort_keys=True)
    return hashlib.sha256(text.encode()).hexdigest()


@lru_cache(maxsize=256)
def _read_apis(settings: bytes, port: int) -> frozenset[str] | None:
    return read_apis(settings.decode(errors="replace"), port)


@lru_cache(maxsize=256)
def _parse_static_nodes(text: bytes) -> tuple[str, ...]:
    try:
        return tuple(str(entry) for entry in json.loads(text or b"[]"))
    except ValueError:
        return ()


@dataclass(frozen=True, slots=True)
class SimulatedNode:
    """A running node, with the files that were mounted when it started."""

    site: Site
    pod: Object
    key: NodeKey
    genesis: str
    static: tuple[str, ...]
    #: The contents of Besu's config.toml.
    config: bytes = b""

    @property
    def command(self) -> str:
        """The script that starts the node."""
        return "\n".join(self.pod["spec"]["containers"][0].get("args") or ())

    def serves(self, method: str, port: int) -> bool:
        """Return whether the API that provides `method` is enabled on `port`."""
        api = method.partition("_")[0]
        if port == ADMINISTRATION_PORT:  # GoQuorum serves all APIs on its socket
            return not self.config or api.upper() in BESU_ALL_APIS
        overrides = format_api_variables(self.pod["spec"]["containers"][0].get("env") or ())
        apis = _read_apis(overrides.encode() + (self.config or self.command.encode()), port)
        return apis is None or api in apis

    @property
    def chain(self) -> str:
        """The hash that identifies the node's chain."""
        return _identify_chain(self.genesis)


@dataclass(slots=True)
class SentTransaction:
    """A transaction that was sent to a node.

    `content` is its JSON form, and `volume` is the receiving node's volume.
    """

    content: dict[str, object]
    volume: str
    #: The simulated time at which the node received it.
    arrival: float = 0.0
    #: The branch and number of the block that includes the transaction, or None while it is pending.
    place: tuple[Branch, int] | None = None


@dataclass(frozen=True, slots=True)
class _NodeGroup:
    """A group of connected nodes with the same rules.

    `addresses` contains the addresses of all nodes, while `voters` excludes the nodes that an injected fault keeps from
    voting, and maps each address to its volume.
    """

    volumes: frozenset[str]
    addresses: frozenset[str]
    voters: dict[str, str]
    rules: dict[str, int]
    has_partner: bool


@dataclass(slots=True)
class _Connections:
    """A cached snapshot of the running nodes and their connections, valid until the simulated time `expires`."""

    expires: float = -1.0
    nodes: list[SimulatedNode] = field(default_factory=list)
    #: Maps a node's public key to its connected peers.
    peers: dict[str, list[SimulatedNode]] = field(default_factory=dict)
    #: The node groups of each chain, computed on first use.
    groups: dict[str, list[_NodeGroup]] = field(default_factory=dict)


class Ledger:
    """The state of all Ethereum chains in the sandbox."""

    def __init__(self, world: World) -> None:
        self.world = world
        self._blocks: dict[str, Blocks] = {}
        self._volumes = NodeVolumes()
        self._tallies: dict[str, Tally] = {}
        self.rule_clock = RuleClock()
        self.partners = PartnerChain()
        #: Transactions by chain and hash, in order of arrival.
        self._sent: dict[str, dict[str, SentTransaction]] = {}
        #: Indexes of `_sent`: the pending transactions by chain, and the hashes of the others by chain and block.
        self._pending: dict[str, list[SentTransaction]] = {}
        self._mined: dict[tuple[str, int], list[str]] = {}
        #: The number and Unix time of each block with transactions, by chain.
        self._mined_times: dict[str, list[tuple[int, int]]] = {}
        self._hogs: dict[str, pool.GasHog] = {}
        #: The Unix time of the newest block, for each chain that has stopped because that is in the future.
        self._future_times: dict[str, int] = {}
        #: The key of every node that has run, by address.
        self._keys: dict[str, NodeKey] = {}
        self._connections = _Connections()
        self._ready_pods: set[str] = set()
        #: The genesis of each ready node, by pod UID. A pod's mounts are already gone when its deletion is reported.
        self._node_pods: dict[str, str] = {}
        #: The addresses that each static peer's host resolved to when the node started, by pod UID and host.
        self._resolved: dict[str, dict[str, frozenset[str]]] = {}
        #: The enodes added with admin_addPeer, by pod UID.
        self._added: dict[str, dict[str, None]] = {}
        #: The block that a peer had at its last handshake with a node, by the public keys of the node and the peer.
        self._handshake_heights: dict[tuple[str, str], int] = {}
        world.ledgers[Ledger] = self
        world.rpc = partial(answer, self)
        world.active_faults.listeners.append(self._reconnect)
        world.server_started = self.resolve_static_peers

    def watch(self, site: Site) -> None:
        """Update the chains whenever a node's pod changes, so that block heights stay correct when quorum is lost."""
        site.view.listen(["Pod"], self._on_pod_change)
        site.view.listen(["ConfigMap"], self._on_config_map_change)
        site.view.listen(["Service"], self._on_service_change)

    def _on_service_change(self, _change: str, _kind: str, service: MutableObject) -> None:
        if service["spec"].get("type") == "LoadBalancer":  # its source ranges may have changed
            self._reconnect()

    def _on_config_map_change(self, _change: str, _kind: str, config_map: MutableObject) -> None:
        if config_map["metadata"]["name"] in (INSIDE, _PEERS):  # the firewall, or the allowlist
            self._reconnect()

    def _reconnect(self) -> None:
        self._connections = _Connections()
        previous = self._node_pods
        self._node_pods = {node.pod["metadata"]["uid"]: node.genesis for node in self._find_connections().nodes}
        for genesis in {*previous.values(), *self._node_pods.values()}:
            self.update(genesis)

    def _on_pod_change(self, change: str, _kind: str, pod: Object) -> None:
        uid = pod["metadata"]["uid"]
        is_running = change != "DELETED" and is_ready(pod)
        if is_running == (uid in self._ready_pods):
            return
        self._ready_pods ^= {uid}
        if uid in self._node_pods or any(path.endswith("/genesis.json") for path in self.world.mounted.get(uid, ())):
            self._reconnect()
        elif Pod(pod).owner.kind != "Job":  # The pod could be a gateway.
            self._connections = _Connections()

    # ------------------------------------------------------------ nodes

    def nodes(self) -> Iterator[SimulatedNode]:
        """Yield every node whose pod is ready and whose P2P port is not hung."""
        for site, pod in self.world.list_pods():
            node = self.node(site, pod)
            if node is not None and is_ready(pod) and not self.world.active_faults.is_hung(site.name, pod, 30303):
                yield node

    def node(self, site: Site, pod: Object) -> SimulatedNode | None:
        """Return the node that runs in a pod, or None if there is no node or its key is invalid."""
        files = self.world.mounted.get(pod["metadata"]["uid"])
        if not files:
            return None
        files_by_name = {path.rpartition("/")[2]: data for path, data in files.items()}
        if "genesis.json" not in files_by_name or "nodekey" not in files_by_name:
            return None
        key = _parse_key(files_by_name["nodekey"].decode(errors="replace"))
        if key is None:
            return None
        static = _parse_static_nodes(files_by_name.get("static-nodes.json", b""))
        static += tuple(self._added.get(pod["metadata"]["uid"], ()))
        genesis = files_by_name["genesis.json"].decode(errors="replace")
        return SimulatedNode(site, pod, key, genesis, static, files_by_name.get("config.toml", b""))

    # ------------------------------------------------------------ chains

    def update(self, genesis: str) -> Blocks:
        """Sync every node of a chain with its peers and return the chain's blocks."""
        document = _parse_genesis(genesis)[0]
        chain = _identify_chain(genesis)
        tally = self._find_tally(genesis)
        blocks = self._blocks.setdefault(chain, Blocks(self.period(document)))
        known_groups = self._find_connections().groups
        if chain not in known_groups:
            known_groups[chain] = [self._describe_group(chain, nodes) for nodes in self._group_connected_nodes(chain)]
        groups = known_groups[chain]
        now = self.world.clock.now()
        if parse_joined(genesis):
            _follow_partners(blocks, groups, now)
            return blocks
        if blocks.front:
            newest = blocks.copy(next(iter(blocks.front)))[0].newest(now, blocks.period)
            tally.count_blocks(int(newest), {address for group in groups for address in group.addresses})
        quorum_size = quorum(
            len(tally.validators), "clique" if "clique" in JsonView(document).part("config") else "qbft"
        )
        volumes = []
        proposers = None
        for group in groups:
            voting = [volume for address, volume in group.voters.items() if address in tally.validators]
            if len(voting) < quorum_size or self._has_future_block(chain):
                volumes.append((group.volumes, False))
                continue
            ahead = _list_volumes_ahead(blocks, group.volumes, voting, quorum_size)
            proposers = frozenset(group.voters)
            volumes.append((group.volumes - ahead, True))
            if ahead:
                volumes.append((ahead, False))
            period = self.period(document, group.rules)
            if period != blocks.period:
                blocks.update((), now)  # Blocks up to now use the previous period.
                blocks.period = period
        blocks.update(volumes, now)
        if proposers and blocks.front:
            tally.turns.begin_era(blocks.copy(next(iter(blocks.front)))[1] + 1, tally.validators, proposers)
        return blocks

    def read_chains(self) -> Mapping[str, Blocks]:
        """Return the current blocks of every chain that has ever run, by the chain's hash."""
        self._reconnect()
        return self._blocks

    def read_rules(self, node: SimulatedNode) -> dict[str, int]:
        """Return the chain settings that are in effect on the node and differ from its genesis."""
        return self.rule_clock.read_rules(node.site, node.pod, node.key.public)

    def skip_to(self, moment: int) -> None:
        """Fast-forward the clock for rule changes to the Unix time `moment`."""
        self.rule_clock.skipped_to = max(self.rule_clock.skipped_to, moment)
        self._reconnect()

    def is_receiving_blocks(self, node: SimulatedNode) -> bool:
        """Return whether a node is connected to a quorum of validators that have the same rules."""
        blocks = self.update(node.genesis)
        return self._identify_volume(node.chain, node) in blocks.front

    def _identify_volume(self, chain: str, node: SimulatedNode) -> str:
        """Return the ID of the volume that holds a node's blocks."""
        database = SimulatedDatabase("database" if node.config else "geth/chaindata", partial(_generate_log, node))
        return self._volumes.identify(self._blocks[chain], node.site, node.pod, node.key.public, database)

    def _describe_group(self, chain: str, nodes: list[SimulatedNode]) -> _NodeGroup:
        self._keys.update((node.key.address, node.key) for node in nodes)
        voting = [node for node in nodes if not self.world.active_faults.is_stuck("vote", node.site.name, node.pod)]
        return _NodeGroup(
            volumes=frozenset(self._identify_volume(chain, node) for node in nodes),
            addresses=frozenset(node.key.address for node in nodes),
            voters={node.key.address: self._identify_volume(chain, node) for node in voting},
            rules=self.read_rules(nodes[0]),
            has_partner=any(map(self.list_external_peers, nodes)),
        )

    def _group_connected_nodes(self, chain: str) -> Iterator[list[SimulatedNode]]:
        """Yield the running nodes of a chain in groups that are connected and have the same rules."""
        connections = self._find_connections()
        remaining_nodes = {node.key.public: node for node in connections.nodes if node.chain == chain}
        while remaining_nodes:
            group = [remaining_nodes.popitem()[1]]
            rules = self.read_rules(group[0])
            for node in group:  # The list grows during the loop.
                group += [
                    remaining_nodes.pop(peer.key.public)
                    for peer in connections.peers[node.key.public]
                    if peer.key.public in remaining_nodes and self.read_rules(peer) == rules
                ]
            yield group

    def period(self, document: dict[str, object], changed_rules: dict[str, int] | None = None) -> float:
        """Return the interval between empty blocks, in seconds."""
        config = JsonView(document).part("config")
        for name in ("qbft", "ibft2", "ibft", "clique"):
            if name in config:
                engine_config = {**config[name], **(changed_rules or {})}
                return float(
                    engine_config.get("emptyblockperiodseconds") or engine_config.get("blockperiodseconds") or 5
                )
        return 5.0

    def current(self, genesis: str) -> frozenset[str]:
        """Return the chain's current validators, after applying all votes to the genesis validators."""
        self.update(genesis)
        return self._find_tally(genesis).validators

    def _find_tally(self, genesis: str) -> Tally:
        return self._tallies.setdefault(_identify_chain(genesis), Tally(_parse_genesis(genesis)[1]))

    def vote(self, node: SimulatedNode, candidate: str, join: bool) -> bool:
        """Queue a vote for the node to cast in its next blocks, and return False if the candidate's address is invalid.

        A node that is not a validator yet casts the vote after it becomes one. For GoQuorum, the sandbox counts votes
        immediately, although a real GoQuorum node also has to include them in blocks.
        """
        address = candidate.removeprefix("0x").lower()
        if not candidate.startswith("0x") or not re.fullmatch(r"[0-9a-f]{40}", address):
            return False
        self.update(node.genesis)  # Blocks up to now must not include this vote.
        tally = self._find_tally(node.genesis)
        tally.propose(node.key.address, address, join)
        if not node.config:
            tally.count_at_once()
        return True

    def add_peer(self, node: SimulatedNode, enode: str) -> bool:
        """Add a static peer and return whether it is new.

        The node connects to the peer shortly afterwards. The entry is lost when the node restarts.
        """
        if enode in node.static:
            return False
        self._added.setdefault(node.pod["metadata"]["uid"], {})[enode] = None
        return True

    def reconnect_peer(self, node: SimulatedNode, enode: str) -> bool:
        """Simulate admin_removePeer for a peer that is added again afterwards, which causes a new handshake."""
        for peer in self.peers(node):
            if peer.key.public in enode:
                self._handshake_heights[node.key.public, peer.key.public] = self.block_number(peer)
        return enode in node.static

    def read_peer_head(self, node: SimulatedNode, peer: SimulatedNode) -> str:
        """Return the hash of the block that `node` believes to be the newest of `peer`.

        Only validators are sure to announce blocks to it. Any other peer has first connected without blocks.
        """
        if peer.key.address in self.current(node.genesis):
            return self.block_hash(peer, self.block_number(peer))
        return self.block_hash(peer, self._handshake_heights.get((node.key.public, peer.key.public), 0))

    def chain_id(self, node: SimulatedNode) -> int:
        """Return the chain ID from the node's genesis."""
        return JsonView(_parse_genesis(node.genesis)[0]).number("config", "chainId", default=1337)

    def read_gas_limit(self, node: SimulatedNode) -> int:
        """Return the block gas limit from the node's genesis."""
        return parse_integer(str(_parse_genesis(node.genesis)[0].get("gasLimit", "0x0")), 0)

    def validators(self, node: SimulatedNode) -> list[str]:
        """Return the ``0x``-prefixed addresses of the chain's validators."""
        return [f"0x{address}" for address in sorted(self.current(node.genesis))]

    def _find_newest_block(self, node: SimulatedNode) -> tuple[Branch, int]:
        """Return the node's current branch and the number of its latest block."""
        self._mine_pending_transactions(node)
        branch, number = self.update(node.genesis).copy(self._identify_volume(node.chain, node))
        return branch, max(number - self.count_missing_blocks(node), 0)

    def _mine_pending_transactions(self, node: SimulatedNode) -> None:
        """Produce the next block at once if pending transactions on the node's chain have reached the validators."""
        pending = self._pending.get(node.chain)
        if not pending:
            return
        blocks = self.update(node.genesis)
        included = [sent for sent in pending if sent.volume in blocks.front and self._is_selected(node, sent)]
        if not included:
            return
        branch, newest = blocks.copy(included[0].volume)
        branch.made = newest + 1
        branch.changed = self.world.clock.now()
        self._mined_times.setdefault(node.chain, []).append((newest + 1, int(time.time())))
        for sent in included:
            sent.place = (branch, newest + 1)
            self._mined.setdefault((node.chain, newest + 1), []).append(str(sent.content["hash"]))
        self._pending[node.chain] = [sent for sent in pending if sent.place is None]

    def _is_selected(self, node: SimulatedNode, sent: SentTransaction) -> bool:
        """Return whether any validator would put a transaction into its next block."""
        addresses = self._find_tally(node.genesis).validators
        pods = [one.pod for one in self._find_connections().nodes if one.key.address in addresses]
        sender = str(sent.content["from"])
        if not pods or any(sender in pool.read_option(pod, "tx-pool-priority-senders").lower() for pod in pods):
            return True
        hog = self._hogs.get(node.chain)
        is_paid = int(str(sent.content["gasPrice"]), 16) >= min(map(pool.read_min_gas_price, pods))
        return is_paid and (hog is None or hog.last is not None)

    def list_pool(self, node: SimulatedNode) -> list[pool.PooledTransaction]:
        """Return a node's pending transactions. Like the ages of blocks, their ages are derived from simulated time."""
        self._mine_pending_transactions(node)
        front = self.update(node.genesis).front
        volume = self._identify_volume(node.chain, node)
        start = time.time() - self.world.clock.now()
        pending = self._pending.get(node.chain, ())
        known = [sent for sent in pending if sent.volume == volume or {volume, sent.volume} <= front]
        return [pool.PooledTransaction(sent.content, start + sent.arrival, sent.volume == volume) for sent in known]

    def set_hog(self, node: SimulatedNode, is_active: bool) -> None:
        """Start or stop a sender that fills the blocks of a node's chain, from the next block on."""
        newest = max((number for _, number in self.update(node.genesis).copies.values()), default=0)
        hog = self._hogs.get(node.chain)
        if is_active and (hog is None or hog.last is not None):
            self._hogs[node.chain] = pool.GasHog(newest + 1)
        elif not is_active and hog is not None and hog.last is None:
            hog.last = newest

    def set_future_block(self, node: SimulatedNode, is_active: bool) -> None:
        """Date the newest block of a node's chain in the future, which stops the chain until then, or undo that."""
        self._future_times[node.chain] = int(time.time()) + _FUTURE_SECONDS if is_active else 0
        self._reconnect()

    def _has_future_block(self, chain: str) -> bool:
        return self._future_times.get(chain, 0) > time.time()

    def find_hog_transaction(self, node: SimulatedNode, number: int) -> dict[str, object] | None:
        """Return the transaction that burns all the gas of a block, if there is one."""
        hog = self._hogs.get(node.chain)
        if hog is None or not hog.fills(number) or (node.chain, number) in self._mined:
            return None
        place = {"blockNumber": hex(number), "blockHash": self.block_hash(node, number), "transactionIndex": "0x0"}
        return {**hog.build_transaction(number, self.read_gas_limit(node)), **place}

    def find_turns(self, node: SimulatedNode) -> Turns:
        """Return the history of the validators of a node's chain."""
        return self._find_tally(node.genesis).turns

    def block_number(self, node: SimulatedNode) -> int:
        """Return the number of a node's latest block.

        This is the chain head while the node is connected to a quorum.
        """
        return self._find_newest_block(node)[1]

    def send(self, node: SimulatedNode, raw: str) -> str:
        """Accept a raw transaction and return its hash. Raise Refused if the transaction is invalid."""
        try:
            content = transactions.parse_raw_transaction(raw, node.key)
        except (ValueError, TypeError, IndexError):
            raise managers.Refused("Invalid transaction: could not decode RLP") from None
        self.update(node.genesis)
        is_new = content["hash"] not in self._sent.get(node.chain, {})
        if is_new and content["from"] != f"0x{node.key.address}":  # A node assigns the nonces of its own markers.
            known_accounts = self.read_accounts(node, is_pending=True)
            known_accounts.admit(content, self.chain_id(node))
            if _has_balance_check(node) and not known_accounts.compute_balance(str(content["from"])):
                return str(content["hash"])  # The transaction stays in the pool forever.
        if is_new:
            sent = SentTransaction(content, self._identify_volume(node.chain, node), self.world.clock.now())
            self._sent.setdefault(node.chain, {})[content["hash"]] = sent
            self._pending.setdefault(node.chain, []).append(sent)
        return str(content["hash"])

    def count_transactions(self, node: SimulatedNode) -> int:
        """Return the number of transactions in all of a node's blocks."""
        return len(self.read_accounts(node, is_pending=False).transactions)

    def read_accounts(self, node: SimulatedNode, *, is_pending: bool) -> accounts.Accounts:
        """Return the account state at a node's latest block, including pending transactions if `is_pending` is set."""
        sent = self._sent.get(node.chain, {})
        branch, newest = self._find_newest_block(node)
        contents = []
        for item in sent.values():
            if item.place and branch.of(item.place[1]) is not item.place[0].of(item.place[1]):
                continue
            if is_pending or (item.place and item.place[1] <= newest):
                contents.append(item.content)
        return accounts.Accounts(_parse_genesis(node.genesis)[0].get("alloc") or {}, contents)

    def transaction(self, node: SimulatedNode, name: str) -> dict[str, object] | None:
        """Return the transaction with the hash `name`, including its block details, or None until the node has that
        block.
        """
        if (filled := pool.find_hog_block(name)) is not None:
            return self.find_hog_transaction(node, filled)
        sent = self._sent.get(node.chain, {}).get(name)
        branch, newest = self._find_newest_block(node)
        if sent is None or sent.place is None or newest < sent.place[1]:
            return None
        number = sent.place[1]
        if branch.of(number) is not sent.place[0].of(number):
            return None
        index = hex(self._mined[node.chain, number].index(name))
        place = {"blockNumber": hex(number), "blockHash": self.block_hash(node, number), "transactionIndex": index}
        return {**sent.content, **place}

    def transactions_in(self, node: SimulatedNode, number: int) -> list[dict[str, object]]:
        """Return the transactions in a node's block `number`."""
        if burning := self.find_hog_transaction(node, number):
            return [burning]
        names = self._mined.get((node.chain, number), ())
        contents = (self.transaction(node, name) for name in names)
        return [content for content in contents if content is not None]

    def proposer(self, node: SimulatedNode, number: int) -> NodeKey | None:
        """Return the key of the validator that proposed a block, or None for block 0 or if no validator is running."""
        if address := self.find_turns(node).find_proposer(number):
            return self._keys.get(address)
        validators = self._find_tally(node.genesis).validators
        running = self._find_connections().nodes
        keys = {other.key.address: other.key for other in running if other.key.address in validators}
        return keys[sorted(keys)[number % len(keys)]] if number and keys else None

    def block_hash(self, node: SimulatedNode, number: int) -> str:
        """Return a block's hash, which is the same on all nodes that are on the same branch."""
        return "0x" + _hash_block(node.chain, self._find_newest_block(node)[0], number).hex()

    def timestamp(self, node: SimulatedNode, number: int) -> int:
        """Return a block's Unix timestamp.

        A block with transactions has the real time. The age of empty blocks is derived from simulated time, and so is
        that of a stalled node's latest block, so that a fast sandbox reveals a stall sooner.
        """
        if number == 0:
            return int(str(_parse_genesis(node.genesis)[0].get("timestamp", "0x58ee40ba")), 16)
        blocks = self.update(node.genesis)
        branch, newest = self._find_newest_block(node)
        if number == newest and self._has_future_block(node.chain):
            return self._future_times[node.chain]
        current_time = self.world.clock.now()
        age = (branch.newest(current_time, blocks.period) - number) * blocks.period
        derived = int(time.time() - age - (0.0 if branch.making else current_time - (branch.changed or current_time)))
        if number == newest and not self.is_receiving_blocks(node):
            return derived
        mined_times = reversed(self._mined_times.get(node.chain, []))
        mined_number, mined_at = next((entry for entry in mined_times if entry[0] <= number), (0, 0))
        return mined_at if mined_number == number else max(derived, mined_at)

    # ------------------------------------------------------------ peers

    def peers(self, node: SimulatedNode) -> list[SimulatedNode]:
        """Return the node's connected peers.

        Two nodes of a chain connect if either lists the other as a static node.
        """
        return self._find_connections().peers.get(node.key.public, [])

    def list_external_peers(self, node: SimulatedNode) -> list[str]:
        """Return the public keys of the partners' nodes that the node is connected to."""
        height = self._blocks[node.chain].copy(VOLUME)[1] if node.chain in self._blocks else 0
        return self.partners.list_peers(node.key.public, node.genesis, node.static, height or INITIAL_HEIGHT)

    def count_missing_blocks(self, node: SimulatedNode) -> int:
        """Return how many blocks the node still has to download, from the partners or at a limited speed."""
        if self.list_external_peers(node):
            return self.partners.backlog
        speed = self.world.ledger(DownloadSpeed)
        if speed.blocks_per_second is None or node.key.address in self.current(node.genesis):  # validators keep up
            return 0
        blocks = self.update(node.genesis)
        volume = self._identify_volume(node.chain, node)
        _, number = blocks.copy(volume)
        return number - speed.limit_height(volume, 0, number, self.world.clock.now())

    def _find_connections(self) -> _Connections:
        started_at = self.world.clock.now()
        if started_at >= self._connections.expires:
            nodes = list(self.nodes())
            peers = self._connect_nodes({node.key.public: node for node in nodes})
            now = self.world.clock.now()
            self._connections = _Connections(
                now + max(_MIN_CACHE_SECONDS, _CACHE_TIME_FACTOR * (now - started_at)), nodes, peers
            )
        return self._connections

    def _connect_nodes(self, nodes: dict[str, SimulatedNode]) -> dict[str, list[SimulatedNode]]:
        """Return the connected peers of each node. Both `nodes` and the result are keyed by public key."""
        links: dict[str, dict[str, SimulatedNode]] = {public: {} for public in nodes}
        route = cache(self.world.tcp_route or (lambda _address, _port: None))  # All nodes dial the same ports.
        for public, node in nodes.items():
            for match in filter(None, map(_ENODE.match, node.static)):
                peer_key = match[1].lower()
                peer = nodes.get(peer_key)
                if peer is None or peer is node or peer_key in links[public] or peer.chain != node.chain:
                    continue
                if self._can_dial(node, peer, match[2], int(match[3]), route) and _is_admitted(node.key.public, peer):
                    links[public][peer_key] = peer
                    links[peer_key][public] = node
        return {public: list(peers_by_key.values()) for public, peers_by_key in links.items()}

    def resolve_static_peers(self, site: Site, pod: Object) -> None:
        """Resolve the hostnames of a node's static peers at startup.

        The node never dials a peer that has no DNS record at that time.
        """
        node = self.node(site, pod)
        if node is None:
            return
        namespace = pod["metadata"]["namespace"]
        matches = [match for match in map(_ENODE.match, node.static) if match]
        addresses = {match[2]: self._resolve_host(site, namespace, match[2], int(match[3])) for match in matches}
        self._resolved[pod["metadata"]["uid"]] = addresses

    def _resolve_host(self, site: Site, namespace: str, host: str, port: int) -> frozenset[str]:
        """Resolve `host` as a pod in `namespace` would. For a Service, the name itself stands in for the address."""
        try:
            local = resolve_in_cluster(self.world, site, host, port, namespace)
        except Unreachable as error:
            return frozenset() if str(error) == "no such host" else frozenset({host})
        return frozenset(self.world.names.addresses(host)) if local is None else frozenset({host})

    def _can_dial(self, node: SimulatedNode, other: SimulatedNode, host: str, port: int, route: _Route) -> bool:
        namespace = node.pod["metadata"]["namespace"]
        if _dials_directly(node, other) and not host.startswith("besu-node-"):
            host = f"besu-node-{host.partition('.')[0]}.{namespace}"
            port = 30303
        # Hostnames are resolved on every connection, unless they had no record at startup [EnodeURLImpl.java].
        if self._resolved.get(node.pod["metadata"]["uid"], {}).get(host) == frozenset():
            return False
        component = self._find_component(node.site, namespace, host, port, route)
        return component is not None and component.pod["metadata"]["uid"] == other.pod["metadata"]["uid"]

    def _find_component(self, site: Site, namespace: str, host: str, port: int, route: _Route) -> Component | None:
        """Return the component that a pod in `site` reaches at an enode's host and port, if any."""
        addresses = self._resolve_host(site, namespace, host, port)
        if host in addresses:
            try:
                return resolve_in_cluster(self.world, site, host, port, namespace)
            except Unreachable:
                return None
        for address in sorted(addresses):
            component = route(address, port)
            if component is None or is_dropped(site, component.site, address):
                continue
            if component.site is site or not InClusterFaults(site).path(f"{address}:{port}"):
                return component
        return None


def _hash_block(chain: str, branch: Branch, number: int) -> bytes:
    return hashlib.sha256(f"{chain}{branch.of(number).name}{number}".encode()).digest()


def _generate_log(node: SimulatedNode, branch: Branch, number: int) -> dict[str, bytes]:
    encode_log = encode_besu_log if node.config else encode_geth_log
    return {"000004.log": encode_log(number, _hash_block(node.chain, branch, number))}


def _list_volumes_ahead(blocks: Blocks, volumes: frozenset[str], voting: list[str], quorum_size: int) -> frozenset[str]:
    """Return the volumes with blocks that a whole quorum is missing.

    Real validators race between downloading those blocks and producing their own. The sandbox takes the bad outcome.
    """
    heights = sorted(blocks.copy(volume)[1] for volume in voting)
    quorum_height = max(heights[:quorum_size], default=0)
    return frozenset(volume for volume in volumes if blocks.copy(volume)[1] > quorum_height)


def _follow_partners(blocks: Blocks, groups: list[_NodeGroup], now: float) -> None:
    """Advance a joined chain, which grows whether or not our nodes are connected."""
    if VOLUME not in blocks.copies:
        blocks.first.made = INITIAL_HEIGHT
        blocks.copies[VOLUME] = (blocks.first, INITIAL_HEIGHT)
    connected = frozenset({VOLUME}).union(*(group.volumes for group in groups if group.has_partner))
    isolated = [(group.volumes, False) for group in groups if not group.has_partner]
    blocks.update([(connected, True), *isolated], now)


def _dials_directly(node: SimulatedNode, other: SimulatedNode) -> bool:
    """Return whether the startup script of `node` replaces the public hostname of `other` with its Service name."""
    is_same_namespace = (
        node.site is other.site and node.pod["metadata"]["namespace"] == other.pod["metadata"]["namespace"]
    )
    return is_same_namespace and any(
        f"{PEERS_VARIABLE}=/tmp/static-nodes.json" in word for word in node.pod["spec"]["containers"][0].get("args", ())
    )


def _has_balance_check(node: SimulatedNode) -> bool:
    """Return whether the node's transaction pool holds back transactions from accounts with a zero balance."""
    container = Pod(node.pod).pod_spec.containers[0]
    if "besu" not in container.image or not requires_balance(parse_version(container.image.rpartition(":")[2])):
        return False
    configured = [variable.get("value") for variable in container.env if variable["name"] == BALANCE_CHECK_VARIABLE]
    return configured[0] != "false" if configured else BALANCE_CHECK_VARIABLE not in node.command


def _is_admitted(public_key: str, peer: SimulatedNode) -> bool:
    """Return whether `peer` accepts connections from the node with this key.

    If `peer` is a Besu node with an allowlist, the key must be in the current list of static peers.
    """
    if b'p2p-interface="127.0.0.1"' not in peer.config:
        return True
    listed = peer.site.view.read("ConfigMap", peer.pod["metadata"]["namespace"], _PEERS)
    return public_key in listed.data.get("static-nodes.json", "")


# ---------------------------------------------------------------- JSON-RPC


def answer(ledger: Ledger, component: Component, body: object) -> Any:
    """Handle a single or batched JSON-RPC request and return the response."""
    if isinstance(body, list) and len(body) > 1024:  # Besu's default [JsonRpcArrayExecutor.java]
        return build_error(None, -32005, "Number of requests exceeds max batch size")
    if isinstance(body, list):
        return [answer(ledger, component, request) for request in body]
    if not isinstance(body, dict) or not isinstance(body.get("method"), str):
        return build_error(None, -32600, "Invalid Request")
    node = ledger.node(component.site, component.pod)
    method = body["method"]
    params = body.get("params")
    error_response = partial(build_error, body.get("id"))
    if node is None:
        return error_response(-32603, "Internal error")
    if not node.serves(method, component.serves.port):
        if node.config:
            return error_response(-32604, "Method not enabled")
        return error_response(-32601, f"the method {method} does not exist/is not available")
    try:
        result = _call_method(ledger, node, method, params if isinstance(params, list) else [])
    except accounts.ContractCallUnsupported as revert:
        return error_response(3, str(revert), data=revert.data)
    except managers.Refused as refusal:
        return error_response(-32000, str(refusal))
    if result is NotImplemented:
        return error_response(-32601, "Method not found")
    return {"jsonrpc": "2.0", "id": body.get("id"), "result": result}


def build_error(request_id: object, code: int, message: str, **fields: str) -> dict[str, object]:
    """Build a JSON-RPC error response."""
    return {"jsonrpc": "2.0", "id": request_id, "error": {"code": code, "message": message, **fields}}


def _describe_sync(ledger: Ledger, node: SimulatedNode) -> dict[str, str] | bool:
    missing = ledger.count_missing_blocks(node)
    if not missing:
        return False
    height = ledger.block_number(node)
    return {"startingBlock": "0x0", "currentBlock": hex(height), "highestBlock": hex(height + missing)}


#: Methods that ignore their parameters.
_PARAMETERLESS_METHODS: Mapping[str, Callable[[Ledger, SimulatedNode], object]] = {
    "debug_metrics": lambda *_: {},
    "eth_blockNumber": lambda ledger, node: hex(ledger.block_number(node)),
    "eth_chainId": lambda ledger, node: hex(ledger.chain_id(node)),
    "eth_coinbase": lambda _, node: f"0x{node.key.address}",
    "eth_gasPrice": lambda _, node: hex(pool.read_min_gas_price(node.pod)),
    "eth_getLogs": lambda *_: [],  # Simulated contracts emit no events.
    "eth_syncing": _describe_sync,
    "net_listening": lambda *_: True,
    "net_peerCount": lambda ledger, node: hex(len(ledger.peers(node)) + len(ledger.list_external_peers(node))),
    "net_version": lambda ledger, node: str(ledger.chain_id(node)),
    "web3_clientVersion": lambda _, node: _read_client_version(node),
}


def _call_method(ledger: Ledger, node: SimulatedNode, method: str, params: list[Any]) -> object:
    if method in _PARAMETERLESS_METHODS:
        return _PARAMETERLESS_METHODS[method](ledger, node)
    if method == "web3_sha3" and params and re.fullmatch(r"0x([0-9a-fA-F]{2})*", str(params[0])):
        return transactions.hash_bytes(bytes.fromhex(params[0][2:]))
    if method in pool.METHODS and node.config:
        return pool.answer_pool(ledger.list_pool(node), method, params)
    if method in accounts.METHODS:
        return ledger.read_accounts(node, is_pending="pending" in params).answer(method, params)
    if method == "eth_feeHistory":
        return accounts.describe_fee_history(ledger.block_number(node), params)
    if method == "admin_addPeer" and params:
        return ledger.add_peer(node, str(params[0]))
    if method == "admin_removePeer" and params:
        return ledger.reconnect_peer(node, str(params[0]))
    if method == "admin_peers":
        own = [_describe_peer(ledger, node, peer) for peer in ledger.peers(node)]
        followers = [key for key in ledger.partners.followers if _is_admitted(key, node)]
        return [*own, *({"id": f"0x{key}", "name": "besu"} for key in (*ledger.list_external_peers(node), *followers))]
    if method == "admin_nodeInfo" or (method == "net_enode" and node.config):
        enode = f"enode://{node.key.public}@0.0.0.0:30303"
        protocols = {"eth": {"config": _parse_genesis(node.genesis)[0].get("config", {})}}
        return enode if method == "net_enode" else {"enode": enode, "id": node.key.public, "protocols": protocols}
    if re.fullmatch(r"(qbft|ibft)_getValidatorsByBlockNumber|istanbul_getValidators|clique_getSigners", method):
        return ledger.validators(node)
    if re.fullmatch(r"(qbft|ibft)_proposeValidatorVote|clique_propose|istanbul_propose", method):
        is_vote = len(params) == 2 and isinstance(params[1], bool)
        is_valid_vote = is_vote and ledger.vote(node, str(params[0]), params[1])
        return (None if method == "istanbul_propose" else True) if is_valid_vote else NotImplemented
    if method == "eth_sendRawTransaction" and params:
        return ledger.send(node, str(params[0]))
    if method == "eth_sendTransaction":
        if "--unlock " not in node.command:
            raise managers.Refused("authentication needed: password or unlock")
        return ledger.send(node, f"0x{secrets.token_hex(64)}")
    if method == "eth_getTransactionByHash" and params:
        pending = (one.content for one in ledger.list_pool(node) if one.content["hash"] == params[0])
        return ledger.transaction(node, str(params[0])) or next(map(pool.describe_pending, pending), None)
    if method == "eth_getTransactionReceipt" and params:
        content = ledger.transaction(node, str(params[0]))
        return None if content is None else transactions.describe_receipt(content)
    if method == "eth_getBlockByNumber":
        return _find_block(ledger, node, str(params[0]) if params else "latest", full=params[1:2] == [True])
    if method == "eth_getBlockByHash" and params:
        numbers = range(ledger.block_number(node), -1, -1)
        number = next((n for n in numbers if ledger.block_hash(node, n) == params[0]), None)
        return None if number is None else _describe_block(ledger, node, number, full=params[1:2] == [True])
    return managers.call(ledger.world, node.site, node.pod, method, params, partial(ledger.send, node))


def _describe_peer(ledger: Ledger, node: SimulatedNode, peer: SimulatedNode) -> dict[str, object]:
    protocols = {"eth": {"head": ledger.read_peer_head(node, peer)}}
    return {"id": f"0x{peer.key.public}", "name": _read_client_version(peer), "protocols": protocols}


def _read_client_version(node: SimulatedNode) -> str:
    """Return the node's client version string, derived from its image."""
    images = [str(container.get("image", "")) for container in node.pod["spec"]["containers"]]
    image = next((image for image in images if re.search(r"quorum|besu", image)), "besu:unknown")
    name = "Geth" if "quorum" in image else "besu"
    return f"{name}/v{image.rpartition(':')[2]}/sandbox-simulated"


def _find_block(ledger: Ledger, node: SimulatedNode, tag: str, *, full: bool) -> dict[str, object] | None:
    """Return the block with a given number or tag, such as "latest", or None if the node does not have it."""
    newest = ledger.block_number(node)
    try:
        number = {"latest": newest, "safe": newest, "finalized": newest, "pending": newest, "earliest": 0}.get(tag)
        number = int(tag, 16) if number is None else number
    except ValueError:
        return None
    return _describe_block(ledger, node, number, full=full) if 0 <= number <= newest else None


def _build_extra_data(ledger: Ledger, node: SimulatedNode, genesis: JsonView, number: int) -> str:
    """Return the `extraData` of a block after the genesis block.

    Unlike a real one, a block whose vote decides a change already lists the new validators.
    """
    consensus = next((name for name in ("clique", "ibft2", "ibft", "qbft") if name in genesis.part("config")), "")
    if not consensus:
        return str(genesis.get("extraData", "0x"))
    turns = ledger.find_turns(node)
    era = turns.find_era(number)
    validators = era.validators if era else ledger.current(node.genesis)
    return extra_data(consensus, sorted(validators), turns.find_round(number), turns.votes.get(number))


def _describe_block(ledger: Ledger, node: SimulatedNode, number: int, *, full: bool) -> dict[str, object]:
    """Return a block with its full transactions if `full` is set, or only their hashes otherwise.

    With Clique and GoQuorum's IBFT, `miner` holds the candidate being voted on, not the proposer.
    """
    genesis = JsonView(_parse_genesis(node.genesis)[0])
    config = genesis.part("config")
    contents = ledger.transactions_in(node, number)
    proposer = ledger.proposer(node, number)
    votes = "clique" in config or "ibft" in config
    header = transactions.describe_header(
        number=number,
        parent=ledger.block_hash(node, number - 1) if number else "0x" + "0" * 64,
        timestamp=ledger.timestamp(node, number),
        gas_limit=hex(ledger.read_gas_limit(node)),
        extra_data=_build_extra_data(ledger, node, genesis, number) if number else str(genesis.get("extraData", "0x")),
        miner="0x" + ("0" * 40 if votes or proposer is None else proposer.address),
        transactions=contents,
    )
    if contents and contents[0]["from"] == pool.HOG:
        header["gasUsed"] = header["gasLimit"]
    if "clique" not in config:
        header["mixHash"] = genesis.get("mixHash", header["mixHash"])
    if "londonBlock" in config:
        header["baseFeePerGas"] = "0x0"
    if proposer is not None and "clique" in config:
        header["extraData"] = transactions.seal_with_clique(header, proposer)
    if proposer is not None and "ibft" in config:
        header["extraData"] = transactions.seal_with_istanbul(header, proposer)
    entries = contents if full else [content["hash"] for content in contents]
    return {**header, "hash": ledger.block_hash(node, number), "transactions": entries}
