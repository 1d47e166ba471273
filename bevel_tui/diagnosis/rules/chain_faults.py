"""Report what a chain's blocks and pools show: validators that miss their turns, and transactions that keep waiting."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import reduce

from bevel_tui.diagnosis.configuration.chain_configuration import list_validator_changes, name_addresses
from bevel_tui.diagnosis.finding import ClusterItem, find_access, snapshot_rule
from bevel_tui.diagnosis.health.chain_facts import describe_missed_turns, read_chain_facts
from bevel_tui.diagnosis.health.chain_validators import Seat, ValidatorSet, find_activity, find_history
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.health.model import Health, QuorumCount
from bevel_tui.diagnosis.health.waiting_transactions import WaitingGroup
from bevel_tui.diagnosis.relations.ledger_nodes import LedgerShape, NodeState, list_node_pods, read_shape
from bevel_tui.diagnosis.rules.outages import ask_operators
from bevel_tui.network.ledger.fatal_losses import list_critical_clusters
from bevel_tui.platforms.common.checks import ValidatorRules
from bevel_tui.platforms.common.quorums import count_majority
from bevel_tui.platforms.registry import platform
from bevel_tui.records.commands import ShellCommand, bevel_tui_command, build_json_request, kubectl
from bevel_tui.records.findings import FindingDraft
from bevel_tui.records.network import Network
from bevel_tui.records.remedy import Basis, Remedy
from bevel_tui.records.snapshot import NetworkFacts, Snapshot
from bevel_tui.text import shell
from bevel_tui.text.enumerations import join_names
from bevel_tui.text.rpc_requests import format_request

TURNS = "LEDGER-TURNS"
WAITING = "LEDGER-WAITING"
CROWDED = "LEDGER-CROWDED"
FUTURE = "LEDGER-FUTURE"
_MAX_EVIDENCE_LINES = 8
_RESTRICT_SENDERS = (
    "Gas is free, so anyone who reaches a node can do this. Restrict who may send: set `exposure.rpc: token` and "
    "`platform.node_allowlist: true` in the preset, and deploy."
)
_AWAIT_BLOCK_TIME = (
    "Check the time server of the validators' machines, whose clocks were ahead when they made this block. The chain "
    "resumes by itself at the block's time, and a restart does not help."
)
_SLEW_CLOCKS = (
    "If the clocks of the validators' machines are still ahead, correct them gradually. If they are set back in one "
    "step, the chain stops until they reach the block's time."
)
_REMEDIES = {
    "price": (
        "Gas should be free. Remove the minimum gas price or priority fee from the validators' options, or have the "
        "clients pay it. To see what differs from the preset, run:",
        "plan --diff",
    ),
    "too-large": (
        "Restore the validators' target gas limit, or raise `platform.gas_limit`. The limit only changes by 1/1024 per "
        "block, so meanwhile send the transactions again with less gas. To see what differs from the preset, run:",
        "plan --diff",
    ),
    "unshared": (
        "The validators reject the transactions, or never received them. Compare their pool options and account "
        "allowlists with this node's. If they match, restart this node, so that it announces its pool again:",
        "",
    ),
    "passed-over": (
        "Check the validators' pool and block options, such as their time limit for selecting transactions. If only one "
        "transaction is stuck, its sender can replace it with another that has the same nonce and a higher price. To see "
        "whether a new transaction gets through, run:",
        "check --transaction",
    ),
}


@snapshot_rule
def report_chain_faults(snapshot: Snapshot) -> Iterator[FindingDraft]:
    """Report the faults of each chain, unless a run or a broken link explains them."""
    for network in snapshot.networks:
        health = evaluate_health(snapshot, network)
        shape = read_shape(network.document)
        if shape is None or health.is_changing or health.is_split:
            continue
        count = health.verdict.find_consensus()
        if count is not None and count.has_future_block:
            yield _report_future_block(network, health, count)
        facts = read_chain_facts(snapshot, shape, health.nodes)
        for seat in facts.validators.missing if facts.validators else ():
            if facts.validators and not _is_explained(seat, health):
                yield _report_turns(snapshot, network, shape, health, facts.validators, seat)
        faults = [group for group in facts.waiting if group.is_fault]
        if faults and not (health.is_consensus_down or health.stuck_pools):
            yield _report_waiting(network, shape, health, max(faults, key=lambda group: group.is_outage))


def _report_future_block(network: NetworkFacts, health: Health, count: QuorumCount) -> FindingDraft:
    place = next((state for state in health.nodes if state.has_answered), health.nodes[0])
    item = ClusterItem(place.cluster, "Ledger", place.node.namespace, network.name)
    cause = f"{count.reason[0].upper()}{count.reason[1:]}."
    if count.answer == "no":
        return item.report(FUTURE, cause, Remedy(_AWAIT_BLOCK_TIME))
    return item.report(FUTURE, cause, Remedy(_SLEW_CLOCKS), severity="warning")


def _is_explained(seat: Seat, health: Health) -> bool:
    """Return whether a validator's node, or its cluster, has a finding of its own."""
    state = seat.state
    if state is None or not state.node.managed:
        return False
    return not state.has_answered or any(
        link.state is state and not link.host for link in health.broken_links if link.link != "requests"
    )


