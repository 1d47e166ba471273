"""Verify a Fabric ledger end to end, by sending a test transaction and reading it back from each endorser's peer.

It needs only what a client's transaction would: enough responding endorsers and one orderer. It is sent as an
organization's administrator, from a pod that mounts the administrator's Secret.

Unless the preset specifies a call (`Chaincode.check`), the transaction changes nothing. It calls
`org.hyperledger.fabric:GetMetadata`, which the contract API provides in every language. For chaincodes that don't use
that API, it asks the `_lifecycle` system chaincode for the channel's chaincodes. In a network without chaincodes, a
channel member sends that same query. Both calls are endorsed, ordered and validated like any other transaction.
"""

from __future__ import annotations

import json
from collections.abc import Container, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from itertools import chain

from bevel_tui.kubernetes_objects.restricted_job import JobVolume, read_reports
from bevel_tui.platforms.common.pod_commands import (
    COMMITTED,
    FailedNodes,
    PodCommand,
    PodRunner,
    nothing_sent,
    report_pod_problem,
)
from bevel_tui.platforms.common.quorums import count_majority
from bevel_tui.platforms.fabric.definitions.policies import Policy, Principal, parse_policy
from bevel_tui.platforms.fabric.endorsement.endorsers import needs_partners
from bevel_tui.platforms.fabric.health.harmless_queries import GET_METADATA, LIST_DEFINITIONS
from bevel_tui.platforms.fabric.images import choose_tools_image
from bevel_tui.platforms.fabric.names import chaincodes, channels, find_msp_id, list_custom_msp_ids, split_by_channel
from bevel_tui.platforms.fabric.settings import Chaincode
from bevel_tui.platforms.fabric.steps.chaincodes import Chaincodes
from bevel_tui.platforms.fabric.steps.release_builder import msp_id
from bevel_tui.reachability.ledger_probes import TRANSACTION
from bevel_tui.reachability.protocols.protobuf import read_number
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.commands import bevel_tui_command, kubectl
from bevel_tui.records.network import Network, Organization
from bevel_tui.text.enumerations import join_names
from bevel_tui.text.shell import read_script

ROLE = "fabric-transaction"
#: how many seconds to wait for the transaction to reach every endorsing peer
_TIMEOUT_SECONDS = 30
_LIFECYCLE = "_lifecycle"
_REFUSED = "ledger-refused-transaction"


@dataclass(frozen=True, slots=True)
class CheckCall:
    """The channel, sender, possible endorsers and chaincode of a test transaction."""

    channel: str
    sender: Organization
    endorsers: Sequence[Organization]
    needed: int
    """With fewer endorsing organizations, the transaction is certain to be invalid."""
    chaincode: Chaincode | None = None
    """None in a network without chaincodes, where `_lifecycle` is queried instead."""


async def prove(network: Network, pods: PodRunner, failed: FailedNodes = ()) -> CheckResult:
    """Send a test transaction and read it back from every endorser. The result is `skipped` if none can be sent."""
    ours = {o.name for o in network.organizations if o.managed and o.cluster in pods.clusters}
    calls = list_calls(network, ours, failed)
    if not calls:
        return nothing_sent(network, network.clusters[0].name, "no channel has a peer")
    calls = [call for call in calls if not (call.chaincode and needs_partners(network, call.chaincode))]
    if not calls:
        return nothing_sent(
            network, network.clusters[0].name, "every chaincode needs an external organization's endorsement"
        )
    call = next((call for call in calls if call.sender.name in ours), None)
    if call is None:
        senders = ", ".join(dict.fromkeys(call.sender.name for call in calls))
        reason = f"this test runs as {senders}, whose clusters this machine cannot reach"
        return nothing_sent(network, calls[0].sender.cluster, reason)
    answer = await pods.run(command(network, call, failed))
    problem = answer.problem
    if problem:
        result = report_pod_problem(network, call.sender.cluster, problem)
    else:
        result = evaluate(answer.lines, network, call)
    # Other operators' organizations may not be running or have joined yet, and an adopted channel may have its own
    # policies
    depends_on_others = any(o.name not in ours or o.state == "existing" for o in network.organizations)
    if call.chaincode is None and depends_on_others and result.code == _REFUSED:
        skipped = nothing_sent(network, call.sender.cluster, f"it cannot be endorsed in channel {call.channel} yet")
        return skipped.model_copy(update={"evidence": (result.summary,)})
    return result


