"""Simulates the fabric-genesis Job, which builds each channel's genesis block from the organizations' certificates."""

from __future__ import annotations

import base64
import json
import re
from typing import Any

import yaml

from bevel_tui.records.objects import JsonView, Object
from bevel_tui.sandbox.ledgers.common.jobs import vault_token
from bevel_tui.sandbox.ledgers.fabric.config_messages import DEFAULT_BATCH
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers, digest, hash_text
from bevel_tui.sandbox.workloads.fake_containers import PodContext

_ABSENT = "Certficates absent in kuberenetes secrets"  # The typos are in the chart's script.


async def genesis(context: PodContext) -> None:
    """Simulate generate-artifacts, which builds channel artifacts from mounted handoff files and local Secrets."""
    await vault_token(context)
    members = {
        name: await _read_member(context, name) for name in _find_names(r"getMSPCerts admin-msp \S+/(\S+)", context)
    }
    for name, member in members.items():
        member["config"] = await _read_config_digest(context, name)
    for orderer, owner in re.findall(r"getOrdererTLSCerts ([^\s$]+) \S+/(\S+)", context.args):
        if owner in members:
            members[owner]["orderers"][orderer] = await _read_orderer_digest(context, orderer, owner)
    profiles = _read_profiles(context)
    for name in _find_names(r"writeNewOrg (\S+)-new-data", context):
        await _write_definition(context, name, members)
    if "2.5" not in context.env.get("NETWORK_VERSION", "2.5"):
        await _write_transactions(context, profiles, members)
        return
    for channel in _find_names(r"writeSafeSecret (\S+)-genesis \1\.genesis\.block", context):
        block = _make_block(context, channel, profiles, members)
        if len(block["orderer"]) > 1:  # separate operators verify each other's orderers with these
            authorities = (block["organizations"][msp]["authority"] for msp in block["orderer"])
            block["roots"] = [context.world.ledger(Ledgers).certificates[key].decode() for key in authorities]
        context.log("version 2.5.x")
        await _write_config_map(context, f"{channel}-genesis", block)


async def _write_config_map(context: PodContext, name: str, document: dict[str, object]) -> None:
    text = json.dumps(document, sort_keys=True).replace("\\n", "\n")  # a real block has its certificates verbatim
    encoded = base64.b64encode(text.encode()).decode()
    await context.write_missing("ConfigMap", name, {f"{name}_base64": encoded})


async def _write_definition(context: PodContext, name: str, members: dict[str, dict[str, object]]) -> None:
    """Simulate ``configtxgen -printOrg``, which outputs an organization's section of a channel configuration."""
    (msp,) = _find_names(rf"-printOrg (\S+) > {name}_new", context)
    if name not in members or _read_owners(context).get(msp) != name:
        raise context.fail(f"[common.tools.configtxgen] doPrintOrg -> FATA Organization {msp} not found")
    document = json.dumps({"simulated": True, "organization": msp, **_describe_member(members[name])}, sort_keys=True)
    await context.write_missing("ConfigMap", f"{name}-new-data", {f"{name}-new-data": document})


def _describe_member(member: Object) -> dict[str, object]:
    return {key: member[key] for key in ("ca", "authority", "admin", "config")}


def _find_profile(context: PodContext, profiles: Object, channel: str) -> JsonView:
    if profiles.get(channel) is None:
        raise context.fail(f"[common.tools.configtxgen.localconfig] Load -> PANI Could not find profile: {channel}")
    return JsonView(profiles[channel])


