"""Simulates the Jobs that create and join Fabric channels.

channel-join joins peers and sets anchor peers. In Fabric 2.2, channel-create creates a channel with a transaction.
Channel membership is ledger state, so the `World` stores it, identifying orderers and peers by their TLS certificates.
"""

from __future__ import annotations

import base64
import json
from contextlib import suppress
from typing import Any

from bevel_tui.platforms.fabric.charts.chart_facts import PEER_WAIT_LINE
from bevel_tui.platforms.fabric.charts.failover import ANCHOR_FROM_PEER_LINE, BLOCK_FROM_PEER_LINE
from bevel_tui.sandbox.ledgers.common.jobs import vault_token
from bevel_tui.sandbox.ledgers.fabric.blocks import ORDERER_PORT, PEER_PORT
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers, SimulatedChannel, digest
from bevel_tui.sandbox.ledgers.fabric.private_data import copy_for_join
from bevel_tui.sandbox.ledgers.fabric.replication import synchronize
from bevel_tui.sandbox.ledgers.fabric.written_blocks import write_configuration
from bevel_tui.sandbox.workloads.fake_containers import ContainerFailed, PodContext, find_file

_NO_HEADER = "Error: Invalid channel create transaction : bad header"


async def connect_orderer(context: PodContext, name: str) -> bytes:
    """Connect to the orderer at ORDERER_URL as the ``peer`` command would, and return its verified certificate as PEM."""
    url = context.env.get("ORDERER_URL", "")
    trust = next((d for p, d in context.files.items() if "/orderer/tls/" in p), b"")
    failed = f"Error: failed to create deliver client for orderer: orderer client failed to connect to {url}"
    missing = f"Error: genesis block file not found open {name}.block: no such file or directory"
    if b"BEGIN CERTIFICATE" not in trust:
        raise context.fail(
            f"Error: failed to load config for OrdererClient: unable to load orderer.tls.rootcert.file\n{missing}"
        )
    return await context.connect(url, trust, failed, ORDERER_PORT)


async def fetch_simulated_channel(context: PodContext, authority: bytes) -> SimulatedChannel:
    """Return the channel that the peer command fetches from its orderer.

    `authority` is the administrator's CA certificate in PEM format.
    """
    name = context.env.get("CHANNEL_NAME", "")
    missing = f"Error: genesis block file not found open {name}.block: no such file or directory"
    certificate = await connect_orderer(context, name)
    channel = context.world.ledger(Ledgers).channels.get(name)
    if channel is None or not channel.is_served_by(digest(certificate)):
        raise context.fail(f"Error: can't read the block: &{{NOT_FOUND}}\n{missing}")
    synchronize(context.world, channel, ends_election=True)
    if not channel.led:
        raise context.fail(f"Error: can't read the block: &{{SERVICE_UNAVAILABLE}}\n{missing}")
    member = context.env.get("CORE_PEER_LOCALMSPID", "")
    if not channel.has_organization(member) or not channel.trusts(member, authority):
        raise context.fail(f"Error: can't read the block: &{{FORBIDDEN}}\n{missing}")
    return channel


async def read_admin_ca(context: PodContext) -> bytes:
    """Return the CA certificate from the admin MSP. If the MSP is missing, fail as the peer command would."""
    await vault_token(context)
    admin_msp = await context.read("Secret", "admin-msp")
    if admin_msp is None:
        raise context.fail(
            "Error: error getting endorser client for channel: unable to load peer.tls.rootcert.file\n"
            'Error from server (NotFound): secrets "admin-msp" not found'
        )
    return admin_msp.get("tlscacerts", b"")


def require_msp(context: PodContext, folder: str, failure: str) -> None:
    """Raise ContainerFailed if the MSP in `folder` is incomplete, because the peer command cannot start without it."""
    for part in ("cacerts/ca.crt", "keystore/server.key", "signcerts/server.crt"):
        if b"BEGIN" not in context.files.get(f"{folder}/{part}", b""):
            raise context.fail(
                f"Error: {failure}: Cannot run peer because error when setting up MSP of type bccsp from directory "
                f"{folder}: could not load a valid {part.partition('/')[0]}"
            )


