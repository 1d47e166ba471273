"""Simulates a peer's Gateway service, which `bevel-tui contract` and the Fabric SDKs call.

Signatures, membership, chaincode definitions, chaincode servers and policies are checked as on a real peer. Chaincode
is never executed, so every function returns an empty result. Peers record the outcome of each call in their metrics.
"""

from __future__ import annotations

import base64
from collections.abc import Callable, Container
from dataclasses import dataclass
from functools import partial

from cryptography import x509
from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec

from bevel_tui.platforms.common.certificates.revocation_lists import read_serials
from bevel_tui.platforms.fabric.messages import gateway_messages as messages
from bevel_tui.platforms.fabric.messages.block_format import VALIDATION_CODES
from bevel_tui.reachability.protocols.grpc_call import GrpcError, Status
from bevel_tui.reachability.protocols.protobuf import encode, read_bytes, read_fields, read_number, read_text
from bevel_tui.sandbox.ledgers.fabric import blocks, lost_state, replication, unloaded_channels
from bevel_tui.sandbox.ledgers.fabric.chaincode_calls import (
    choose_needed,
    find_launch_problem,
    find_package,
    is_endorsed,
)
from bevel_tui.sandbox.ledgers.fabric.config_messages import encode_config, encode_definitions
from bevel_tui.sandbox.ledgers.fabric.config_queries import query_committed
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers, SimulatedChannel, SimulatedDefinition, digest
from bevel_tui.sandbox.ledgers.fabric.submission import check_endpoints, reject_config_transaction
from bevel_tui.sandbox.ledgers.fabric.written_blocks import add_block, describe_call, identify_node, make_creator
from bevel_tui.sandbox.workloads.connections import ADDRESS, are_separated, can_connect
from bevel_tui.sandbox.workloads.fake_probe_pod import InClusterFaults
from bevel_tui.sandbox.workloads.shared_state import Component, World

#: The system chaincodes, which use the default majority endorsement policy.
_SYSTEM_CHAINCODES = dict.fromkeys(("_lifecycle", "qscc", "cscc"), SimulatedDefinition("syscc", 1, False, ""))
_Method = Callable[[World, Component, bytes], bytes]
_NO_CONNECTION = "rpc error: code = Unavailable desc = connection error:"
_POLICY_FAILURE = next(code for code, name in VALIDATION_CODES.items() if name == "ENDORSEMENT_POLICY_FAILURE")


@dataclass(frozen=True, slots=True)
class _Call:
    """A chaincode call whose sender has been verified. `creator` is a SerializedIdentity."""

    channel: SimulatedChannel
    channel_name: str
    transaction: str
    creator: bytes
    chaincode: str
    definition: SimulatedDefinition
    arguments: list[bytes]


def open_channel(world: World, component: Component, name: str, creator: bytes, signed: bytes) -> SimulatedChannel:
    """Authenticate a request and return its channel as the peer knows it, or raise GrpcError.

    `signed` is a protobuf message with the content in field 1 and the creator's signature in field 2.
    """
    channel = world.ledger(Ledgers).channels.get(name)
    if channel is None or digest(component.certificate or b"") not in channel.peers:
        raise GrpcError(Status.UNAVAILABLE, f"channel does not exist: {name}")
    channel = replication.read_channel(world, channel, digest(component.certificate or b""))
    denied = GrpcError(
        Status.PERMISSION_DENIED, f"access denied: channel [{name}] creator org [{read_text(creator, 1)}]"
    )
    try:
        certificate = x509.load_pem_x509_certificate(read_bytes(creator, 2))
        if certificate.serial_number in read_serials(channel.revocations.get(read_text(creator, 1), ())):
            raise denied
        key = certificate.public_key()
        if not isinstance(key, ec.EllipticCurvePublicKey) or read_text(creator, 1) not in channel.members:
            raise denied
        key.verify(read_bytes(signed, 2), read_bytes(signed, 1), ec.ECDSA(hashes.SHA256()))
    except (ValueError, InvalidSignature):
        raise denied from None
    return channel


