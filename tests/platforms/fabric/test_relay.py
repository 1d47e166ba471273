"""What the errors of a relayed read say about the way of clients."""

import pytest

from bevel_tui.platforms.common.node_metrics import RelayedRead
from bevel_tui.platforms.fabric.health.relay import _classify_relay_error
from bevel_tui.reachability.protocols.grpc_call import GrpcError, Status


@pytest.mark.parametrize(
    ("status", "state"),
    [(Status.UNKNOWN, "answers"), (Status.DEADLINE_EXCEEDED, "silent"), (Status.UNIMPLEMENTED, "unasked")],
)
def test_only_an_answer_of_the_chaincode_proves_the_way(status, state):
    assert (
        _classify_relay_error(RelayedRead("carrier", "trade"), GrpcError(status, "text"), "", is_own=False).state
        == state
    )


@pytest.mark.parametrize(
    ("refusal", "state"),
    [
        ("rpc error: code = Unknown desc = error validating proposal: access denied", "unasked"),
        ("rpc error: code = Unavailable desc = dial tcp 192.0.2.7:443: connect: connection refused", "silent"),
    ],
)
def test_a_peer_that_refuses_a_read_was_reached(refusal, state):
    error = GrpcError(Status.UNAVAILABLE, "text")
    assert _classify_relay_error(RelayedRead("carrier", "trade"), error, refusal, is_own=False).state == state
