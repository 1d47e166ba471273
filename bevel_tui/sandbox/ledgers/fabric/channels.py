"""Simulation of Fabric's channels: peers join and anchors are set (channel-join), and 2.2 creates them with a
transaction (channel-create).

The `World` stores the joined orderers and peers by their TLS certificates, because this is the ledger's own state.
"""

from __future__ import annotations

import base64
import binascii
import json
from collections.abc import Mapping
from typing import Any

from bevel_tui.platforms.fabric.chart_facts import PEER_WAIT_LINE
from bevel_tui.sandbox.ledgers.common.jobs import vault_token
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers, SimulatedChannel, digest
from bevel_tui.sandbox.ledgers.fabric.written_blocks import write_configuration
from bevel_tui.sandbox.workloads.fake_containers import ContainerFailed, PodContext

_NO_HEADER = "Error: Invalid channel create transaction : bad header"


async def orderer_trust(context: PodContext, name: str) -> bytes:
    """The certificate (PEM) of the orderer in a peer command, after its verification."""
    url = context.env.get("ORDERER_URL", "")
    trust = next((d for p, d in context.files.items() if "/orderer/tls/" in p), b"")
    host, _, port = url.partition(":")
    failed = f"Error: failed to create deliver client for orderer: orderer client failed to connect to {url}"
    missing = f"Error: genesis block file not found open {name}.block: no such file or directory"
    if b"BEGIN CERTIFICATE" not in trust:
        raise context.fail(
            f"Error: failed to load config for OrdererClient: unable to load orderer.tls.rootcert.file\n{missing}"
        )
    return await context.tls(host, int(port or 7050), trust, purpose=failed)


async def channel_of(context: PodContext, authority: bytes) -> SimulatedChannel:
    """The channel that the peer command reads from its orderer. `authority` is the CA certificate (PEM) of the
    administrator."""
    name = context.env.get("CHANNEL_NAME", "")
    missing = f"Error: genesis block file not found open {name}.block: no such file or directory"
    certificate = await orderer_trust(context, name)
    channel = context.world.ledger(Ledgers).channels.get(name)
    if channel is None or digest(certificate) not in channel.orderers:
        raise context.fail(f"Error: can't read the block: &{{NOT_FOUND}}\n{missing}")
    member = context.env.get("CORE_PEER_LOCALMSPID", "")
    readers = {*channel.members, *channel.block["orderer"]} - (channel.former_ordering - channel.members.keys())
    if member not in readers or not channel.trusts(member, authority):
        raise context.fail(f"Error: can't read the block: &{{FORBIDDEN}}\n{missing}")
    return channel


async def administrator_ca(context: PodContext) -> bytes:
    """The CA certificate from the administrator's MSP. The peer command does not start without it."""
    await vault_token(context)
    admin_msp = await context.read("Secret", "admin-msp")
    if admin_msp is None:
        raise context.fail(
            "Error: error getting endorser client for channel: unable to load peer.tls.rootcert.file\n"
            'Error from server (NotFound): secrets "admin-msp" not found'
        )
    return admin_msp.get("tlscacerts", b"")


async def _read_signer(context: PodContext) -> bytes:
    """The administrator's certificate."""
    admin_msp = await context.read("Secret", "admin-msp", quiet=True)
    return (admin_msp or {}).get("signcerts", b"")


async def join(context: PodContext) -> None:
    """joinchannel: read the genesis block from the orderer, then join the peer."""
    name = context.env.get("CHANNEL_NAME", "")
    context.log(f"Joining Channel {name}")
    trust = await administrator_ca(context)
    channel = await channel_of(context, trust)
    peer = await _connect_peer(context, trust)
    if peer in channel.peers or peer in channel.outsiders:
        context.log("Peer has already joined the channel")
        return
    channel.peers.add(peer)
    context.log("Successfully submitted proposal to join channel")


async def _connect_peer(context: PodContext, trust: bytes) -> str:
    url = context.env.get("CORE_PEER_ADDRESS", "")
    host, _, port = url.partition(":")
    purpose = f"Error: error getting endorser client for channel: endorser client failed to connect to {url}"
    return digest(await peer_certificate(context, host, int(port or 7051), trust, purpose))


