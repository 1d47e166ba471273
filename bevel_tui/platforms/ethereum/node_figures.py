"""Parse a Besu node's metrics: its latest block and that block's age, its peers, and client request outcomes (no I/O).

Besu drops an unresponsive peer after about 30 seconds [hyperledger/besu: ethereum/p2p, WireKeepAlive.java].
"""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.platforms.common.node_metrics import NodeMetrics, Program, count_outcomes, read_samples
from bevel_tui.platforms.common.node_questions import NodeQuestion, WriteTest
from bevel_tui.platforms.ethereum.activity.node_question import ask_node
from bevel_tui.platforms.ethereum.activity.wallet_calls import IN_SYNC_TOLERANCE
from bevel_tui.platforms.ethereum.activity.wallet_trial import call_as_wallet
from bevel_tui.platforms.ethereum.besu_settings import Besu
from bevel_tui.platforms.ethereum.consensus_limits import idle_period, longest_pause
from bevel_tui.platforms.ethereum.pool_metrics import LAYERED_POOL, POOL_METRICS, SEQUENCED_POOL
from bevel_tui.platforms.ethereum.rpc_interfaces import CONTAINER, TOKEN_PORT
from bevel_tui.records.network import Network
from bevel_tui.records.snapshot import LedgerMetrics, RequestCounts

_HEIGHT = "ethereum_blockchain_height"
#: the highest block of the node or any peer [hyperledger/besu: DefaultSynchronizer.java]
_BEST_HEIGHT = "ethereum_best_known_block_number"
_PEERS = "ethereum_peer_count"
_TIME = "besu_blockchain_chain_head_timestamp"
_COMMITTED = "besu_blockchain_chain_head_transaction_count_counter_total"
_IN_NEWEST_BLOCK = "besu_blockchain_chain_head_transaction_count"
#: JSON-RPC call and error counters [hyperledger/besu: TimedJsonRpcProcessor.java, TracedJsonRpcProcessor.java]
_CALLS = "besu_rpc_request_time_count"
_ERRORS = "besu_rpc_errors_count_total"
_SEND = "eth_sendRawTransaction"
#: errors that are caused by the node, not by the transaction [JsonRpcErrorConverter.java]
_NODE_ERRORS = frozenset({"TX_POOL_DISABLED", "CHAIN_HEAD_WORLD_STATE_NOT_AVAILABLE"})
#: The pool already has the transaction, which is routine for a client that retries or sends to several nodes.
_ALREADY_KNOWN = "ETH_SEND_TX_ALREADY_KNOWN"
_ROLES = ("validator", "member")
_WRITE_TEST = WriteTest("json-rpc", "wallet", call_as_wallet)
QUESTIONS = (NodeQuestion(frozenset(_ROLES), ask_node, is_logged=False, write_test=_WRITE_TEST),)


def describe_metrics(network: Network) -> NodeMetrics | None:
    """Describe how to read a node's metrics, or return None for GoQuorum, whose metrics have no block timestamp."""
    if not isinstance(network.platform, Besu):
        return None
    # the proxy itself rejects requests without a token, so this probe never reaches the node
    proxies = [Program(CONTAINER, role, TOKEN_PORT, "/", CONTAINER, "rpc", is_for_clients=True) for role in _ROLES]
    return NodeMetrics(
        port=9545,
        roles=frozenset(_ROLES),
        read_page=_read_page,
        read_requests=_read_requests,
        block_period=idle_period(network.platform),
        longest_pause=longest_pause(network),
        longest_wait=2.0 * network.platform.with_genesis_settings().block_period + 0.5,
        tolerated_lag=IN_SYNC_TOLERANCE,
        other_programs=tuple(proxies) if network.exposure.rpc == "token" else (),
        questions=QUESTIONS,
    )


def _read_numbers(page: str, *names: str) -> dict[str, int]:
    """Return the values of the named metrics.

    Besu's layered pool has one gauge for each layer. Only the ``prioritized`` layer is counted, because only its transactions
    are ready to be included in a block.
    """
    samples = read_samples(page, *names)
    return {
        sample.name: sample.value
        for sample in samples
        if sample.name != LAYERED_POOL or sample.has_labels(layer="prioritized")
    }


def _read_page(page: str, node: LedgerMetrics) -> list[LedgerMetrics]:
    numbers = _read_numbers(page, _HEIGHT, _BEST_HEIGHT, _PEERS, _TIME, _COMMITTED, *POOL_METRICS)
    if _HEIGHT not in numbers or _TIME not in numbers:
        return []
    node = replace(node, height=numbers[_HEIGHT], peers=numbers.get(_PEERS), block_age=node.asked - numbers[_TIME])
    node = replace(node, best_height=numbers.get(_BEST_HEIGHT))
    # the "sparse" layer holds transactions that are stuck behind a nonce gap [hyperledger/besu:
    # layered/SparseTransactions.java]
    gapped = sum(sample.value for sample in read_samples(page, LAYERED_POOL) if sample.has_labels(layer="sparse"))
    node = replace(node, committed=numbers.get(_COMMITTED), gapped=gapped)
    if SEQUENCED_POOL in numbers and LAYERED_POOL not in numbers:
        return [replace(node, waiting=numbers[SEQUENCED_POOL], includes_gapped=True)]
    return [replace(node, waiting=numbers.get(LAYERED_POOL))]


def _read_requests(page: str) -> list[RequestCounts]:
    samples = read_samples(page, _CALLS, _ERRORS)
    calls = sum(sample.value for sample in samples if sample.has_labels(methodName=_SEND))
    errors = {
        sample.labels.get("errorType", ""): sample.value for sample in samples if sample.has_labels(rpcMethod=_SEND)
    }
    calls -= errors.pop(_ALREADY_KNOWN, 0)
    numbers = _read_numbers(page, LAYERED_POOL, _COMMITTED, _IN_NEWEST_BLOCK)
    # The sequenced pool's gauge is no evidence here, because it includes transactions behind a nonce gap.
    # If the latest block has transactions, the rest are just waiting their turn. A lone one may be underpriced.
    is_suspect = numbers.get(_IN_NEWEST_BLOCK) == 0 and numbers.get(LAYERED_POOL, 0) > 1
    return [
        count_outcomes("pool", max(calls - sum(errors.values()), 0), errors, _NODE_ERRORS),
        RequestCounts("block", passed=numbers.get(_COMMITTED, 0), waiting=numbers[LAYERED_POOL] if is_suspect else 0),
    ]