async def join(context: PodContext) -> None:
    """Simulate joinchannel, which fetches the genesis block from the orderer and joins the peer to the channel."""
    name = context.env.get("CHANNEL_NAME", "")
    context.log(f"Joining Channel {name}")
    trust = await read_admin_ca(context)
    try:
        channel = await fetch_simulated_channel(context, trust)
    except ContainerFailed:
        joined = await _find_joined_channel(context, trust)  # the script only needs the block for a new peer
        if joined is None and BLOCK_FROM_PEER_LINE not in context.args:
            raise
        channel = joined or await _fetch_from_first_peer(context, name, trust)
    peer = await _connect_peer(context, trust)
    if peer in channel.peers or peer in channel.outsiders:
        context.log("Peer has already joined the channel")
        return
    channel.peers.add(peer)
    context.world.ledger(Ledgers).get_copies(peer)[name] = copy_for_join(channel)
    context.log("Successfully submitted proposal to join channel")


async def _find_joined_channel(context: PodContext, trust: bytes) -> SimulatedChannel | None:
    """Return the Job's channel if its peer responds and has joined it."""
    channel = context.world.ledger(Ledgers).channels.get(context.env.get("CHANNEL_NAME", ""))
    with suppress(ContainerFailed):
        if channel is not None and await _connect_peer(context, trust) in channel.peers:
            return channel
    return None


async def _fetch_from_first_peer(context: PodContext, name: str, trust: bytes) -> SimulatedChannel:
    address = f"peer0.{context.namespace}:{PEER_PORT}"
    peer = digest(await context.connect(address, trust, f"Error: deliver client failed to connect to {address}"))
    channel = context.world.ledger(Ledgers).channels.get(name)
    if channel is None or peer not in channel.peers:
        raise context.fail(f"Error: genesis block file not found open {name}.block: no such file or directory")
    return channel


async def _connect_peer(context: PodContext, trust: bytes) -> str:
    url = context.env.get("CORE_PEER_ADDRESS", "")
    error_prefix = f"Error: error getting endorser client for channel: endorser client failed to connect to {url}"
    return await connect_peer(context, url, trust, error_prefix)


async def connect_peer(context: PodContext, url: str, trust: bytes, error_prefix: str) -> str:
    """Connect to a peer and return the digest of its certificate.

    A patched script retries the connection every second for up to a minute.
    """
    for attempts_left in range(60 if PEER_WAIT_LINE in context.args else 0, -1, -1):
        try:
            return digest(await context.connect(url, trust, error_prefix, PEER_PORT))
        except ContainerFailed as failure:
            if not attempts_left or ": dial tcp" not in failure.message:
                raise
        await context.world.clock.sleep(1.0)
    raise AssertionError("the last attempt returns or raises")


async def anchor(context: PodContext) -> None:
    """Simulate anchorpeer, which sets the organization's anchor peer in the channel. This requires a Raft leader."""
    trust = await read_admin_ca(context)
    context.log("Fetching the most recent configuration block for the channel")
    host = context.env.get("CORE_PEER_ADDRESS", "").partition(":")[0]
    joined = await _find_joined_channel(context, trust) if ANCHOR_FROM_PEER_LINE in context.args else None
    if joined is not None and host in joined.anchors:
        context.log("The channel already has this anchor peer.")
        return
    channel = await fetch_simulated_channel(context, trust)
    peer = await _connect_peer(context, trust)
    if "2.5" not in context.env.get("NETWORK_VERSION", "2.5"):
        _validate_anchor_transaction(context)
    if peer not in channel.peers:
        context.log("the peer has not joined the channel: its anchor is set all the same")
    member = context.env.get("CORE_PEER_LOCALMSPID", "")
    if host not in channel.anchors:
        channel.addresses[f"Application/{member}/AnchorPeers"] = [context.env.get("CORE_PEER_ADDRESS", "")]
        signer = await context.read_value("Secret", "admin-msp", "signcerts", quiet=True)
        write_configuration(context, channel, [f"Application/{member}/AnchorPeers"], [member], signer)
    context.log("Successfully submitted channel update")