async def peer_certificate(context: PodContext, host: str, port: int, trust: bytes, purpose: str) -> bytes:
    """The certificate of a peer. A script with the patch repeats the connection every second for up to a minute."""
    for attempts_left in range(60 if PEER_WAIT_LINE in context.args else 0, -1, -1):
        try:
            return await context.tls(host, port, trust, purpose=purpose)
        except ContainerFailed as failure:
            if not attempts_left or ": dial tcp" not in failure.message:
                raise
        await context.world.clock.sleep(1.0)
    raise AssertionError("the last attempt returns or raises")


async def anchor(context: PodContext) -> None:
    """anchorpeer: set the organization's anchor in the channel's configuration. This needs a Raft leader."""
    trust = await administrator_ca(context)
    context.log("Fetching the most recent configuration block for the channel")
    channel = await channel_of(context, trust)
    if not channel.led:
        raise context.fail("Error: got unexpected status: SERVICE_UNAVAILABLE -- no Raft leader")
    peer = await _connect_peer(context, trust)
    if "2.5" not in context.env.get("NETWORK_VERSION", "2.5"):
        _anchor_transaction(context)
    if peer not in channel.peers:
        context.log("the peer has not joined the channel: its anchor is set all the same")
    host, member = (
        context.env.get("CORE_PEER_ADDRESS", "").partition(":")[0],
        context.env.get("CORE_PEER_LOCALMSPID", ""),
    )
    if host not in channel.anchors:
        channel.anchors.add(host)
        write_configuration(
            context, channel, [f"Application/{member}/AnchorPeers"], [member], await _read_signer(context)
        )
    context.log("Successfully submitted channel update")


def _anchor_transaction(context: PodContext) -> None:
    """2.2: the genesis Job has created the update, which is mounted as a file."""
    transaction = decode_transaction(context, "anchors.tx.json")
    name, member = context.env.get("CHANNEL_NAME"), context.env.get("CORE_PEER_LOCALMSPID")
    if transaction.get("channel") != name:
        raise context.fail(f"Error: mismatched channel ID {name} != {transaction.get('channel')}")
    if transaction.get("organization") != member:
        raise context.fail(
            "Error: got unexpected status: BAD_REQUEST -- error applying config update to existing channel "
            f"'{name}': error authorizing update: error validating DeltaSet: policy for [Group]  "
            f"/Channel/Application/{transaction.get('organization')} not satisfied"
        )


def decode_transaction(context: PodContext, file: str) -> dict[str, Any]:
    """A transaction from the mounted channel artifacts. An empty one has no header."""
    data = next((d for p, d in context.files.items() if p.endswith(f"/{file}")), b"")
    try:
        found: dict[str, Any] = json.loads(base64.b64decode(data))
    except (ValueError, binascii.Error):
        raise context.fail(_NO_HEADER) from None
    return found


async def create(context: PodContext) -> None:
    """createchannel: request the channel from the orderer, and send the transaction that creates it if it does not
    exist."""
    name = context.env.get("CHANNEL_NAME", "")
    await administrator_ca(context)
    context.log("Fetch block to see if channel has already been created...")
    orderer = await orderer_trust(context, name)
    if name in context.world.ledger(Ledgers).channels:
        context.log(f"Channel {name} is already created.")
        return
    context.log(f"Creating Channel {name}")
    transaction = decode_transaction(context, "channeltx_base64")
    if transaction.get("channel") != name:
        raise context.fail(f"Error: mismatched channel ID {name} != {transaction.get('channel')}")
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
    if _count_holders(context, system) * 2 <= len(system["consenters"]):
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
    """The system channel's block of every orderer that has started with one."""
    system_blocks = []
    for files in context.world.mounted.values():
        data = next((d for p, d in files.items() if p.endswith("/genesis.block.base64")), None)
        if data is not None:
            try:
                system_blocks.append(json.loads(base64.b64decode(data)))
            except (ValueError, binascii.Error):
                continue
    return system_blocks


def _find_system_block(context: PodContext, orderer: str) -> Mapping[str, Any]:
    for block in _read_system_blocks(context):
        if orderer in {c["certificate"] for c in block.get("consenters", ())}:
            return block
    raise context.fail("Error: got unexpected status: NOT_FOUND -- channel creation request not allowed because the "
                       "orderer system channel is not defined")  # fmt: skip


def _count_holders(context: PodContext, system: Mapping[str, Any]) -> int:
    return sum(block == system for block in _read_system_blocks(context))