def list_calls(network: Network, ours: Container[str], failed: FailedNodes = ()) -> list[CheckCall]:
    """Return the possible test calls, best first. `ours` are the organizations in whose namespaces a pod can be run."""
    planned = Chaincodes(network)
    by_name = {organization.name: organization for organization in network.organizations}
    working = {name for name, organization in by_name.items() if _list_nodes(planned, organization, "peer", failed)}
    definitions = chain.from_iterable(split_by_channel(network, chaincode) for chaincode in chaincodes(network))
    calls = []
    for chaincode in sorted(definitions, key=lambda chaincode: not chaincode.check):
        members = [by_name[name] for name in chaincode.organizations]
        senders = [member for member in members if member.name in ours]
        # Until its operator has committed the chaincode, another operator's transaction would fail.
        sender = _choose_sender(senders, working) if senders and members[0].managed else members[0]
        needed = min(max(1, _count_least_endorsers(network, chaincode)), len(members))
        calls.append(CheckCall(chaincode.channel or "", sender, members, needed, chaincode))
    if calls:
        return calls
    for channel in channels(network):
        members = [by_name[name] for name in channel.participants]
        own_members = [member for member in members if member.name in ours]
        needed = count_majority(len(members))  # the channel's LifecycleEndorsement policy
        endorsers = own_members if sum(member.name in working for member in own_members) >= needed else members
        if members:
            calls.append(CheckCall(channel.name, _choose_sender(own_members or members, working), endorsers, needed))
    return sorted(calls, key=lambda call: any(endorser.name not in ours for endorser in call.endorsers))


def _count_least_endorsers(network: Network, chaincode: Chaincode) -> int:
    if chaincode.endorsement:
        return _count_least_signatures(parse_policy(chaincode.endorsement))
    channel = next(one for one in channels(network) if one.name == chaincode.channel)
    if count_majority(len(channel.participants)) > len(chaincode.organizations):
        return 1  # the channel's policy must have been relaxed
    return count_majority(len(channel.participants))


def _count_least_signatures(policy: Policy | Principal) -> int:
    if isinstance(policy, Principal):
        return 1
    return sum(sorted(map(_count_least_signatures, policy.parts))[: policy.needed])


def _choose_sender(candidates: Sequence[Organization], working: Container[str]) -> Organization:
    return next((candidate for candidate in candidates if candidate.name in working), candidates[0])


def _list_nodes(planned: Chaincodes, organization: Organization, role: str, failed: FailedNodes) -> list[str]:
    names = (node.name for node in planned.of_role(organization, role))
    return [name for name in names if (organization.name, name) not in failed]


def _list_endorsing_peers(planned: Chaincodes, call: CheckCall, failed: FailedNodes) -> list[str]:
    """Return ``organization=address`` for each peer to try. Failed peers are only tried if the others are too few."""
    if sum(bool(_list_nodes(planned, member, "peer", failed)) for member in call.endorsers) < call.needed:
        failed = ()
    peers = []
    for member in call.endorsers:
        for name in _list_nodes(planned, member, "peer", failed):
            peers.append(f"{member.name}={planned.address(member, name, 7051)}")
    return peers


def _list_orderers(planned: Chaincodes, sender: Organization, failed: FailedNodes) -> list[str]:
    """Return the addresses of all orderers, with the sender's usual ones first and the failed ones last."""
    usual = planned.find_orderer_organization(sender)
    ranks = {}
    for organization in planned.orderers:
        for node in planned.of_role(organization, "orderer"):
            has_failed = (organization.name, node.name) in failed
            ranks[planned.address(organization, node.name, 7050)] = (has_failed, organization.name != usual.name)
    return sorted(ranks, key=ranks.__getitem__)


def command(network: Network, call: CheckCall, failed: FailedNodes = ()) -> PodCommand:
    """Build the pod command that sends the test transaction from the sender's namespace."""
    planned = Chaincodes(network)
    sender = call.sender
    namespace = planned.namespace(sender)
    lifecycle = _format_call_argument(LIST_DEFINITIONS)
    callee = {"CHAINCODE": _LIFECYCLE, "CALL": lifecycle}
    if call.chaincode is not None:
        arguments = _format_call_argument(call.chaincode.check) if call.chaincode.check else ""
        callee = {"CHAINCODE": call.chaincode.name, "CALL": arguments}
    ids = list_custom_msp_ids(network)
    own_peers = _list_nodes(planned, sender, "peer", failed) or _list_nodes(planned, sender, "peer", ())
    material = planned.material(sender, "peer0")
    for source in material:  # otherwise the pod would hang if a file is missing
        next(iter(source.values()))["optional"] = True
    return PodCommand(
        cluster=sender.cluster,
        namespace=namespace,
        role=ROLE,
        image=choose_tools_image(planned.network),
        script=read_script(__file__, "transaction.sh"),
        environment={
            "OWN_PEERS": " ".join(f"{name}.{namespace}:7051" for name in own_peers),
            "CORE_PEER_LOCALMSPID": msp_id(sender),
            "CORE_PEER_MSPCONFIGPATH": "/keys/admin/msp",
            "CORE_PEER_TLS_ENABLED": "true",
            "CORE_PEER_TLS_ROOTCERT_FILE": "/keys/admin/msp/tlscacerts/tlsca.crt",
            "ORDERERS": " ".join(_list_orderers(planned, sender, failed)),
            "CHANNEL": call.channel,
            **callee,
            "METADATA": _format_call_argument(GET_METADATA),
            "LIFECYCLE": lifecycle,
            "MSP_IDS": " ".join(f"{member.name}={find_msp_id(ids, member.name)}" for member in call.endorsers),
            "ENDORSERS": " ".join(_list_endorsing_peers(planned, call, failed)),
            "NEEDED": str(call.needed),
            "PATIENCE": str(_TIMEOUT_SECONDS),
        },
        mounts=(JobVolume("keys", "/keys", {"projected": {"sources": material}}),),
        seconds=5 * _TIMEOUT_SECONDS,
    )