def _read_call(world: World, component: Component, signed: bytes, proposal_payload: bytes) -> _Call:
    """Parse and verify the call in a signed proposal or transaction, or raise GrpcError. Both use the same header."""
    header = read_bytes(signed, 1, 1)
    creator = read_bytes(header, 2, 1)
    channel_name = read_text(header, 1, 4)
    channel = open_channel(world, component, channel_name, creator, signed)
    specification = read_bytes(proposal_payload, 1, 1)
    name = read_text(specification, 2, 2)
    definition = channel.committed.get(name) or _SYSTEM_CHAINCODES.get(name)
    if definition is None:
        raise GrpcError(
            Status.FAILED_PRECONDITION, f"No metadata was found for chaincode {name} in channel {channel_name}"
        )
    arguments = read_fields(read_bytes(specification, 3)).get(1, [])
    return _Call(channel, channel_name, read_text(header, 1, 5), creator, name, definition, arguments)


def _find_peers(
    world: World, call: _Call, component: Component, targets: Container[str], *, compares_results: bool = False
) -> tuple[dict[str, str], list[bytes]]:
    """Find a peer that can run the chaincode in each organization, limited to `targets` if any are given.

    Return the peers by MSP, with the sender's MSP first, and an ErrorDetail for each peer that failed.
    """
    peers: dict[str, str] = {}
    failures = []
    for peer, node in blocks.running_nodes(world, blocks.PEER_PORT).items():
        if peer not in call.channel.peers or are_separated(component.site, node.site):
            continue
        msp, _ = identify_node(world, peer, blocks.PEER_PORT)
        is_hung = world.active_faults.is_hung(node.site.name, node.pod, blocks.COUCHDB_PORT)
        if is_hung or (targets and msp not in targets):
            continue
        # The gateway only tries the peers that have announced the chaincode [internal/pkg/gateway/registry.go].
        if call.chaincode not in _SYSTEM_CHAINCODES and not find_package(world, call.channel, call.chaincode, peer):
            continue
        problem = _find_connection_error(world, component, node) or _simulate_call(world, call, peer, node)
        if not problem and compares_results and _has_other_state(world, call, component, peer):
            problem = "ProposalResponsePayloads do not match"
        if problem:
            failures.append(encode((1, node.pod["metadata"]["name"]), (2, msp), (3, problem)))
        else:
            peers.setdefault(msp, peer)
    return dict(sorted(peers.items(), key=lambda item: (item[0] != read_text(call.creator, 1), item[0]))), failures


def _has_other_state(world: World, call: _Call, component: Component, peer: str) -> bool:
    """Return whether a peer's result differs from that of the gateway's own peer, which endorses first."""
    pair = (peer, digest(component.certificate or b""))
    states = {lost_state.has_lost_state(world, call.channel_name, one) for one in pair}
    return call.chaincode not in _SYSTEM_CHAINCODES and len(states) > 1


def _find_connection_error(world: World, component: Component, node: blocks.RunningNode) -> str:
    """Return the gRPC error if `component` cannot resolve or connect to the address of another organization's peer."""
    settings = world.ledger(Ledgers).settings.get(node.pod["metadata"]["uid"], {})
    host, _, port = settings.get("CORE_PEER_GOSSIP_EXTERNALENDPOINT", "").partition(":")
    if node.pod["metadata"]["namespace"] == component.pod["metadata"]["namespace"]:
        return ""
    error = f'{_NO_CONNECTION} desc = "transport: Error while dialing: dial tcp'
    if InClusterFaults(component.site).names(host) == []:
        return f'{error}: lookup {host} on {ADDRESS}:53: no such host"'
    addresses = sorted(world.names.addresses(host)) if port else []
    if not can_connect(component.site, node.site):
        return f'{error} {next(iter(addresses), host)}:{port}: i/o timeout"'
    route = world.tcp_route
    if route and addresses and not any(route(address, int(port), host) for address in addresses):
        return f'{error} {addresses[0]}:{port}: connect: connection refused"'
    return ""


def _simulate_call(world: World, call: _Call, peer: str, node: blocks.RunningNode) -> str:
    """Simulate a call on a peer, record it in the peer's metrics, and return the error or an empty string."""
    problem = (
        "" if call.chaincode in _SYSTEM_CHAINCODES else find_launch_problem(world, call.channel, call.chaincode, peer)
    )
    counters = world.ledger(Ledgers).counters[node.pod["metadata"]["uid"]]
    labels = f'chaincode="{call.chaincode}",channel="{call.channel_name}"'
    counters[f'endorser_proposal_duration_count{{{labels},success="{str(not problem).lower()}"}}'] += 1
    if problem:
        counters[f"endorser_proposal_simulation_failures{{{labels}}}"] += 1
    return problem and f"error in simulation: {problem}"