def _report_turns(
    snapshot: Snapshot, network: NetworkFacts, shape: LedgerShape, health: Health, validators: ValidatorSet, seat: Seat
) -> FindingDraft:
    clause = describe_missed_turns(seat)
    sentences = [f"{clause[0].upper()}{clause[1:]}.", _describe_margin(health, validators)]
    evidence = [f"{seat.address} has missed its last {seat.missed} turns", *_describe_admission(health, seat)]
    own = seat.state if seat.state is not None and seat.state.node.managed else None
    if own is not None:
        place = own
        text = "Check the node's CPU, clock and log, and whether its genesis and options match the others'. To restart it, run:"
        remedy = Remedy(text, kubectl(own.node.namespace, f"delete pod {own.pod}"))
    elif seat.state is not None and seat.is_identified:
        place = seat.state
        remedy = Remedy(ask_operators([place]))
    else:
        place = next((state for state in health.nodes if state.has_answered), health.nodes[0])
        remedy = _advise_on_removal(snapshot, shape, validators, seat)
    name = place.node.release if own or seat.is_identified else f"{network.name}/{seat.address}"
    item = ClusterItem(place.cluster, "Ledger", place.node.namespace, name)
    return item.report(TURNS, " ".join(sentences), remedy, evidence=evidence)


def _describe_margin(health: Health, validators: ValidatorSet) -> str:
    voting = len(validators.seats) - len(validators.missing)
    activity = "proposing" if validators.has_unseen_votes else "voting"
    sentence = f"A block needs {validators.needed} of {len(validators.seats)} validators, and {voting} are {activity}"
    count = health.verdict.find_consensus()
    is_spread = len({state.cluster for state in health.nodes}) > 1
    if count is None or count.answer == "no" or not is_spread:
        return f"{sentence}."
    critical = sorted(list_critical_clusters(count.service, count.possible))
    if not critical:
        return f"{sentence}."
    return f"{sentence}, so the ledger would stop with the loss of cluster {join_names(critical, 'or')}."


def _describe_admission(health: Health, seat: Seat) -> Iterator[str]:
    names = name_addresses(answer for state in health.nodes for answer in state.answers)
    for change in list_validator_changes(filter(None, map(find_activity, health.nodes))):
        if seat.address in change.after and seat.address not in change.before:
            voters = [names.get(vote.voter, vote.voter) for vote in change.votes]
            origin = f"it has been a validator since block {change.number}"
            yield f"{origin}, with the votes of {join_names(voters, most=4)}" if voters else origin
            return


def _advise_on_removal(snapshot: Snapshot, shape: LedgerShape, validators: ValidatorSet, seat: Seat) -> Remedy:
    if seat.state is not None:
        others = [
            one.state for one in validators.seats if one.state and not (one.is_identified or one.state.node.managed)
        ]
        return Remedy(ask_operators(others, "to check their validators"))
    command = build_removal_vote(snapshot, shape.network, validators, seat.address)
    if command is None:
        text = (
            f"If no node has this address, more than half of the validators must vote to remove {seat.address}. Ask "
            "their operators to do that, as described in docs/besu.md#vote-on-a-validator. Otherwise, ask its owner to start "
            "the node."
        )
        return Remedy(text)
    text = (
        "If a partner has this address, ask them to start their node. Otherwise, vote it out, which takes a few blocks:"
    )
    return Remedy(text, command, Basis.RELATED)


