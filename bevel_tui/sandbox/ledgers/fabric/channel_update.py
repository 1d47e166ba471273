"""Simulates the Jobs that create, sign and submit a channel configuration update.

The simulated update is a JSON document. As with a real orderer, each signer is identified by its administrator's
certificate.
"""

from __future__ import annotations

import base64
import json
from typing import Any

from bevel_tui.platforms.fabric.channel_update_chart import NOTHING, UPDATE_KEY
from bevel_tui.platforms.fabric.organization_file import OrganizationFile
from bevel_tui.sandbox.ledgers.fabric.channels import fetch_simulated_channel, require_msp
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers, SimulatedChannel, digest
from bevel_tui.sandbox.ledgers.fabric.written_blocks import write_configuration
from bevel_tui.sandbox.workloads.fake_containers import PodContext


async def update(context: PodContext) -> None:
    """Simulate the channel-update container, and store its result in a ConfigMap.

    In the real Job, the `keep` container writes that ConfigMap afterwards.
    """
    name = context.env.get("CHANNEL_NAME", "")
    member = context.env.get("MEMBER", "")
    joins = context.env.get("JOINS") == "true"
    if "orderer fetch config block.pb" not in context.args:
        context.log(f"Nothing to do: an earlier deployment made this update of {name}.")
        await _store_update(context, NOTHING)
        return
    require_msp(context, "/crypto/msp", "error getting endorser client for channel")
    admin = digest(context.files["/crypto/msp/signcerts/server.crt"])
    received_update = next((d for p, d in context.files.items() if p.startswith("/handed/")), None)
    if not joins and member == context.env.get("CORE_PEER_LOCALMSPID") and received_update == NOTHING.encode():
        context.log(f"Nothing to do: {member} is not in {name}.")
        await _store_update(context, NOTHING)
        return
    channel = await fetch_simulated_channel(context, context.files.get("/crypto/msp/cacerts/ca.crt", b""))
    if "ADDRESS_PATH" in context.env:
        _restore_addresses(context, channel)
        await _store_update(context, NOTHING)
        return
    orderer = f"{context.env['ORDERER_HOST']}:{context.env['ORDERER_PORT']}" if "ORDERER_HOST" in context.env else ""
    removed_orderer = context.env.get("ORDERER_NAME", "")
    if removed_orderer:
        orderer = next(
            (address for address in channel.consenters if address.startswith(f"{removed_orderer}.")), removed_orderer
        )
    batch_values = json.loads(context.env.get("BATCH", "{}")).values()
    batch = {key: item for value in batch_values for key, item in value["value"].items()}
    subject = "its batch settings" if batch else orderer or member
    if batch:
        is_done = batch.items() <= channel.batch.items()
    else:
        is_done = ((orderer in channel.consenters) if orderer else (member in channel.members)) == joins
    if is_done:
        context.log(f"Nothing to do: the configuration of {name} says so of {subject} already.")
        await _store_update(context, NOTHING)
        return
    received = None if received_update is None else _read_update(context, received_update)
    header = {"channel": name, "member": member, "joins": joins, "orderer": orderer, "sequence": channel.sequence}
    change = _make_change(context, member, orderer, received) if joins else {}
    document = {"simulated": True, "batch": batch, "leaver": removed_orderer, **header, **change, "signatures": {}}
    if received is not None:
        document["signatures"] = received.get("signatures", {})
        document["sequence"] = received.get("sequence")  # `_submit_update` rejects an outdated update
        if received != document:
            raise context.fail(f"The update of {name} changes something else than {subject}: not signed.")
    document["signatures"][context.env.get("CORE_PEER_LOCALMSPID", "")] = admin
    if "orderer update -f update.pb" in context.args:
        _submit_update(context, channel, document)
    else:
        context.log(f"{context.env.get('CORE_PEER_LOCALMSPID')} has signed the update of {name}.")
    await _store_update(context, base64.b64encode(json.dumps(document, sort_keys=True).encode()).decode())


def _restore_addresses(context: PodContext, channel: SimulatedChannel) -> None:
    """Set an organization's anchor peers or orderer endpoints, for which its own signature is enough."""
    _, group, _, member, _, name = json.loads(context.env["ADDRESS_PATH"])
    value = json.loads(context.env["ADDRESSES"])
    addresses = value.get("addresses") or [f"{peer['host']}:{peer['port']}" for peer in value["anchor_peers"]]
    key = f"{group}/{member}/{name}"
    if channel.addresses.get(key) == addresses or (group == "Application" and member not in channel.members):
        context.log(f"Nothing to do: {channel.name} has these addresses already, or does not have {member}.")
        return
    channel.addresses[key] = addresses
    write_configuration(context, channel, [key], [member])
    context.log(f"Successfully submitted channel update\nChannel {channel.name} is updated.")