def _format_call_argument(arguments: Sequence[str]) -> str:
    """Format the argument of `peer chaincode -c`, escaping `$` so that Kubernetes does not expand it."""
    return json.dumps({"Args": list(arguments)}).replace("$", "\\u0024")


def evaluate(lines: Sequence[str], network: Network, call: CheckCall) -> CheckResult:
    """Turn the output of the test transaction's pod into a check result."""
    sender = call.sender
    members = call.endorsers
    chaincode = call.chaincode.name if call.chaincode else _LIFECYCLE
    details_by_kind: dict[str, list[str]] = {}
    for kind, details in read_reports(lines):
        details_by_kind.setdefault(kind, []).append(details)
    target = f"chaincode {chaincode} in channel {call.channel}"
    result = partial(CheckResult, id=TRANSACTION, cluster=sender.cluster, target=target)
    refusal = partial(result, status="failed", code=_REFUSED)
    silent = details_by_kind.get("silent", [])
    if "sent" in details_by_kind:
        return _evaluate_reads(details_by_kind, result, call)
    if silent and "refused" not in details_by_kind:
        endorser, _, reason = silent[0].partition(" ")
        name, _, address = endorser.partition("=")
        member = next(member for member in members if member.name == name)
        get_pods = kubectl(Chaincodes(network).namespace(member), "get pods")
        return refusal(
            summary=f"too few organizations can endorse chaincode {chaincode}; it fails at {address}: {reason}",
            evidence=tuple(map(_describe_silent_peer, silent)),
        ).with_advice(
            "Check whether the peer and its chaincode are running, and whether the peer can reach the chaincode.",
            get_pods.for_context(network.cluster(member.cluster).context),
        )
    last = lines[-1] if lines else "the pod produced no output"
    callee, _, reason = details_by_kind.get("refused", [f"- {last}"])[0].partition(" ")
    return refusal(
        summary=f"a transaction from {sender.name} was not accepted: {reason}",
        evidence=(f"called: {callee}", *map(_describe_silent_peer, silent)),
    ).with_advice("To find the cause, run:", bevel_tui_command(network.name, "diagnose"))


def _describe_silent_peer(report: str) -> str:
    endorser, _, reason = report.partition(" ")
    name, _, address = endorser.partition("=")
    return f"{name}: {address}: did not endorse: {reason}"


def _evaluate_reads(reports: Mapping[str, Sequence[str]], result: partial[CheckResult], call: CheckCall) -> CheckResult:
    sender = call.sender
    invocation, started, ended = reports["sent"][0].rsplit(" ", 2)
    transaction, _, callee = invocation.partition(" ")
    evidence = [f"transaction {transaction}", f"called: {callee}"]
    blocks: dict[str, int | None] = {}
    for line in reports.get("read", ()):
        endorser, block, *more = line.split(" ", 2)
        name, _, address = endorser.partition("=")
        blocks[name] = _parse_block_number(block)
        outcome = f"block {blocks[name]}" if blocks[name] else " ".join(more)
        evidence.append(f"{name}: {address}: {outcome}")
    evidence += map(_describe_silent_peer, reports.get("silent", ()))
    members = [member for member in call.endorsers if member.name in blocks] or call.endorsers
    missing = [member.name for member in members if blocks.get(member.name) is None]
    if missing:
        return result(
            status="failed",
            code="ledger-lost-transaction",
            summary=f"a transaction sent in {sender.cluster} could not be read from the peers of {join_names(missing)}",
            remedy="Check whether these peers are behind in the channel (ledger-channels). If they are, check their logs for the cause.",
            evidence=tuple(evidence),
            facts=COMMITTED,
        )
    other_clusters = [member.cluster for member in members if member.cluster != sender.cluster] or [sender.cluster]
    endorsed = join_names(member.name for member in members)
    summary = (
        f"a transaction sent in {sender.cluster} and endorsed by {endorsed} was read in {join_names(dict.fromkeys(other_clusters))} "
        f"after {float(ended) - float(started):.1f} s (block {blocks[members[-1].name]})"
    )
    return result(status="ok", summary=summary, evidence=tuple(evidence))


def _parse_block_number(block: str) -> int | None:
    """Return the block number from the hex-encoded first bytes of a block, or None if it cannot be read.

    The number is field 1 of the header, which is field 1 of the block (fabric-protos: common/common.proto).
    """
    try:
        data = bytes.fromhex(block[: len(block) // 2 * 2])
    except ValueError:
        return None
    return read_number(data, 1, 1) or None  # block 0 never contains a call