def _validate_anchor_transaction(context: PodContext) -> None:
    """Validate the mounted anchor peer update, which the genesis Job creates in Fabric 2.2."""
    transaction = decode_transaction(context, "anchors.tx.json")
    name = context.env.get("CHANNEL_NAME")
    member = context.env.get("CORE_PEER_LOCALMSPID")
    if transaction.get("organization") != member:
        raise context.fail(
            "Error: got unexpected status: BAD_REQUEST -- error applying config update to existing channel "
            f"'{name}': error authorizing update: error validating DeltaSet: policy for [Group]  "
            f"/Channel/Application/{transaction.get('organization')} not satisfied"
        )


def decode_transaction(context: PodContext, file: str) -> dict[str, Any]:
    """Decode a mounted transaction for the Job's channel. An empty file fails with a "bad header" error."""
    transaction = context.decode_json(find_file(context.files, f"/{file}"), _NO_HEADER)
    name = context.env.get("CHANNEL_NAME", "")
    if transaction.get("channel") != name:
        raise context.fail(f"Error: mismatched channel ID {name} != {transaction.get('channel')}")
    return transaction


async def create(context: PodContext) -> None:
    """Simulate createchannel, which submits the channel creation transaction unless the channel already exists."""
    name = context.env.get("CHANNEL_NAME", "")
    await read_admin_ca(context)
    context.log("Fetch block to see if channel has already been created...")
    orderer = await connect_orderer(context, name)
    if name in context.world.ledger(Ledgers).channels:
        context.log(f"Channel {name} is already created.")
        return
    context.log(f"Creating Channel {name}")
    transaction = decode_transaction(context, "channeltx_base64")
    system = _find_system_block(context, digest(orderer))
    if context.env.get("CORE_PEER_LOCALMSPID") not in system["consortium"]:
        raise context.fail("Error: got unexpected status: FORBIDDEN -- implicit policy evaluation failed")
    for member in transaction["application"]:
        if member not in system["consortium"]:
            raise context.fail(
                "Error: got unexpected status: BAD_REQUEST -- error validating channel creation transaction for new "
                f"channel '{name}', could not successfully apply update to template configuration: Attempted to "
                f"include member {member} which is not in the consortium"
            )
    if _read_system_blocks(context).count(system) * 2 <= len(system["consenters"]):
        raise context.fail("Error: got unexpected status: SERVICE_UNAVAILABLE -- no Raft leader")
    block = {
        **{key: system[key] for key in ("simulated", "orderer", "consenters", "organizations")},
        "channel": name,
        "application": transaction["application"],
    }
    context.world.ledger(Ledgers).channels[name] = SimulatedChannel(
        block, orderers={c["certificate"] for c in system["consenters"]}
    )
    context.log(f"Received block: 0 of channel {name}")


def _read_system_blocks(context: PodContext) -> list[dict[str, Any]]:
    """Return the system channel's genesis block from each orderer that started with one."""
    system_blocks = []
    for files in context.world.mounted.values():
        with suppress(ValueError):
            system_blocks.append(json.loads(base64.b64decode(find_file(files, "/genesis.block.base64")), strict=False))
    return system_blocks


def _find_system_block(context: PodContext, orderer: str) -> dict[str, Any]:
    for block in _read_system_blocks(context):
        if orderer in {c["certificate"] for c in block.get("consenters", ())}:
            return block
    raise context.fail("Error: got unexpected status: NOT_FOUND -- channel creation request not allowed because the "
                       "orderer system channel is not defined")  # fmt: skip