def _make_change(context: PodContext, member: str, orderer: str, received: dict[str, Any] | None) -> dict[str, Any]:
    """Return what a new member or orderer adds to the configuration.

    Like the real Job, a signer that has no copy of the certificates takes them from the `received` update.
    """
    if received is not None and not context.env.get("DEFINITION"):
        keys = ("certificate",) if orderer else ("admin", "authority", "ca", "anchor")
        return {key: received.get(key) for key in keys}
    if orderer:
        certificate = context.files.get("/certificate/servercrt", b"")
        if b"BEGIN CERTIFICATE" not in certificate:
            raise context.fail("sh: can't open /certificate/servercrt: no such file", 2)
        return {"certificate": context.world.ledger(Ledgers).store_certificate(certificate)}
    file = f"/definition/{context.env.get('DEFINITION', '')}"
    try:
        defined = json.loads(context.files.get(file, b""))
    except ValueError:
        raise context.fail(f"jq: Bad JSON in --slurpfile new {file}: Could not open {file}", 2) from None
    if "values" in defined:
        return {"partner": defined}
    if defined.get("organization") != member:
        raise context.fail("configtxlator: error: Error computing update: no differences detected")
    host = context.env.get("ANCHOR_HOST", "")
    port = context.env.get("ANCHOR_PORT", "")
    if not host or not port.isdigit():
        raise context.fail("jq: invalid JSON text passed to --argjson", 2)
    digests = {key: defined.get(key, "") for key in ("admin", "authority", "ca")}
    return {**digests, "anchor": f"{host}:{port}"}


def _read_update(context: PodContext, received_update: bytes) -> dict[str, Any]:
    if received_update.strip() == NOTHING.encode():
        raise context.fail("The update that was handed over is empty.")
    return context.decode_json(
        received_update, "configtxlator: error: Error decoding: error unmarshalling: unexpected EOF"
    )


def _submit_update(context: PodContext, channel: SimulatedChannel, document: dict[str, Any]) -> None:
    """Validate and apply an update as an orderer would.

    The update must be based on the current configuration and signed by a majority of the affected organizations.
    """
    name = document["channel"]
    member = document["member"]
    orderer = document["orderer"]
    error_prefix = (
        f"Error: got unexpected status: BAD_REQUEST -- error applying config update to existing channel '{name}'"
    )
    batch = document["batch"]
    group = f"/Channel/{'Orderer' if orderer or batch else 'Application'}"
    if not channel.led:
        raise context.fail("Error: got unexpected status: SERVICE_UNAVAILABLE -- no Raft leader")
    if not batch and document["sequence"] != channel.sequence:  # Batch settings are versioned separately.
        raise context.fail(
            f"{error_prefix}: error authorizing update: error validating ReadSet: readset expected key [Group]  {group} at "
            f"version {document['sequence']}, but got version {channel.sequence}"
        )
    administrators = channel.ordering if orderer or batch else channel.members
    signed = {msp for msp, admin in document["signatures"].items() if administrators.get(msp) == admin}
    is_allowed = len(signed) * 2 > len(administrators) if orderer or batch else channel.allows("Admins", signed)
    if not is_allowed:
        raise context.fail(
            f"{error_prefix}: error authorizing update: error validating DeltaSet: policy for [Group]  {group} "
            f"not satisfied: implicit policy evaluation failed - {len(signed)} sub-policies were satisfied, but this "
            f"policy requires {len(administrators) // 2 + 1} of the 'Admins' sub-policies to be satisfied"
        )
    if orderer and member not in signed and not document.get("leaver"):
        raise context.fail(f"{error_prefix}: policy for [Value]  {group}/{member}/Endpoints not satisfied")
    write_configuration(context, channel, _apply_update(channel, document), sorted(signed))
    context.log(f"Successfully submitted channel update\nChannel {name} is updated.")


def _apply_update(channel: SimulatedChannel, document: dict[str, Any]) -> list[str]:
    """Apply an update to the channel and return the configuration paths that changed."""
    batch = document["batch"]
    if batch:
        channel.batch |= batch
        return sorted({"Orderer/BatchTimeout" if key == "timeout" else "Orderer/BatchSize" for key in batch})
    channel.sequence += 1
    if document["orderer"]:
        _update_consenters(channel, document)
        return ["Orderer/ConsensusType"]
    member = document["member"]
    if "partner" in document:
        channel.members[member] = ""
        channel.partners[member] = OrganizationFile(json.dumps(document["partner"])).msp
    elif document["joins"]:
        channel.members[member] = document["admin"]
        channel.authority_keys[member] = document["authority"]
        channel.authorities[member] = document["ca"]
        channel.addresses[f"Application/{member}/AnchorPeers"] = [document["anchor"]]
    else:
        del channel.members[member]
        channel.addresses.pop(f"Application/{member}/AnchorPeers", None)
        channel.partners.pop(member, None)
        channel.revocations.pop(member, None)
        channel.authority_keys.pop(member, None)
    return [f"Application/{member}"]


def _update_consenters(channel: SimulatedChannel, document: dict[str, Any]) -> None:
    key = f"Orderer/{document['member']}/Endpoints"
    channel.addresses[key] = [address for address in channel.addresses.get(key, ()) if address != document["orderer"]]
    if document["joins"]:
        channel.consenters[document["orderer"]] = document["certificate"]
        channel.addresses[key].append(document["orderer"])
        channel.known_orderers[document["orderer"]] = document["certificate"]
        channel.uncontacted.add(document["certificate"])
        if document["certificate"] in channel.evicted:
            channel.evicted.remove(document["certificate"])
            channel.orderers.add(document["certificate"])
        return
    removed = channel.consenters.pop(document["orderer"])
    if removed in channel.orderers:
        channel.orderers.remove(removed)
        channel.evicted.add(removed)
    zone = document["orderer"].partition(".")[2]
    if document.get("leaver") and all(address.partition(".")[2] != zone for address in channel.consenters):
        del channel.ordering[document["member"]]


async def _store_update(context: PodContext, encoded: str) -> None:
    if not await context.write("ConfigMap", context.release, {UPDATE_KEY: encoded}):
        await context.replace(context.release, {UPDATE_KEY: encoded})
