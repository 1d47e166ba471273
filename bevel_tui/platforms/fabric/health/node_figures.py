"""Read a peer's or orderer's state in each channel, and the outcomes of client requests, from its metrics.

A peer drops another peer 25 seconds after last hearing from it, and updates its peer count every 5 seconds
[hyperledger/fabric: gossip/gossip/channel/channel.go]. An orderer without a leader reports 0 active consenters, and a
follower reports the same number as its leader [orderer/consensus/etcdraft/tracker.go].

Evaluate calls are not counted, because bevel-tui's own probes use them. The Aborted status also covers errors returned
by chaincode functions, so it counts as a rejection rather than a failure [hyperledger/fabric:
internal/pkg/gateway/endorse.go, submit.go]. This module does no I/O.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import replace

from bevel_tui.platforms.common.node_metrics import Sample, count_outcomes, read_samples
from bevel_tui.reachability.ledger_facts import UNNAMED, build_channel_metrics
from bevel_tui.records.snapshot import LedgerMetrics, RequestCounts, RequestStep

_LENGTH = "ledger_blockchain_height"
_PEERS = "gossip_membership_total_peers_known"
#: Only peers have this counter, and only after their first commit since they started [core/ledger/kvledger/metrics.go]
_TRANSACTIONS = "ledger_transaction_count"
#: A peer only creates a channel's metadata database if it has no state of that channel, and then commits all its blocks
#: again [core/ledger/kvledger/txmgmt/statedb/statecouchdb/couchdb.go, statecouchdb.go]
_COUCHDB_CALLS = "couchdb_processing_time_count"
#: the blocks that the current process has stored, including block 0 if it has joined [common/ledger/blkstorage/metrics.go]
_STORED = "ledger_blockstorage_commit_time_count"
_RAFT = tuple(f"consensus_etcdraft_{name}" for name in ("is_leader", "active_nodes", "cluster_size"))
#: an orderer that has become a follower still reports its last Raft metrics [orderer/common/multichannel/metrics.go]
_RELATION = "participation_consensus_relation"
_FOLLOWER = 2
_RECEIVED = "grpc_server_unary_requests_received"
_COMPLETED = "grpc_server_unary_requests_completed"
_DURATIONS = "grpc_server_unary_request_duration_count"
_SECONDS = "grpc_server_unary_request_duration_sum"
#: A simulation only fails if the peer gets no response from the chaincode. An error response doesn't count
#: [core/endorser/endorser.go]
_FAILED = "endorser_proposal_simulation_failures"
_ENDED = "endorser_proposal_duration_count"
_SYSTEM_CHAINCODES = frozenset({"_lifecycle", "cscc", "lscc", "qscc"})
_METHODS: dict[str, RequestStep] = {"Endorse": "endorsement", "Submit": "ordering", "CommitStatus": "commit"}
#: A client cancels its call when its deadline expires, and the cancellation usually reaches the peer before the peer's
#: own timeout
_EXPIRED = frozenset({"DeadlineExceeded", "Canceled"})
_TRANSPORT_FAILURES = frozenset({"Unavailable", *_EXPIRED})
_NO_PLAN = "FailedPrecondition"
#: the validation codes that concurrent or repeated transactions get on a ledger that works
_CONFLICTS = frozenset({"MVCC_READ_CONFLICT", "PHANTOM_READ_CONFLICT", "DUPLICATE_TXID"})


def read_page(page: str, node: LedgerMetrics = UNNAMED) -> list[LedgerMetrics]:
    """Parse a peer's or orderer's metrics page into one record per channel."""
    by_channel: dict[str, dict[str, int]] = {}
    for sample in read_samples(page, _LENGTH, _STORED, _PEERS, _RELATION, *_RAFT):
        by_channel.setdefault(sample.labels.get("channel", ""), {})[sample.name] = sample.value
    committed = {channel: 0 for channel, numbers in by_channel.items() if _PEERS in numbers}
    for sample in read_samples(page, _TRANSACTIONS):
        if sample.has_labels(validation_code="VALID"):
            channel = sample.labels.get("channel", "")
            committed[channel] = committed.get(channel, 0) + sample.value
    creations = (
        one for one in read_samples(page, _COUCHDB_CALLS) if one.has_labels(function_name="CreateDatabaseIfNotExist")
    )
    new_databases = {sample.labels.get("database") for sample in creations}
    all_figures = []
    for channel, numbers in sorted(by_channel.items()):
        raft = [numbers[name] for name in _RAFT if name in numbers and numbers.get(_RELATION) != _FOLLOWER]
        if _LENGTH in numbers or raft:
            figures = build_channel_metrics(node, channel, numbers.get(_LENGTH), numbers.get(_PEERS), raft)
            has_new_state = f"{channel.replace('.', '$')}_" in new_databases
            figures = replace(figures, committed=committed.get(channel), has_new_state=has_new_state)
            has_joined = _PEERS in numbers and _STORED in numbers and numbers[_STORED] == numbers.get(_LENGTH)
            all_figures.append(replace(figures, has_joined_since_start=has_joined))
    return all_figures


def read_requests(contracts: Iterable[tuple[str, str]], page: str) -> list[RequestCounts]:
    """Return the request counts on a peer's metrics page.

    There is one entry for each stage of a transaction, one for each (channel, chaincode name) in `contracts`, and one
    for all chaincodes together.
    """
    samples = read_samples(page, _RECEIVED, _COMPLETED, _DURATIONS, _SECONDS, _FAILED, _ENDED, _TRANSACTIONS)
    counts = [_count_calls(samples, method) for method in _METHODS]
    counts.append(_count_validations(samples))
    for channel, name in contracts:
        passed, failed = _count_simulations([one for one in samples if one.has_labels(channel=channel, chaincode=name)])
        counts.append(RequestCounts("chaincode", channel, name, passed=passed, failed=failed))
    # A peer waits for minutes if a chaincode doesn't register, and no metric shows which chaincode it is waiting for.
    passed, _ = _count_simulations([one for one in samples if one.labels.get("chaincode") not in _SYSTEM_CHAINCODES])
    waiting = _count_waiting([one for one in samples if one.has_labels(service="protos_Endorser")])
    return [*counts, RequestCounts("chaincode", passed=passed, waiting=waiting)]


def _count_calls(samples: Sequence[Sample], method: str) -> RequestCounts:
    calls = [sample for sample in samples if sample.has_labels(service="gateway_Gateway", method=method)]
    outcomes = {call.labels.get("code", ""): call.value for call in calls if call.name == _COMPLETED}
    passed = outcomes.pop("OK", 0)
    # waiting is normal for CommitStatus, because a block can take as long as the channel's batch timeout
    waiting = 0 if method == "CommitStatus" else _count_waiting(calls)
    counts = count_outcomes(_METHODS[method], passed, outcomes, _TRANSPORT_FAILURES, waiting)
    expired = [call for call in calls if call.labels.get("code") in _EXPIRED]
    counts = replace(counts, unplanned=outcomes.get(_NO_PLAN, 0))
    return replace(counts, expired=_sum_samples(expired, _DURATIONS), expired_seconds=_sum_samples(expired, _SECONDS))


def _count_validations(samples: Sequence[Sample]) -> RequestCounts:
    """Count the transactions in blocks. The Gateway service reports an invalid one as a successful call."""
    outcomes: Counter[str] = Counter()
    for sample in samples:
        code = sample.labels.get("validation_code", "")
        if sample.name == _TRANSACTIONS and code not in _CONFLICTS:
            outcomes[code] += sample.value
    passed = outcomes.pop("VALID", 0)
    return count_outcomes("validation", passed, outcomes, ())


def _count_waiting(calls: Sequence[Sample]) -> int:
    return max(_sum_samples(calls, _RECEIVED) - _sum_samples(calls, _COMPLETED), 0)


def _count_simulations(samples: Sequence[Sample]) -> tuple[int, int]:
    """Return the number of simulations that the chaincode responded to, and the number that failed."""
    failed = _sum_samples(samples, _FAILED)
    return max(_sum_samples(samples, _ENDED) - failed, 0), failed


def _sum_samples(samples: Iterable[Sample], name: str) -> int:
    return sum(sample.value for sample in samples if sample.name == name)
