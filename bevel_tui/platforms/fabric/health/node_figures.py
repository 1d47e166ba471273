"""The state of a peer or an orderer in each of its channels, and what its clients have met, from its metrics. Pure.

A peer forgets another one 25 seconds after its last sign of life, and updates its count every 5 seconds
[hyperledger/fabric: gossip/gossip/channel/channel.go]. An orderer without a leader reports 0 active consenters, and a follower
repeats its leader's number [orderer/consensus/etcdraft/tracker.go].

Evaluate is left out, because our own questions use it. Aborted has the errors of a chaincode's own functions, too, so it
only counts as a refusal [hyperledger/fabric: internal/pkg/gateway/endorse.go, submit.go].
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace

from bevel_tui.platforms.common.node_metrics import Sample, count_outcomes, read_samples
from bevel_tui.reachability.ledger_facts import UNNAMED, make_figures
from bevel_tui.records.snapshot import LedgerFigures, RequestCounts, RequestStep

_LENGTH = "ledger_blockchain_height"
_PEERS = "gossip_membership_total_peers_known"
_RAFT = tuple(f"consensus_etcdraft_{name}" for name in ("is_leader", "active_nodes", "cluster_size"))
#: an orderer that has become a follower keeps its last Raft metrics [orderer/common/multichannel/metrics.go]
_RELATION = "participation_consensus_relation"
_FOLLOWER = 2
_RECEIVED = "grpc_server_unary_requests_received"
_COMPLETED = "grpc_server_unary_requests_completed"
_DURATIONS = "grpc_server_unary_request_duration_count"
_SECONDS = "grpc_server_unary_request_duration_sum"
#: A simulation fails if the peer gets no response from the chaincode. An error in the response is no such failure
#: [core/endorser/endorser.go]
_FAILED = "endorser_proposal_simulation_failures"
_ENDED = "endorser_proposal_duration_count"
_SYSTEM_CHAINCODES = frozenset({"_lifecycle", "cscc", "lscc", "qscc"})
_METHODS: dict[str, RequestStep] = {"Endorse": "endorsement", "Submit": "ordering", "CommitStatus": "commit"}
#: A client whose deadline passes cancels its call, and that usually reaches the peer before the peer's own timer ends
_EXPIRED = frozenset({"DeadlineExceeded", "Canceled"})
_FAILURES_OF_THE_WAY = frozenset({"Unavailable", *_EXPIRED})


def read_page(page: str, node: LedgerFigures = UNNAMED) -> list[LedgerFigures]:
    """One record for each channel in the metrics of a peer or orderer."""
    by_channel: dict[str, dict[str, int]] = {}
    for sample in read_samples(page, _LENGTH, _PEERS, _RELATION, *_RAFT):
        by_channel.setdefault(sample.labels.get("channel", ""), {})[sample.name] = sample.value
    all_figures = []
    for channel, numbers in sorted(by_channel.items()):
        raft = [numbers[name] for name in _RAFT if name in numbers and numbers.get(_RELATION) != _FOLLOWER]
        if _LENGTH in numbers or raft:
            all_figures.append(make_figures(node, channel, numbers.get(_LENGTH), numbers.get(_PEERS), raft))
    return all_figures


def read_requests(contracts: Iterable[tuple[str, str]], page: str) -> list[RequestCounts]:
    """The counts of each step, of each of the `contracts` (channel, name), and of all chaincodes together."""
    samples = read_samples(page, _RECEIVED, _COMPLETED, _DURATIONS, _SECONDS, _FAILED, _ENDED)
    counts = [_count_calls(samples, method) for method in _METHODS]
    for channel, name in contracts:
        passed, failed = _count_simulations([one for one in samples if one.has_labels(channel=channel, chaincode=name)])
        counts.append(RequestCounts("chaincode", channel, name, passed=passed, failed=failed))
    # A peer waits for minutes for a chaincode that does not register. No metric tells for which one.
    passed, _ = _count_simulations([one for one in samples if one.labels.get("chaincode") not in _SYSTEM_CHAINCODES])
    waiting = _count_waiting([one for one in samples if one.has_labels(service="protos_Endorser")])
    return [*counts, RequestCounts("chaincode", passed=passed, waiting=waiting)]


def _count_calls(samples: Sequence[Sample], method: str) -> RequestCounts:
    calls = [sample for sample in samples if sample.has_labels(service="gateway_Gateway", method=method)]
    outcomes = {call.labels.get("code", ""): call.value for call in calls if call.name == _COMPLETED}
    passed = outcomes.pop("OK", 0)
    # a client waits for its block for as long as the channel's batch timeout
    waiting = 0 if method == "CommitStatus" else _count_waiting(calls)
    counts = count_outcomes(_METHODS[method], passed, outcomes, _FAILURES_OF_THE_WAY, waiting)
    expired = [call for call in calls if call.labels.get("code") in _EXPIRED]
    return replace(counts, expired=_add_up(expired, _DURATIONS), expired_seconds=_add_up(expired, _SECONDS))


def _count_waiting(calls: Sequence[Sample]) -> int:
    return max(_add_up(calls, _RECEIVED) - _add_up(calls, _COMPLETED), 0)


def _count_simulations(samples: Sequence[Sample]) -> tuple[int, int]:
    """Those that the chaincode has answered, and those that have failed."""
    failed = _add_up(samples, _FAILED)
    return max(_add_up(samples, _ENDED) - failed, 0), failed


def _add_up(samples: Iterable[Sample], name: str) -> int:
    return sum(sample.value for sample in samples if sample.name == name)
