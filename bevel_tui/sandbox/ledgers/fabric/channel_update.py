"""Simulates the Jobs that create, sign and submit a channel configuration update.

The simulated update is a JSON document. As with a real orderer, each signer is identified by its administrator's
certificate.
"""

from __future__ import annotations

import base64
import json
from dataclasses import asdict
from typing import Any

from bevel_tui.platforms.fabric.charts.channel_update_chart import NOTHING, UPDATE_KEY
from bevel_tui.platforms.fabric.organization_file import OrganizationFile
from bevel_tui.sandbox.ledgers.fabric.channels import require_msp
from bevel_tui.sandbox.ledgers.fabric.ledgers import SimulatedChannel, digest
from bevel_tui.sandbox.ledgers.fabric.orderer_client import OrdererClient, list_added_roots
from bevel_tui.sandbox.ledgers.fabric.ordering_update import (
    CHANGES,
    OrderingChange,
    apply_change,
    compute_change,
    describe_msp_conflict,
    find_objection,
    wait_until_safe,
)
from bevel_tui.sandbox.ledgers.fabric.written_blocks import write_configuration
from bevel_tui.sandbox.workloads.fake_containers import ContainerFailed, PodContext

#: the part of member_joins.sh that takes the MSP from the Orderer group
_COPIES_MSP = ".values.MSP |= ($ordering // .)"


async def update(context: PodContext) -> None:
    """Simulate the channel-update container, and store its result in a ConfigMap.

    In the real Job, the `keep` container writes that ConfigMap afterwards.
    """
    name = context.env.get("CHANNEL_NAME", "")
    member = context.env.get("MEMBER", "")
    joins = context.env.get("JOINS") == "true"
    if context.env.get("CHANGE") == "spent":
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
    roots = [context.files.get("/orderer/tls/cacert", b""), *list_added_roots(context)]
    client = OrdererClient(context, name, context.files.get("/crypto/msp/cacerts/ca.crt", b""), roots)
    if context.env.get("CHANGE") == "connection":
        await client.check_connection()
        await _store_update(context, NOTHING)
        return
    try:
        channel = await client.find_channel()
    except ContainerFailed:
        if context.env.get("IS_OPTIONAL") != "true":
            raise
        context.log(f"{member} reaches no orderer of {name}, so the others remove its endpoints.")
        await _store_update(context, NOTHING)
        return
    if "ADDRESS_PATH" in context.env:
        _restore_addresses(context, channel)
        await _store_update(context, NOTHING)
        return
    subject = _name_subject(context)
    change = _compute_change(context, channel, received_update)
    if change is None:
        context.log(f"Nothing to do: the configuration of {name} says so of {subject} already.")
        await _store_update(context, NOTHING)
        return
    header = {"channel": name, "member": member, "joins": joins, "sequence": channel.sequence}
    document = {"simulated": True, **header, **change, "signatures": {}}
    if received_update is not None:
        received = _read_update(context, received_update)
        document["signatures"] = received.get("signatures", {})
        for key in document.keys() & {"sequence", "versions"}:
            document[key] = received.get(key)  # `_submit_update` rejects an outdated update
        if received != document:
            raise context.fail(f"The update of {name} changes something else than {subject}: not signed.")
    awaited = []
    if "ordering" in document:
        awaited = await wait_until_safe(context, client, channel, OrderingChange(**document["ordering"]))
    document["signatures"][context.env.get("CORE_PEER_LOCALMSPID", "")] = admin
    if "orderer update -f update.pb" in context.args:
        _submit_update(context, channel, document)
        await client.wait_until_active(channel, len(awaited), awaited)
    else:
        context.log(f"{context.env.get('CORE_PEER_LOCALMSPID')} has signed the update of {name}.")
    await _store_update(context, base64.b64encode(json.dumps(document, sort_keys=True).encode()).decode())


def _name_subject(context: PodContext) -> str:
    env = context.env
    if "BATCH" in env:
        return "its batch settings"
    if "ORDERER_HOST" in env:
        return f"{env['ORDERER_HOST']}:{env['ORDERER_PORT']}"
    return env.get("ORDERER_NAME") or env.get("MEMBER", "")


