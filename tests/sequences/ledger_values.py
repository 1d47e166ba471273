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
_LEAVES_OPEN = r"pending for|although the preset has|remains? (in|a consenter)|is not a validator|as failed"


class Difference(NamedTuple):
    """`subject` is the word by which the output has to name it."""

    subject: str
    fact: str


def list_unnamed_differences(world: World, preset: Document, output: str = "") -> list[str]:
    """The ways in which the ledger differs from the preset, except those that a line of `output` leaves open."""
    lines = [line for line in re.sub(r"\n {13,}", " ", output).splitlines() if re.search(_LEAVES_OPEN, line)]
    return [one.fact for one in _list_differences(world, preset) if not any(one.subject in line for line in lines)]


def _list_differences(world: World, preset: Document) -> Iterator[Difference]:
    platform = preset["platform"]
    if platform["type"] == "besu" and "genesis" not in platform:
        yield from _compare_validators(world, preset["organizations"])
    channels = platform.get("channels", ())
    for wanted in channels:
        channel = world.ledger(Ledgers).channels.get(wanted["name"])
        if channel is None:
            yield Difference(wanted["name"], f"channel {wanted['name']} does not exist")
            continue
        yield from _compare_batch(channel, wanted.get("batch") or {})
        yield from _compare_organizations(channel, wanted.get("participants"), preset["organizations"])
        for chaincode in platform.get("chaincodes", ()):
            if channel.name in (chaincode.get("channels") or [chaincode.get("channel", channels[0]["name"])]):
                yield from _compare_chaincode(channel, chaincode)


def _compare(subject: str, setting: str, actual: object, wanted: object) -> Iterator[Difference]:
    if wanted is not None and actual != wanted:
        yield Difference(subject, f"{subject} has {setting} {actual} instead of {wanted}")


def _compare_batch(channel: SimulatedChannel, batch: Document) -> Iterator[Difference]:
    actual = channel.batch
    yield from _compare(channel.name, "timeout", actual.get("timeout", "2s"), batch.get("timeout"))
    yield from _compare(channel.name, "max_messages", actual.get("max_message_count", 10), batch.get("max_messages"))
    kib = actual.get("preferred_max_bytes", 1 << 20) >> 10
    yield from _compare(channel.name, "preferred_kib", kib, batch.get("preferred_kib"))


def _compare_organizations(
    channel: SimulatedChannel, participants: list[str] | None, organizations: list[Document]
) -> Iterator[Difference]:
    for organization in organizations:
        name = organization["name"]
        nodes = organization.get("fabric", {})
        msp = nodes.get("msp_id", f"{name}MSP")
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
        yield Difference(name, f"{name} is not committed on {channel.name}")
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
            yield Difference("validator", f"{pod} is not a validator")
    counts = [one.get("besu", {}).get("validators") for one in organizations]
    if nodes and counts[0] is not None:
        yield from _compare("validator", "count", len(chains.current(nodes[0].genesis)), sum(filter(None, counts)))
