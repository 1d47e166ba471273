"""The state of a Besu node: its newest block, the age of that block, its peers, and what its clients have met. Pure.

Besu drops a silent peer after about 30 seconds [hyperledger/besu: ethereum/p2p, WireKeepAlive.java].
"""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.platforms.common.node_metrics import NodeMetrics, Program, count_outcomes, read_samples
from bevel_tui.platforms.ethereum.besu_settings import Besu
from bevel_tui.platforms.ethereum.consensus_limits import idle_period, longest_pause
from bevel_tui.platforms.ethereum.rpc_interfaces import CONTAINER, TOKEN_PORT
from bevel_tui.records.network import Network
from bevel_tui.records.snapshot import LedgerFigures, RequestCounts

_HEIGHT = "ethereum_blockchain_height"
_PEERS = "ethereum_peer_count"
_TIME = "besu_blockchain_chain_head_timestamp"
_WAITING = "besu_transaction_pool_number_of_transactions"
_COMMITTED = "besu_blockchain_chain_head_transaction_count_counter_total"
_IN_NEWEST_BLOCK = "besu_blockchain_chain_head_transaction_count"
#: calls and errors of JSON-RPC [hyperledger/besu: TimedJsonRpcProcessor.java, TracedJsonRpcProcessor.java]
_CALLS = "besu_rpc_request_time_count"
_ERRORS = "besu_rpc_errors_count_total"
_SEND = "eth_sendRawTransaction"
#: the errors that no transaction causes [JsonRpcErrorConverter.java]
_FAILURES_OF_THE_NODE = frozenset({"TX_POOL_DISABLED", "CHAIN_HEAD_WORLD_STATE_NOT_AVAILABLE"})
#: Besu disables its transaction pool while it lacks more blocks [hyperledger/besu: Synchronizer.DEFAULT_IN_SYNC_TOLERANCE]
_IN_SYNC_TOLERANCE = 5
_ROLES = ("validator", "member")


def describe_metrics(network: Network) -> NodeMetrics | None:
    """None for GoQuorum, whose metrics do not have the time of a block."""
    if not isinstance(network.platform, Besu):
        return None
    # the proxy refuses a request without a token by itself, so this asks nothing of the node
    proxies = [Program(CONTAINER, role, TOKEN_PORT, "/", CONTAINER, "rpc", is_for_clients=True) for role in _ROLES]
    return NodeMetrics(
        port=9545,
        roles=frozenset(_ROLES),
        read_page=_read_page,
        read_requests=_read_requests,
        block_period=idle_period(network.platform),
        longest_pause=longest_pause(network),
        longest_wait=2.0 * network.platform.block_period + 0.5,
        tolerated_lag=_IN_SYNC_TOLERANCE,
        other_programs=tuple(proxies) if network.exposure.rpc == "token" else (),
    )


def _read_numbers(page: str, *names: str) -> dict[str, int]:
    """Only the first layer of the pool has transactions that are ready for a block."""
    samples = read_samples(page, *names)
    return {one.name: one.value for one in samples if one.name != _WAITING or one.has_labels(layer="prioritized")}


def _read_page(page: str, node: LedgerFigures) -> list[LedgerFigures]:
    numbers = _read_numbers(page, _HEIGHT, _PEERS, _TIME, _WAITING, _COMMITTED)
    if _HEIGHT not in numbers or _TIME not in numbers:
        return []
    node = replace(node, height=numbers[_HEIGHT], peers=numbers.get(_PEERS), block_age=node.asked - numbers[_TIME])
    # the layer "sparse" has the transactions behind a nonce gap [hyperledger/besu: layered/SparseTransactions.java]
    gapped = sum(one.value for one in read_samples(page, _WAITING) if one.has_labels(layer="sparse"))
    return [replace(node, waiting=numbers.get(_WAITING), committed=numbers.get(_COMMITTED), gapped=gapped)]


def _read_requests(page: str) -> list[RequestCounts]:
    samples = read_samples(page, _CALLS, _ERRORS)
    calls = sum(one.value for one in samples if one.has_labels(methodName=_SEND))
    errors = {one.labels.get("errorType", ""): one.value for one in samples if one.has_labels(rpcMethod=_SEND)}
    numbers = _read_numbers(page, _WAITING, _COMMITTED, _IN_NEWEST_BLOCK)
    # beside a block with transactions, the others only wait for the next one. A single one may offer too little
    is_suspect = numbers.get(_IN_NEWEST_BLOCK) == 0 and numbers.get(_WAITING, 0) > 1
    return [
        count_outcomes("pool", max(calls - sum(errors.values()), 0), errors, _FAILURES_OF_THE_NODE),
        RequestCounts("block", passed=numbers.get(_COMMITTED, 0), waiting=numbers[_WAITING] if is_suspect else 0),
    ]
