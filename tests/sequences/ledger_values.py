"""Compares a preset document with the simulated ledger, without any of the product's own comparisons."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from typing import Any, NamedTuple

from bevel_tui.sandbox.ledgers.ethereum.chain import Ledger
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers, SimulatedChannel
from bevel_tui.sandbox.workloads.shared_state import World

Document = dict[str, Any]

LAW = "exit 0 means that the ledger has the preset's values, or that the output names what is pending"
_KEEPS = r" keeps [^,]*{}.*, although the preset has"
_CHAINCODE = r"pending for .* of chaincode {subject}(?![\w-])"
_DEFINITION = _CHAINCODE + "|{subject} on channel {channel}"
_VOTES = r"pending for .*validator|is not a validator|as failed"
#: for each setting, the lines of output that leave it open
_LEAVES_OPEN = {
    "existence": r"pending for .*\b{channel}\b",
    "timeout": "channel {channel}" + _KEEPS.format("batch timeout"),
    "max_messages": "channel {channel}" + _KEEPS.format("transactions per block"),
    "preferred_kib": "channel {channel}" + _KEEPS.format("preferred block size"),
    "membership": r"{subject} remains in channel {channel}\b|channel {channel} keeps members .*{subject}",
    "anchor peers": (
        r"{subject} remains in channel {channel}\b|channel {channel} keeps (members .*{subject}|{subject}'s anchor peers)"
        r"|pending for {subject}: .*(peer0-{channel}|{channel}-peer0)\b"
    ),
    "consenters": r"{subject}/\S+ remains a consenter|channel {channel} keeps consenters .*{subject}",
    "endpoints": r"{subject}/\S+ remains a consenter|channel {channel} keeps (consenters .*{subject}|{subject}'s orderer endpoints)",
    "commit": _CHAINCODE,
    "version": _DEFINITION + _KEEPS.format("version"),
    "policy": _DEFINITION + _KEEPS.format("endorsement policy"),
    "collections": _DEFINITION + _KEEPS.format("collections"),
    "initialized sequence": _DEFINITION + _KEEPS.format("(version|initialization)"),
    "vote": _VOTES,
    "count": _VOTES,
}


class Difference(NamedTuple):
    """The output has to name its `subject`, its `setting` and, on Fabric, its `channel`."""

    subject: str
    setting: str
    fact: str
    channel: str = ""

    def is_named(self, output: str) -> bool:
        pattern = _LEAVES_OPEN[self.setting].format(subject=re.escape(self.subject), channel=re.escape(self.channel))
        return re.search(pattern, re.sub(r"\n {13,}", " ", output)) is not None


def list_unnamed_differences(world: World, preset: Document, output: str = "") -> list[str]:
    """The ways in which the ledger differs from the preset, except those that a line of `output` leaves open."""
    return [one.fact for one in _list_differences(world, preset) if not one.is_named(output)]


def _list_differences(world: World, preset: Document) -> Iterator[Difference]:
    platform = preset["platform"]
    if platform["type"] == "besu" and "genesis" not in platform:
        yield from _compare_validators(world, preset["organizations"])
    channels = platform.get("channels", ())
    for wanted in channels:
        channel = world.ledger(Ledgers).channels.get(wanted["name"])
        if channel is None:
            yield Difference(wanted["name"], "existence", f"channel {wanted['name']} does not exist", wanted["name"])
            continue
        differences = list(_compare_batch(channel, wanted.get("batch") or {}))
        differences += _list_former_members(channel, preset["organizations"])
        differences += _compare_organizations(channel, wanted.get("participants"), preset["organizations"])
        for chaincode in platform.get("chaincodes", ()):
            if channel.name in (chaincode.get("channels") or [chaincode.get("channel", channels[0]["name"])]):
                differences += _compare_chaincode(channel, chaincode)
        yield from (one._replace(channel=channel.name) for one in differences)


def _compare(subject: str, setting: str, actual: object, wanted: object) -> Iterator[Difference]:
    if wanted is not None and actual != wanted:
        yield Difference(subject, setting, f"{subject} has {setting} {actual} instead of {wanted}")


def _compare_batch(channel: SimulatedChannel, batch: Document) -> Iterator[Difference]:
    actual = channel.batch
    yield from _compare(channel.name, "timeout", actual.get("timeout", "2s"), batch.get("timeout"))
    yield from _compare(channel.name, "max_messages", actual.get("max_message_count", 10), batch.get("max_messages"))
    kib = actual.get("preferred_max_bytes", 1 << 20) >> 10
    yield from _compare(channel.name, "preferred_kib", kib, batch.get("preferred_kib"))


def _get_msp(organization: Document) -> str:
    return organization.get("fabric", {}).get("msp_id", f"{organization['name']}MSP")


def _list_former_members(channel: SimulatedChannel, organizations: list[Document]) -> Iterator[Difference]:
    """Members from outside, such as those added by hand, have no administrator in the sandbox and may stay."""
    staying = channel.members.keys() & set(map(_get_msp, organizations))
    if not channel.allows("Admins", staying):
        return  # nobody may be left to sign the removal, and only the run that drops a member says so
    for msp, administrator in channel.members.items():
        if administrator and msp not in staying:
            yield from _compare(msp.removesuffix("MSP"), "membership", True, False)


def _compare_organizations(
    channel: SimulatedChannel, participants: list[str] | None, organizations: list[Document]
) -> Iterator[Difference]:
    for organization in organizations:
        name = organization["name"]
        nodes = organization.get("fabric", {})
        msp = _get_msp(organization)
        is_member = name in participants if participants else nodes.get("peers") != 0
        yield from _compare(name, "membership", msp in channel.members, is_member)
        yield from _compare(name, "anchor peers", f"Application/{msp}/AnchorPeers" in channel.addresses, is_member)
        namespace = organization.get("namespace", f"{name}-net")
        consenters = {address for address in channel.consenters if f".{namespace}" in address}
        yield from _compare(name, "consenters", len(consenters), nodes.get("orderers"))
        yield from _compare(name, "endpoints", set(channel.addresses.get(f"Orderer/{msp}/Endpoints", ())), consenters)


def _compare_chaincode(channel: SimulatedChannel, chaincode: Document) -> Iterator[Difference]:
    name = chaincode["name"]
    definition = channel.committed.get(name)
    if definition is None:
        yield Difference(name, "commit", f"{name} is not committed on {channel.name}")
        return
    if "source" not in chaincode:
        yield from _compare(name, "version", definition.version, str(chaincode.get("version", "1")))
    policy = chaincode.get("endorsement") or ""
    yield from _compare(name, "policy", definition.policy.replace(" ", ""), policy.replace(" ", ""))
    collections = {one["name"] for one in json.loads(definition.collections or "[]")}
    yield from _compare(name, "collections", collections, {one["name"] for one in chaincode.get("collections", ())})
    if chaincode.get("init"):
        yield from _compare(name, "initialized sequence", channel.initialized.get(name), definition.sequence)


def _compare_validators(world: World, organizations: list[Document]) -> Iterator[Difference]:
    """Every running validator must be on the ledger's list, and the list must be as long as the preset says."""
    chains = world.ledger(Ledger)
    namespaces = {one.get("namespace", f"{one['name']}-bes") for one in organizations}
    nodes = [node for node in chains.nodes() if node.pod["metadata"]["namespace"] in namespaces]
    for node in nodes:
        pod = node.pod["metadata"]["name"]
        if "validator" in pod and node.key.address not in chains.current(node.genesis):
            yield Difference("validator", "vote", f"{pod} is not a validator")
    counts = [one.get("besu", {}).get("validators") for one in organizations]
    if nodes and counts[0] is not None:
        yield from _compare("validator", "count", len(chains.current(nodes[0].genesis)), sum(filter(None, counts)))
