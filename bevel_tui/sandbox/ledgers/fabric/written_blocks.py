"""Builds the blocks of simulated channels in the format that `platforms.fabric.explorer.ledger_script` prints."""

from __future__ import annotations

import base64
import hashlib
import json
from collections.abc import Iterable, Mapping, Sequence

from bevel_tui.reachability.protocols.protobuf import encode
from bevel_tui.sandbox.clock import moment
from bevel_tui.sandbox.ledgers.fabric import blocks, replication
from bevel_tui.sandbox.ledgers.fabric.ledgers import SimulatedChannel, SimulatedDefinition, WrittenBlock
from bevel_tui.sandbox.workloads.fake_containers import PodContext, find_file
from bevel_tui.sandbox.workloads.service_backends import find_pod_component
from bevel_tui.sandbox.workloads.shared_state import World

_CALL = 3
_CONFIG = 1


def write_call(
    context: PodContext,
    channel: SimulatedChannel,
    chaincode: str,
    arguments: Sequence[str | bytes],
    *,
    version: str = "syscc",
    endorsers: Iterable[str] = (),
    written: Sequence[str] = (),
) -> str:
    """Add a block with a chaincode call from the pod's organization, and return the transaction ID.

    `endorsers` are the certificate digests of the endorsing peers.
    """
    identities = (identify_node(context.world, endorser, blocks.PEER_PORT) for endorser in endorsers)
    serialized = [serialize_identity(*identity) for identity in identities]
    transaction = describe_call(_find_creator(context), chaincode, version, arguments, serialized)
    return add_block(context.world, channel, {**transaction, "written": list(written)})


def describe_call(
    creator: Mapping[str, str], chaincode: str, version: str, arguments: Sequence[str | bytes], endorsers: Sequence[str]
) -> dict[str, object]:
    """Build a transaction with empty read and write sets, to be passed to `add_block`.

    `endorsers` are identities in the format that `serialize_identity` returns.
    """
    return {
        "type": _CALL,
        "creator": creator,
        "chaincode": chaincode,
        "version": version,
        "arguments": [
            base64.b64encode(each if isinstance(each, bytes) else each.encode()).decode() for each in arguments
        ],
        "endorsers": endorsers,
        "read": [],
        "written": [],
        "private": [],
        "event": None,
        "message": "",
    }


def write_definition(
    context: PodContext,
    channel: SimulatedChannel,
    function: str,
    name: str,
    definition: SimulatedDefinition,
    endorsers: Iterable[str],
) -> None:
    """Add a block in which an organization approves or commits a chaincode definition."""
    argument = encode((1, definition.sequence), (2, name), (3, definition.version))
    key = f"_lifecycle/namespaces/fields/{name}/Sequence"
    written = [key] if function == "CommitChaincodeDefinition" else []
    write_call(context, channel, "_lifecycle", (function, argument), endorsers=endorsers, written=written)


def write_configuration(
    context: PodContext, channel: SimulatedChannel, changed: Sequence[str], signers: Sequence[str], signer: bytes = b""
) -> None:
    """Add a block with a channel configuration update that was signed by the MSPs in `signers`.

    If the pod does not mount its organization's signing certificate, pass it as `signer`.
    """
    creator = make_creator(context.env.get("CORE_PEER_LOCALMSPID", ""), signer) if signer else _find_creator(context)
    add_block(
        context.world, channel, {"type": _CONFIG, "creator": creator, "signers": [*signers], "changed": [*changed]}
    )


def add_block(world: World, channel: SimulatedChannel, transaction: Mapping[str, object], code: int = 0) -> str:
    """Add a block with one transaction and its validation code, and return the transaction ID.

    An ID is generated for a chaincode call that has none.
    """
    number = len(channel.blocks) + 1
    written_at = moment()
    content = json.dumps({**transaction, "number": number, "time": written_at.isoformat()}, sort_keys=True).encode()
    transaction_id = (
        str(transaction.get("id") or hashlib.sha256(content).hexdigest()) if transaction["type"] == _CALL else ""
    )
    orderers = blocks.running_nodes(world, blocks.ORDERER_PORT)
    leader = blocks.find_leader(world, channel, orderers)
    identity = identify_node(world, leader, blocks.ORDERER_PORT) if leader else ("", b"")
    header = encode((1, encode((1, base64.b64decode(serialize_identity(*identity))))))
    state: Mapping[str, object] = channel.save_state()
    if channel.blocks and channel.blocks[-1].state == state:  # Sharing it saves memory on a busy channel.
        state = channel.blocks[-1].state
    replication.append_block(
        world,
        channel,
        WrittenBlock(
            transaction={**transaction, "id": transaction_id, "time": written_at.strftime("%Y-%m-%dT%H:%M:%S.%fZ")},
            previous=bytes.fromhex(channel.head.hash_block(number - 1)),
            data=hashlib.sha256(content).digest(),
            orderer=base64.b64encode(encode((2, header))).decode(),
            code=code,
            state=state,
        ),
    )
    return transaction_id


def print_block(name: str, channel: SimulatedChannel, number: int, node: str = "") -> str:
    """Return the JSON line that jq would print for a block fetched from `node`."""
    if number:
        block = channel.blocks[number - 1]
    else:
        members = sorted(channel.block["application"])
        created = {"id": hashlib.sha256(name.encode()).hexdigest(), "time": channel.created, "type": _CONFIG}
        block = WrittenBlock({**created, "creator": None, "members": members}, b"", channel.genesis, "")
    transaction = dict(block.transaction)
    identities = [transaction["creator"]]
    transaction["creator"] = 0
    if "endorsers" in transaction:
        identities += dict.fromkeys(transaction["endorsers"])
        transaction["endorsers"] = [identities.index(endorser) for endorser in transaction["endorsers"]]
    line = {
        "channel": name,
        "node": node,
        "number": str(number),
        "previous": base64.b64encode(block.previous).decode() or None,
        "data": base64.b64encode(block.data).decode(),
        "orderer": block.orderer,
        "codes": base64.b64encode(bytes([block.code])).decode(),
        "count": 1,
        "start": 0,
        "identities": identities,
        "transactions": [transaction],
    }
    return json.dumps(line, separators=(",", ":"))


# ---------------------------------------------------------------- identities


def identify_node(world: World, node: str, port: int) -> tuple[str, bytes]:
    """Return the MSP and PEM certificate of a running peer or orderer.

    Simulated nodes sign with their TLS certificate.
    """
    running = blocks.find_running_node(world, node, port)
    if running is None:
        return "", b""
    settings = running.read_settings()
    component = find_pod_component(world, running.site, running.pod, port)
    msp = settings.get("CORE_PEER_LOCALMSPID") or settings.get("ORDERER_GENERAL_LOCALMSPID") or ""
    return msp, (component.certificate if component is not None else None) or b""


def serialize_identity(msp: str, certificate: bytes) -> str:
    """Serialize a block identity as Base64 [fabric-protos: msp/identities.proto, SerializedIdentity]."""
    return base64.b64encode(encode((1, msp), (2, certificate))).decode()


def _find_creator(context: PodContext) -> dict[str, str]:
    """Return the transaction creator for the administrator whose key is mounted in the pod."""
    signer = find_file(context.files, "msp/signcerts/server.crt")
    return make_creator(context.env.get("CORE_PEER_LOCALMSPID", ""), signer)


def make_creator(msp: str, certificate: bytes) -> dict[str, str]:
    """Build a transaction's creator field as configtxlator prints it."""
    return {"id_bytes": base64.b64encode(certificate).decode(), "mspid": msp}