async def _write_transactions(
    context: PodContext, profiles: dict[str, Any], members: dict[str, dict[str, object]]
) -> None:
    """Write the Fabric 2.2 artifacts: the system channel block, and each channel's creation and anchor transactions."""
    system = JsonView(profiles).part("OrdererGenesis")
    if _find_names(r"writeSafeSecret (syschannel)-genesis", context):
        context.log("version 2.2.x syschannel genesis")
        consortium = [o["Name"] for entry in system.part("Consortiums").values() for o in entry["Organizations"]]
        system_profiles = {"OrdererGenesis": {**system, "Consortium": consortium}}
        block = _make_block(context, "OrdererGenesis", system_profiles, members)
        block |= {"channel": "syschannel", "consortium": consortium}
        await _write_config_map(context, "syschannel-genesis", block)
    for channel in _find_names(r"writeSafeSecret (\S+)-channeltx \1\.tx", context):
        profile = _find_profile(context, profiles, channel)
        application = profile.parts("Application", "Organizations")
        names = [o["Name"] for o in application]
        context.log("version 2.2.x")
        document = {
            "simulated": True,
            "channel": channel,
            "consortium": profile.get("Consortium"),
            "application": names,
        }
        await _write_config_map(context, f"{channel}-channeltx", document)
        for organization in application:
            owner = _read_owners(context)[organization["Name"]]
            anchors = [f"{a['Host']}:{a['Port']}" for a in organization.parts("AnchorPeers")]
            if not anchors:
                raise context.fail(
                    "[common.tools.configtxgen] doOutputAnchorPeersUpdate -> FATA no anchor peers for "
                    f"{organization['Name']}"
                )
            document = {"simulated": True, "channel": channel, "organization": organization["Name"], "anchors": anchors}
            await _write_config_map(context, f"{channel}-{owner}-anchortx", document)


def _find_names(pattern: str, context: PodContext) -> list[str]:
    names = (name for name in re.findall(pattern, context.args) if "$" not in name)
    return list(dict.fromkeys(names))


async def _read_member(context: PodContext, name: str) -> dict[str, Any]:
    handoff_file = context.files.get(f"/templates/{name}.json")
    data = (
        await context.read("Secret", "admin-msp")
        if handoff_file is None
        else _decode_secret(context, f"{name}.json", handoff_file)
    )
    if data is None:
        raise context.fail(_ABSENT)
    for key in ("admincerts", "cacerts", "tlscacerts"):
        if b"BEGIN CERTIFICATE" not in data.get(key, b""):
            folder = f"/templates/crypto-config/organizations/{name}/msp/{key}"
            raise context.fail(
                f"[common.tools.configtxgen] func1 -> PANI Could not load MSP of {name}MSP: "
                f"could not load a valid ca certificate from directory {folder}"
            )
    return {
        "ca": hash_text(data["cacerts"]),
        "authority": context.world.ledger(Ledgers).store_certificate(data["cacerts"]),
        "admin": digest(data["admincerts"]),
        "orderers": {},
        "config": "",
    }


def _decode_secret(context: PodContext, name: str, handoff_file: bytes) -> dict[str, bytes]:
    """Decode the data of a Secret that was handed off as JSON."""
    try:
        data = json.loads(handoff_file)["data"]
        return {key: base64.b64decode(value) for key, value in data.items()}
    except (ValueError, KeyError, TypeError, AttributeError):
        raise context.fail(f"jq: error: {name}: Cannot read the handed-over Secret", 5) from None


async def _read_config_digest(context: PodContext, name: str) -> str:
    """Return the digest of the MSP's config.yaml, or an empty string for an organization without peers."""
    if f"/templates/{name}-config-file.json" not in context.args:
        return ""
    handoff_file = context.files.get(f"/templates/{name}-config-file.json")
    if handoff_file is not None:
        try:
            return hash_text(str(json.loads(handoff_file)["data"]["mspConfig"]).encode())
        except (ValueError, KeyError, TypeError):
            raise context.fail(f"jq: error: {name}-config-file.json: no mspConfig", 5) from None
    after = context.args.split(f"/templates/{name}-config-file.json", 1)[1]
    match = re.search(r"kubectl get configmap (\S+)-msp-config", after)
    config_map = await context.read("ConfigMap", f"{match.group(1)}-msp-config") if match else None
    if config_map is None:
        raise context.fail("MSP Config absent in Kuberenetes")
    return hash_text(config_map.get("mspConfig", b""))