def _build_endorsement_error(failures: list[bytes], status: Status = Status.ABORTED) -> GrpcError:
    if not failures:
        return GrpcError(
            Status.FAILED_PRECONDITION, "no combination of peers can be derived which satisfy the endorsement policy"
        )
    # The peer is still waiting for the right chaincode server.
    if any(b"chaincode registration failed" in failure for failure in failures):
        return GrpcError(Status.DEADLINE_EXCEEDED, "endorsement timeout expired while collecting endorsements")
    message = "failed to collect enough transaction endorsements, see attached details for more info"
    details = [(3, encode((1, "type.googleapis.com/gateway.ErrorDetail"), (2, failure))) for failure in failures]
    return GrpcError(status, message, encode((1, status), (2, message), *details))


def encode_chain_info(channel: SimulatedChannel) -> bytes:
    """Encode the BlockchainInfo message for a channel."""
    head = channel.head
    newest = head.height - 1
    return encode((1, head.height), (2, bytes.fromhex(head.hash_block(newest))), (3, head.get_header(newest)[0]))


def _encode_response(world: World, call: _Call) -> bytes:
    """Encode the Response message for a call. Only system chaincodes return a payload."""
    payload = b""
    if (call.chaincode, call.arguments[:1]) == ("qscc", [b"GetChainInfo"]):
        payload = encode_chain_info(call.channel)
    elif (call.chaincode, call.arguments[:1]) == ("cscc", [b"GetChannelConfig"]):
        payload = encode_config(world, call.channel)
    elif (call.chaincode, call.arguments[:1]) == ("_lifecycle", [b"QueryChaincodeDefinitions"]):
        payload = encode_definitions(call.channel)
    elif (call.chaincode, call.arguments[:1]) == ("_lifecycle", [b"QueryChaincodeDefinition"]):
        return query_committed(call.channel, read_text(b"".join(call.arguments[1:2]), 1))
    return encode((1, 200), (3, payload))


def evaluate(world: World, component: Component, request: bytes) -> bytes:
    """Handle a Gateway.Evaluate request."""
    signed = read_bytes(request, 3)
    call = _read_call(world, component, signed, read_bytes(signed, 1, 2))
    targets = {msp.decode(errors="replace") for msp in read_fields(request).get(4, ())}
    peers, failures = _find_peers(world, call, component, targets)
    if not peers and not failures:
        message = f"no peers available to evaluate chaincode {call.chaincode} in channel {call.channel_name}"
        raise GrpcError(Status.FAILED_PRECONDITION, message)
    if not peers:
        is_unreachable = _NO_CONNECTION.encode() in failures[-1]
        raise _build_endorsement_error(failures, Status.UNAVAILABLE if is_unreachable else Status.ABORTED)
    return encode((1, _encode_response(world, call)))


def endorse(world: World, component: Component, request: bytes) -> bytes:
    """Handle a Gateway.Endorse request.

    If the request does not specify the endorsing organizations, use a set that satisfies the policy and has none to spare.
    """
    signed = read_bytes(request, 3)
    if unloaded_channels.is_unloaded(world, digest(component.certificate or b""), read_text(request, 2)):
        raise _build_endorsement_error([])
    call = _read_call(world, component, signed, read_bytes(signed, 1, 2))
    endorsers = [msp.decode(errors="replace") for msp in read_fields(request).get(4, ())]
    peers, failures = _find_peers(world, call, component, endorsers, compares_results=True)
    if not endorsers:
        _require_first_endorsement(world, component, peers, failures)
        endorsers = choose_needed(list(peers), partial(is_endorsed, call.channel, call.definition))
    if not endorsers or not peers.keys() >= set(endorsers):
        raise _build_endorsement_error(failures)
    identities = (identify_node(world, peers[msp], blocks.PEER_PORT) for msp in endorsers)
    endorsements = [(2, encode((1, encode((1, msp), (2, certificate))))) for msp, certificate in identities]
    endorsed_action = encode((1, encode((2, encode((3, _encode_response(world, call)))))), *endorsements)
    # Omit the transient data.
    action = encode((1, encode((1, read_bytes(signed, 1, 2, 1)))), (2, endorsed_action))
    header = read_bytes(signed, 1, 1)
    payload = encode((1, header), (2, encode((1, encode((1, read_bytes(header, 2)), (2, action))))))
    return encode((1, encode((1, payload))))