def _compute_change(
    context: PodContext, channel: SimulatedChannel, received_update: bytes | None
) -> dict[str, Any] | None:
    """Return the fields that describe the Job's change, or None if the configuration already is as wanted."""
    env = context.env
    has_content = received_update is not None and received_update.strip() != NOTHING.encode()
    received = _read_update(context, received_update) if received_update and has_content else None
    if env.get("CHANGE") in CHANGES:
        previous = None if received_update is None else (received or {}).get("ordering", {})
        change = compute_change(context, channel, previous)
        return None if change is None else {"ordering": asdict(change)}
    if "BATCH" in env:
        batch = {key: item for value in json.loads(env["BATCH"]).values() for key, item in value["value"].items()}
        changed = {key: item for key, item in batch.items() if channel.batch.get(key) != item}
        paths = {"Orderer/BatchTimeout" if key == "timeout" else "Orderer/BatchSize" for key in changed}
        return {"batch": changed, "versions": {path: channel.read_version(path) for path in paths}} if changed else None
    joins = env.get("JOINS") == "true"
    if (env["MEMBER"] in channel.members) == joins:
        return None
    if not joins:
        return {}
    if received_update is not None and not env.get("DEFINITION"):  # a signer without a copy trusts the update's
        return {key: (received or {}).get(key) for key in ("admin", "authority", "ca", "revocations", "anchor")}
    return _define_member(context, channel)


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


def _define_member(context: PodContext, channel: SimulatedChannel) -> dict[str, Any]:
    """Return what a new member adds to the configuration. The MSP of an ordering organization is copied."""
    member = context.env["MEMBER"]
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
    digests = {key: defined.get(key, "") for key in ("admin", "authority", "ca")} | {"revocations": []}
    if member in channel.ordering and _COPIES_MSP in context.args:
        digests = channel.define(member)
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
    error_prefix = (
        f"Error: got unexpected status: BAD_REQUEST -- error applying config update to existing channel '{name}'"
    )
    ordering = OrderingChange(**document["ordering"]) if "ordering" in document else None
    is_application = ordering is None and "batch" not in document
    group = f"/Channel/{'Application' if is_application else 'Orderer'}"
    if not channel.led:
        raise context.fail("Error: got unexpected status: SERVICE_UNAVAILABLE -- no Raft leader")
    # Batch settings and endpoints are versioned separately. [hyperledger/fabric: common/configtx/update.go]
    for path, version in document.get("versions", {}).items():
        if version != channel.read_version(path):
            raise context.fail(
                f"{error_prefix}: error authorizing update: error validating DeltaSet: attempt to set key [Value]  "
                f"/Channel/{path} to version {version + 1}, but key is at version {channel.read_version(path)}"
            )
    is_versioned = is_application or (ordering is not None and ordering.needs_majority)
    if is_versioned and document["sequence"] != channel.sequence:
        raise context.fail(
            f"{error_prefix}: error authorizing update: error validating ReadSet: readset expected key [Group]  {group} at "
            f"version {document['sequence']}, but got version {channel.sequence}"
        )
    administrators = channel.members if is_application else channel.ordering
    signed = {msp for msp, admin in document["signatures"].items() if administrators.get(msp) == admin}
    is_allowed = channel.allows("Admins", signed) if is_application else len(signed) * 2 > len(administrators)
    if not is_allowed and (ordering is None or ordering.needs_majority):
        raise context.fail(
            f"{error_prefix}: error authorizing update: error validating DeltaSet: policy for [Group]  {group} "
            f"not satisfied: implicit policy evaluation failed - {len(signed)} sub-policies were satisfied, but this "
            f"policy requires {len(administrators) // 2 + 1} of the 'Admins' sub-policies to be satisfied"
        )
    if ordering is not None and (objection := find_objection(context.world, channel, member, ordering, signed)):
        raise context.fail(f"{error_prefix}: {objection}")
    if "authority" in document and not channel.agrees_with(member, document):
        raise context.fail(f"{error_prefix}: {describe_msp_conflict(member)}")
    channel.sequence += is_versioned
    changed = _apply_update(channel, document) if ordering is None else apply_change(channel, member, ordering)
    write_configuration(context, channel, changed, sorted(signed))
    context.log(f"Successfully submitted channel update\nChannel {name} is updated.")


def _apply_update(channel: SimulatedChannel, document: dict[str, Any]) -> list[str]:
    """Apply an update of the members or the batch settings, and return the configuration paths that changed."""
    if batch := document.get("batch"):
        channel.batch |= batch
        return sorted(document["versions"])
    member = document["member"]
    if "partner" in document:
        channel.members[member] = ""
        channel.partners[member] = OrganizationFile(json.dumps(document["partner"])).msp
    elif document["joins"]:
        channel.admit(channel.members, member, document)
        channel.addresses[f"Application/{member}/AnchorPeers"] = [document["anchor"]]
    else:
        channel.expel(channel.members, member)
        channel.addresses.pop(f"Application/{member}/AnchorPeers", None)
        channel.partners.pop(member, None)
    return [f"Application/{member}"]


async def _store_update(context: PodContext, encoded: str) -> None:
    if not await context.write("ConfigMap", context.release, {UPDATE_KEY: encoded}):
        await context.replace(context.release, {UPDATE_KEY: encoded})
