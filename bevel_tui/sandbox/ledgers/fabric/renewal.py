"""Simulates the Jobs of `bevel-tui renew` (`platforms.fabric.certificates.renewal_job`).

The CA re-enrols existing keys, and nodes report their certificates and the channels in which they are consenters.
"""

from __future__ import annotations

import base64
import hashlib
import json
import ssl
from datetime import UTC, datetime

from cryptography import x509

from bevel_tui.kubernetes_objects.restricted_job import MARK
from bevel_tui.platforms.fabric.certificates.renewal_channels import CHANGES
from bevel_tui.platforms.fabric.certificates.renewal_job import TIMEOUT_SECONDS
from bevel_tui.platforms.fabric.exposure.password_names import MOUNT_PATH, identity_key
from bevel_tui.sandbox.ledger_certificates import reissue_certificate
from bevel_tui.sandbox.ledgers.fabric.blocks import ORDERER_PORT, running_nodes
from bevel_tui.sandbox.ledgers.fabric.ca_database import CA_SECRET, find_database
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers, digest, hash_text
from bevel_tui.sandbox.ledgers.fabric.orderer_client import OrdererClient
from bevel_tui.sandbox.ledgers.fabric.written_blocks import write_configuration
from bevel_tui.sandbox.workloads.fake_containers import ContainerFailed, PodContext
from bevel_tui.sandbox.workloads.shared_state import Component


async def simulate(context: PodContext) -> None:
    """Run all tasks in the container's arguments, in order."""
    for task in context.arguments:
        kind, *arguments = task.split(" ")
        if kind == "enrol":
            context.log(f"{MARK} {await _reenrol(context, *arguments)}")
        else:
            context.log(f"{MARK} node {arguments[0]} {await _check_node(context, *arguments[1:5])}")
    context.log(f"{MARK} end")


async def _reenrol(
    context: PodContext, number: str, identity: str, profile: str, secret: str, certificate: str, key: str, hosts: str
) -> str:
    old = context.files.get(f"/keys/{secret}/{certificate}", b"")
    if b"PRIVATE KEY" not in context.files.get(f"/keys/{secret}/{key}", b""):
        return f"refused {number} Could not read private key from /keys/{secret}/{key}"
    trust = context.files.get("/keys/ca/tls.crt", b"")
    try:
        await context.connect(f"ca.{context.namespace}:7054", trust, "curl: (7)")
    except ContainerFailed as error:
        if "is valid for" not in error.message:  # The script connects using the hostname in the certificate.
            return f"refused {number} null {error.message}"
    database = find_database(context.world, trust)
    if not database.accepts(identity, context.text(f"{MOUNT_PATH}/{identity_key(identity)}") or f"{identity}-pw"):
        return f'refused {number} [{{"code":20,"message":"Authentication failure"}}]'
    ca = await context.read("Secret", CA_SECRET) or {}
    host_names = [host for host in hosts.split(",") if host != "-"]
    database.issued.append(
        reissue_certificate(old, host_names, ca["tls.crt"], ca["tls.key"], attributes=database.attributes.get(identity))
    )
    return f"certificate {number} {base64.b64encode(database.issued[-1]).decode()}"


async def _check_node(context: PodContext, host: str, port: str, fingerprint: str, channels: str) -> str:
    state = "silent"
    channel_states = list[dict[str, int | str]]()
    for _ in range(TIMEOUT_SECONDS // 2):
        component = context.find_component(f"{host}:{port}")
        state, channel_states = _read_node_state(context, component, fingerprint, channels == "channels")
        if state == "well":
            break
        await context.world.clock.sleep(2.0)
    return f"{state} {json.dumps(channel_states, separators=(',', ':'))}"


def _read_node_state(
    context: PodContext, component: Component | None, fingerprint: str, checks_channels: bool
) -> tuple[str, list[dict[str, int | str]]]:
    if component is None or component.certificate is None:
        return "silent", []
    served_fingerprint = hashlib.sha256(ssl.PEM_cert_to_DER_cert(component.certificate.decode())).hexdigest()
    if fingerprint not in {"-", served_fingerprint}:
        return "other-certificate", []
    if not checks_channels:
        return "well", []
    own_digest = digest(component.certificate)
    running = running_nodes(context.world, ORDERER_PORT)
    channels = {
        name: channel
        for name, channel in context.world.ledger(Ledgers).channels.items()
        if own_digest in channel.orderers
    }
    if not channels:
        return "no-channels", []
    channel_states: list[dict[str, int | str]] = []
    for name, channel in channels.items():
        active = [key for _, key in sorted(channel.consenters.items()) if key in channel.orderers and key in running]
        relation = "consenter" if own_digest in channel.consenters.values() else "follower"
        state = {"name": name, "consensusRelation": relation, "status": "active"}
        channel_states.append(
            {**state, "height": 1 + channel.sequence, "leads": channel.choose_leader(active) == own_digest}
        )
    is_consenter = all(own_digest in channel.consenters.values() for channel in channels.values())
    return "well" if is_consenter else "no-consenter", channel_states


async def change_channels(context: PodContext) -> None:
    """Simulate the Job that replaces an organization's certificates in its channel configurations.

    See `platforms.fabric.certificates.renewal_channels`.
    """
    signer = context.files.get("/msp/signcerts/server.crt", b"")
    for name in context.arguments:
        try:
            state = await _change_channel(context, name, signer)
        except ContainerFailed as error:
            state = f"failed {error.message}"
        context.log(f"{MARK} channel {name} {state}")
    context.log(f"{MARK} end")


async def _change_channel(context: PodContext, name: str, signer: bytes) -> str:
    authority = context.files.get("/msp/cacerts/ca.crt", b"")
    channel = await OrdererClient(context, name, authority, [context.files.get("/orderer/ca.crt", b"")]).find_channel()
    if x509.load_pem_x509_certificate(signer).not_valid_after_utc < datetime.now(UTC):
        return "failed Error: the identity expired"
    msp = context.env["CORE_PEER_LOCALMSPID"]
    old, new = (hash_text(base64.b64decode(context.env[key])) for key in ("OLD", "NEW"))
    kind = next(kind for kind, change in CHANGES.items() if change in context.env["CHANGE"])
    if kind == "revoke":
        lists = channel.revocations.setdefault(msp, set())
        wanted = set(json.loads(context.text(context.env["LISTS"])))
        has_changed = not wanted <= lists
        lists |= wanted
        for text in lists:
            context.log(f"{MARK} list {channel.block['channel']} {text}")
    elif kind == "replace":
        if channel.authorities.get(msp) not in {old, new}:
            return "unknown"
        has_changed = channel.authorities[msp] != new
        channel.authorities[msp] = new
    else:
        # The first signer is assumed to use the admin certificate from the genesis block.
        old_administrators = channel.administrators.setdefault(msp, {hash_text(signer)})
        new_administrators = old_administrators | {new} if kind == "add" else old_administrators - {old}
        has_changed = new_administrators != old_administrators
        if has_changed and hash_text(signer) not in old_administrators:
            return f"failed Error: policy for [Value]  /Channel/Orderer/{msp}/MSP not satisfied"
        channel.administrators[msp] = new_administrators
    if has_changed:
        channel.sequence += 1
        write_configuration(context, channel, [f"Channel/{msp}/MSP"], [msp], signer)
    return "done"