def _require_first_endorsement(
    world: World, component: Component, peers: Container[str], failures: list[bytes]
) -> None:
    """Raise GrpcError if the gateway's own organization has the chaincode, but none of its peers could run it."""
    msp, _ = identify_node(world, digest(component.certificate or b""), blocks.PEER_PORT)
    own_failures = [failure for failure in failures if read_text(failure, 2) == msp]
    if own_failures and msp not in peers:
        raise _build_endorsement_error(own_failures)


def submit(world: World, component: Component, request: bytes) -> bytes:
    """Handle a Gateway.Submit request. The transaction is included in a block immediately."""
    envelope = read_bytes(request, 3)
    orderers = blocks.running_nodes(world, blocks.ORDERER_PORT)
    if read_number(envelope, 1, 1, 1, 1) == messages.CONFIG_TRANSACTION:
        channel = open_channel(world, component, read_text(request, 2), read_bytes(envelope, 1, 1, 2, 1), envelope)
        reject_config_transaction(channel, digest(component.certificate or b""), component.site, orderers)
    action = read_bytes(envelope, 1, 2, 1, 2)
    call = _read_call(world, component, envelope, read_bytes(action, 1))
    channel = world.ledger(Ledgers).channels[call.channel_name]
    replication.synchronize(world, channel, ends_election=True)
    leader = blocks.find_leader(world, channel, orderers)
    settings = world.ledger(Ledgers).settings.get(component.pod["metadata"]["uid"], {})
    # A duration without a unit is interpreted as nanoseconds.
    is_timeout_too_short = settings.get("CORE_PEER_GATEWAY_BROADCASTTIMEOUT", "").isdecimal()
    if (
        channel.is_in_maintenance
        or is_timeout_too_short
        or leader is None
        or not can_connect(component.site, orderers[leader].site)
    ):
        raise GrpcError(Status.UNAVAILABLE, "no orderers could successfully process transaction")
    check_endpoints(channel, digest(component.certificate or b""), component.site, orderers)
    endorsers = [read_bytes(endorsement, 1) for endorsement in read_fields(read_bytes(action, 2)).get(2, ())]
    creator = make_creator(read_text(call.creator, 1), read_bytes(call.creator, 2))
    identities = [base64.b64encode(endorser).decode() for endorser in endorsers]
    is_valid = is_endorsed(call.channel, call.definition, [read_text(endorser, 1) for endorser in endorsers])
    transaction = describe_call(creator, call.chaincode, call.definition.version, call.arguments, identities)
    add_block(world, channel, {**transaction, "id": call.transaction}, 0 if is_valid else _POLICY_FAILURE)
    return b""


def report_status(world: World, component: Component, signed: bytes) -> bytes:
    """Handle a Gateway.CommitStatus request."""
    channel = open_channel(world, component, read_text(signed, 1, 2), read_bytes(signed, 1, 3), signed)
    validated = lost_state.list_validated_blocks(world, channel.name, digest(component.certificate or b""))
    for number, block in enumerate(validated, start=1):
        if block.transaction["id"] == read_text(signed, 1, 1):
            return encode((1, block.code), (2, number))
    raise GrpcError(Status.DEADLINE_EXCEEDED, "context deadline exceeded")


def _count_call(name: str, method: _Method, world: World, component: Component, request: bytes) -> bytes:
    counters = world.ledger(Ledgers).counters[component.pod["metadata"]["uid"]]
    code = "OK"
    labels = f'method="{name}",service="gateway_Gateway"'
    counters[f"grpc_server_unary_requests_received{{{labels}}}"] += 1
    try:
        return method(world, component, request)
    except GrpcError as error:
        code = Status(error.status).name.title().replace("_", "")
        raise
    finally:
        counters[f'grpc_server_unary_requests_completed{{code="{code}",{labels}}}'] += 1


_METHODS = {
    messages.EVALUATE: evaluate,
    messages.ENDORSE: endorse,
    messages.SUBMIT: submit,
    messages.COMMIT_STATUS: report_status,
}
METHODS = {path: partial(_count_call, path.rpartition("/")[2], method) for path, method in _METHODS.items()}