def _report_waiting(network: NetworkFacts, shape: LedgerShape, health: Health, group: WaitingGroup) -> FindingDraft:
    validators = [state for state in health.nodes if state.node.role == "validator" and state.has_answered]
    place = (group.nodes if group.reason == "unshared" else validators or group.nodes or health.nodes)[0]
    if group.reason == "crowded":
        remedy = _advise_on_filler(shape, group)
    else:
        text, subcommand = _REMEDIES[group.reason]
        remedy = Remedy(text, _choose_command(network, place, subcommand))
    evidence = list(_list_evidence(health.nodes, group))[:_MAX_EVIDENCE_LINES]
    item = ClusterItem(place.cluster, "Ledger", place.node.namespace, network.name)
    cause = f"{group.clause[0].upper()}{group.clause[1:]}."
    finding = item.report(CROWDED if group.reason == "crowded" else WAITING, cause, remedy, evidence=evidence)
    return finding if group.is_outage else replace(finding, severity="warning")


def _choose_command(network: NetworkFacts, place: NodeState, subcommand: str) -> ShellCommand:
    if subcommand:
        return bevel_tui_command(network.name, subcommand)
    return kubectl(place.node.namespace, f"delete pod {place.pod}")


def _advise_on_filler(shape: LedgerShape, group: WaitingGroup) -> Remedy:
    sentences = [f"Stop the application that sends from {group.filler}."]
    if not shape.network.platform.joins_chain:
        senders = ",".join(sorted({entry.sender.sender for entry in group.entries})[:8]) or "ADDRESS,ADDRESS"
        sentences.append(_RESTRICT_SENDERS)
        sentences.append(
            "The transactions that it has already sent stay in the pools. To let your own go first, also set "
            f'`BESU_TX_POOL_PRIORITY_SENDERS: "{senders}"` in `pods.roles.validator.env`.'
        )
    return Remedy(" ".join(sentences), basis=Basis.RELATED)


def _list_evidence(states: Sequence[NodeState], group: WaitingGroup) -> Iterator[str]:
    history = find_history(states)
    for block in history.blocks[-2:] if history else ():
        yield f"block {block.number}: {block.transactions} transactions, {block.gas_used:,} of {block.gas_limit:,} gas"
    entries = sorted(group.entries, key=lambda entry: entry.sender.is_local)
    for state, sender, seconds in {entry.sender.sender: entry for entry in entries}.values():
        yield f"{sender.sender}: nonce {sender.nonce} has waited {seconds:.0f} s at {state.node}"


def build_removal_vote(
    snapshot: Snapshot, network: Network, validators: ValidatorSet, address: str
) -> ShellCommand | None:
    """Return the command, or None if this operator does not run a working majority.

    A validator that has voted the other way keeps that vote, but those that are left out can never form a majority.
    """
    rules = platform(network.platform.type).checks().validator_rules
    if rules is None:
        return None
    body = format_request(rules.find_vote_method(network), address, False)
    voters = [seat.state for seat in validators.seats if seat.state and seat.state.has_answered and not seat.is_missing]
    voters.sort(key=lambda state: (state.cluster, state.node.release))
    commands = [
        command for state in voters if state.node.managed and (command := _build_request(snapshot, rules, state, body))
    ]
    majority = count_majority(len(validators.seats))
    return reduce(ShellCommand.and_then, commands[:majority]) if len(commands) >= majority else None


def _build_request(snapshot: Snapshot, rules: ValidatorRules, state: NodeState, body: str) -> ShellCommand | None:
    """A closed organization's voting API is only served inside the cluster, by a container that has Node.js."""
    cluster = snapshot.cluster(state.cluster)
    pods = list_node_pods(cluster, state) if cluster else []
    if any(container.name == rules.proxy_container for pod in pods for container in pod.pod_spec.containers):
        url = f"http://127.0.0.1:{rules.proxy_port}"
        script = f'http.request("{url}",{{method:"POST"}},r=>r.pipe(process.stdout)).end(process.argv[1])'
        words = (
            "exec",
            state.pod,
            "-c",
            rules.proxy_container,
            "--",
            "node",
            "-e",
            shell.quoted(script),
            shell.quoted(body),
        )
        return ShellCommand("kubectl", words, state.node.namespace).bind(find_access(snapshot, state.cluster, None))
    endpoint = next((one for one in state.endpoints if one.id.endswith("/rpc") and one.gateway), None)
    return build_json_request(f"http://{endpoint.host}:{endpoint.port}", body) if endpoint else None