async def _read_orderer_digest(context: PodContext, orderer: str, owner: str) -> str:
    handoff_file = context.files.get(f"/templates/{orderer}-orderer-tls.json")
    if handoff_file is None:
        secret = await context.read("Secret", f"{orderer}-tls")
        if secret is None:
            raise context.fail(_ABSENT)
        return context.world.ledger(Ledgers).store_certificate(secret.get("servercrt", b""))
    folder = f"${{OUTPUT_PATH_PEER}}/{owner}/orderers/{orderer}/tls"
    if f"> {folder}/server.crt" in context.args and f"mkdir -p {folder}" not in context.args:
        # This reproduces a chart bug: the directory is not created for other organizations' orderers.
        path = folder.replace("${OUTPUT_PATH_PEER}", "/templates/crypto-config/organizations")
        raise context.fail(f"bash: line 1: {path}/server.crt: No such file or directory")
    certificate = _decode_secret(context, f"{orderer}-orderer-tls.json", handoff_file).get("servercrt", b"")
    return context.world.ledger(Ledgers).store_certificate(certificate)


def _read_profiles(context: PodContext) -> dict[str, object]:
    text = context.text("/templates/configtx.yaml")
    try:
        document = yaml.safe_load(text)
        return dict(document["Profiles"] or {})
    except (yaml.YAMLError, KeyError, TypeError):
        raise context.fail(
            "[common.tools.configtxgen.localconfig] Load -> PANI Error reading configuration: "
            "While parsing config: configtx.yaml"
        ) from None


def _read_owners(context: PodContext) -> dict[str, str]:
    """Map each MSP name to the organization whose directory holds its certificates."""
    organizations = yaml.safe_load(context.text("/templates/configtx.yaml"))["Organizations"]
    return {organization["Name"]: organization["MSPDir"].split("/")[-2] for organization in organizations}


def _make_block(
    context: PodContext, channel: str, profiles: dict[str, Any], members: dict[str, dict[str, Any]]
) -> dict[str, Any]:
    profile = _find_profile(context, profiles, channel)
    ordering = profile.part("Orderer")
    consenters = ordering.parts("EtcdRaft", "Consenters")
    participants = profile.get("Consortium") if channel == "OrdererGenesis" else None
    if participants is None:
        participants = [o["Name"] for o in profile.parts("Application", "Organizations")]
    orderers = [o["Name"] for o in ordering.parts("Organizations")]
    owners = _read_owners(context)
    for name in [*participants, *orderers]:
        if owners[name] not in members:
            raise context.fail(
                f"[common.tools.configtxgen] func1 -> PANI Error loading MSP configuration for org: {name}"
            )
    block_consenters = []
    for consenter in consenters:
        match = re.search(r"organizations/([^/]+)/orderers/([^/]+)/tls", consenter["ServerTLSCert"])
        certificate = members.get(match.group(1), {}).get("orderers", {}).get(match.group(2)) if match else None
        if certificate is None:
            raise context.fail(
                "[common.tools.configtxgen] func1 -> PANI Error creating consensus metadata: cannot load client cert "
                f"for consenter {consenter['Host']}:{consenter['Port']}: open {consenter['ServerTLSCert']}: "
                "no such file or directory"
            )
        msp = next((name for name in orderers if match and owners[name] == match.group(1)), "")
        address = {"host": consenter["Host"], "port": consenter["Port"]}
        block_consenters.append({**address, "certificate": certificate, "msp": msp})
    return {
        "simulated": True,
        "channel": channel,
        "application": participants,
        "orderer": orderers,
        "consenters": block_consenters,
        "organizations": {name: _describe_member(members[owners[name]]) for name in (*participants, *orderers)},
        **_read_batch(ordering),
    }


def _read_batch(ordering: JsonView) -> dict[str, object]:
    """Return a profile's batch settings under their names in a configuration, unless they are the chart's defaults."""
    sizes = ordering.part("BatchSize")
    if not sizes:
        return {}
    batch = {
        "timeout": ordering["BatchTimeout"],
        "max_message_count": sizes["MaxMessageCount"],
        "preferred_max_bytes": int(sizes["PreferredMaxBytes"].removesuffix(" KB")) << 10,
    }
    return {} if batch.items() <= DEFAULT_BATCH.items() else {"batch": batch}
