"""Build a network's `Health` from a snapshot: find the broken links, ask the judge, and put its verdict into words."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace

from bevel_tui.diagnosis.health.chain_facts import read_chain_facts
from bevel_tui.diagnosis.health.client_trials import describe_refused_collection
from bevel_tui.diagnosis.health.failed_relays import add_relay_links, find_unreached
from bevel_tui.diagnosis.health.gather_evidence import gather_evidence, list_untested
from bevel_tui.diagnosis.health.judge.clients import list_entry_nodes
from bevel_tui.diagnosis.health.judge.evidence import Evidence
from bevel_tui.diagnosis.health.judge.ledger import judge_ledger
from bevel_tui.diagnosis.health.lost_clusters import name_lost_cluster
from bevel_tui.diagnosis.health.model import (
    YES,
    Health,
    Participation,
    Partners,
    Verdict,
    join_node_names,
    join_reasons,
    rank_availability,
)
from bevel_tui.diagnosis.health.observations import find_hanging_links, list_observations
from bevel_tui.diagnosis.health.own_services import list_own_services
from bevel_tui.diagnosis.health.packet_loss import find_packet_losses, is_only_lossy
from bevel_tui.diagnosis.health.partitions import add_cuts
from bevel_tui.diagnosis.health.partner_gateways import list_gateway_faults
from bevel_tui.diagnosis.health.paths import PathEvaluator, list_other_ledgers
from bevel_tui.diagnosis.health.peer_counts import count_seen, list_connected_clusters, list_peer_reports
from bevel_tui.diagnosis.health.stalls import (
    has_connected_quorum,
    has_regained_quorum,
    list_stuck_pools,
    list_unshared_pools,
)
from bevel_tui.diagnosis.health.summary import describe_restriction, list_tolerated_nodes, summarize_verdict
from bevel_tui.diagnosis.health.write_tests import list_untested_clients
from bevel_tui.diagnosis.relations.ledger_nodes import LedgerShape, NodeState, list_node_states, read_shape
from bevel_tui.diagnosis.relations.network_presence import has_inventory, is_run_active, is_stopped
from bevel_tui.diagnosis.relations.open_work import is_first_deployment_open
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.reachability.channel_health import evaluate_channels
from bevel_tui.reachability.trace.elimination import eliminate
from bevel_tui.records.snapshot import NetworkFacts, Snapshot

#: check IDs
WORKS = "ledger-works"
TRANSACTION = "ledger-transaction"
#: the key in a check's facts that holds the name of its network
NETWORK_FACT = "network"
#: the key that holds the original status of a result that is shown as skipped, because it may be out of date
EARLIER_STATUS_FACT = "earlier-status"


def evaluate_health(snapshot: Snapshot, network: NetworkFacts, previous: Health | None = None) -> Health:
    """Return the health of one network. The answer is "no" if any channel or contract is unusable for everyone.

    The result is stored in the snapshot, so after a call with the `previous` health, all other callers get it too.
    """
    key = ("health", network.name)
    if key not in snapshot.memo or previous is not None:
        snapshot.memo[key] = _evaluate_network(_select_network(snapshot, network), network, previous)
    health: Health = snapshot.memo[key]
    return health


def evaluate_cluster_links(snapshot: Snapshot) -> dict[tuple[str, str], str]:
    """Return the known state of each (from, to) connection between clusters.

    A connection is "failed" if it is cut, and "ok" if the nodes in both clusters have a full peer count. That count
    may include outside peers, so "ok" is omitted if blocks are overdue, or if no request sent across got a response.
    """
    working: set[tuple[str, str]] = set()
    broken: set[tuple[str, str]] = set()
    unconfirmed: set[tuple[str, str]] = set()
    for network in snapshot.networks:
        health = evaluate_health(snapshot, network)
        shape = read_shape(network.document)
        if shape is None:
            continue
        broken |= health.cuts
        # an outside voter can take the place of a missing node in the peer counts
        for channel in health.channels.keys() - {voters.channel for voters in network.voters if voters.strangers}:
            reports = list_peer_reports(health.nodes, channel)
            if count_seen(reports) == len(reports):  # a higher count would include nodes in unknown clusters
                working.update(list_connected_clusters(shape, health.nodes, channel))
        unconfirmed.update(_list_unconfirmed_links(health))
    return dict.fromkeys(working - unconfirmed, "ok") | dict.fromkeys(broken, "failed")


def _list_unconfirmed_links(health: Health) -> set[tuple[str, str]]:
    """Return the (from, to) pairs of clusters in which nodes wait for blocks or responses, and none got through."""
    clusters = {state.node.organization: state.cluster for state in health.nodes}
    relays = [(state.cluster, one) for state in health.nodes for one in state.relayed if one.partner in clusters]
    tried = {(source, clusters[one.partner]) for source, one in relays}
    stuck = {broken.state.cluster for broken in health.broken_links if broken.link == "blocks"}
    tried.update((source, target) for source in stuck for target in clusters.values())
    return tried - {(source, clusters[one.partner]) for source, one in relays if one.state == "answers"}


def _select_network(snapshot: Snapshot, network: NetworkFacts) -> Snapshot:
    """Return the snapshot without the checks and responses of other networks.

    If several networks are watched, each check records which one it belongs to.
    """
    checks = [c for c in snapshot.checks if c.cluster in network.clusters or not network.clusters]
    own = tuple(check for check in checks if check.facts.get(NETWORK_FACT, network.name) == network.name)
    return replace(snapshot, checks=own, answers=tuple(one for one in snapshot.answers if one.network == network.name))


def judge_snapshot(
    snapshot: Snapshot,
    network: NetworkFacts,
    shape: LedgerShape,
    previous: Verdict | None = None,
    testimony: Mapping[LedgerNode, Participation] | None = None,
) -> Health:
    """Return the health of the nodes in `shape`, regardless of whether the network is stopped or being changed.

    `testimony` is what the caller knows about single nodes beyond the snapshot.
    """
    states = tuple(list_node_states(snapshot, network, shape))
    readings = (figures for state in states for figures in state.figures)
    channels = evaluate_channels(readings, shape.pace.longest_pause if shape.pace else 0.0)
    health = Health("yes", "", states, channels=channels, is_joined=shape.network.platform.joins_chain)
    health, unreached = _examine_paths(snapshot, network, shape, health)
    chain = read_chain_facts(snapshot, shape, states)
    evidence = gather_evidence(snapshot, network, shape, health, chain, unreached)
    evidence = replace(evidence, testimony=_merge_testimony(evidence.testimony, testimony or {}))
    health = replace(
        health,
        verdict=judge_ledger(evidence, previous),
        is_obstructed=any(not obstacle.is_unconfirmed for obstacle in evidence.obstacles),
        restriction=chain.restriction
        or describe_refused_collection(states)
        or join_reasons(evidence.failed_links.values()),
        remark=chain.note or _describe_joining(states, evidence),
        untested=(*list_untested(snapshot, network, health), *chain.untested),
    )
    faultless = {
        name: own for name, own in list_entry_nodes(evidence).items() if health.verdict.clients[name].answer == "yes"
    }
    health = replace(health, untested_clients=dict(list_untested_clients(snapshot, shape, faultless)))
    health = _explain_stall(snapshot, shape, summarize_verdict(health, evidence))
    health = add_relay_links(health, unreached)
    health = replace(health, tolerated=tuple(list_tolerated_nodes(health, evidence)))
    return _apply_checks(snapshot, evidence, health)


def _describe_joining(states: Sequence[NodeState], evidence: Evidence) -> str:
    joining = [state for state in states if state.is_working and evidence.joining.get(state.node)]
    verbs = "is joining, and does" if len(joining) == 1 else "are joining, and do"
    return f"{join_node_names(joining)} {verbs} not vote yet" if joining else ""


def _merge_testimony(
    from_chain: Mapping[LedgerNode, Participation], from_caller: Mapping[LedgerNode, Participation]
) -> dict[LedgerNode, Participation]:
    """Return the worse testimony for each node, because a block that it proposed earlier does not show that it runs now."""
    merged = dict(from_chain)
    for node, own in from_caller.items():
        merged[node] = min(own, merged.get(node, own), key=rank_availability)
    return merged


def _evaluate_network(snapshot: Snapshot, network: NetworkFacts, previous: Health | None) -> Health:
    shape = read_shape(network.document)
    if shape is None or not shape.nodes:
        return Health("unknown", "the snapshot has no information about the nodes")
    shape = replace(shape, services=list_own_services(snapshot, network, shape))
    health = judge_snapshot(snapshot, network, shape, previous.verdict if previous else None)
    joins_chain = shape.network.platform.joins_chain
    without_faults = Health("no", "", health.nodes, channels=health.channels, is_joined=joins_chain)
    if is_stopped(snapshot, network):
        return replace(without_faults, reason="the network is stopped")
    if is_run_active(snapshot, network.name):
        if _is_explained_by_run(snapshot, network, health):
            reason = "a bevel-tui run is changing the network"
            return replace(without_faults, answer="unknown", reason=reason, is_changing=True, verdict=health.verdict)
    elif {state.state for state in health.nodes if state.node.managed} == {"absent"}:
        return replace(without_faults, reason="no nodes are installed")
    return name_lost_cluster(snapshot, shape, _note_unqueried_nodes(health))


def _examine_paths(
    snapshot: Snapshot, network: NetworkFacts, shape: LedgerShape, health: Health
) -> tuple[Health, frozenset[Partners]]:
    """Return `health` with everything that is broken on the paths, and the organizations that miss a partner."""
    health = replace(health, broken_links=tuple(PathEvaluator(snapshot, network, shape, health).find_broken_links()))
    observations = list(list_observations(snapshot, network, shape, health))
    health = replace(health, faults=tuple(eliminate(observations)))
    if health.shut_out_from:  # those checks say nothing about the ledger, and may hide another broken link
        links = PathEvaluator(snapshot, network, shape, health).find_broken_links()
        health = replace(health, broken_links=tuple(links))
    health = replace(health, packet_losses=tuple(find_packet_losses(snapshot, network, health)))
    # Nodes of different ledgers reject each other even if the link works, and those on a joined chain don't need it.
    if not list_other_ledgers(snapshot) and not health.is_joined:
        health = add_cuts(snapshot, shape, health, observations)
        health = replace(health, hanging_links=find_hanging_links(snapshot, network, health))
        health = replace(health, gateway_faults=list_gateway_faults(health, observations))
    health = replace(health, stuck_pools=list_stuck_pools(shape, health.nodes))
    return health, frozenset() if is_only_lossy(health) else find_unreached(observations)


def _explain_stall(snapshot: Snapshot, shape: LedgerShape, health: Health) -> Health:
    """Add what the nodes show about a chain that has stopped although no node has failed."""
    count = health.verdict.find_consensus()
    is_explained = health.failed_nodes or health.cuts or list_other_ledgers(snapshot)
    if count is None or count.answer != "no" or count.has_future_block or is_explained or not shape.has_round_timers:
        return health
    if not has_connected_quorum(count, health.nodes):
        return health
    return replace(
        health,
        has_connected_quorum=True,
        has_grown_rounds=has_regained_quorum(count, health.nodes),
        stuck_pools=list_unshared_pools(health.nodes),
    )


def _is_explained_by_run(snapshot: Snapshot, network: NetworkFacts, health: Health) -> bool:
    """Return whether an active run explains why the ledger is not seen to work. It never hides an outage.

    In a first deployment, clients cannot write until the end, so only a ledger that has begun to order can have one.
    """
    if not health.has_outage:
        return health.answer != "yes" or health.is_split
    if has_inventory(snapshot, network.name) and not is_first_deployment_open(snapshot, network):
        return False
    return not any(
        count.service.kind == "consensus" and count.answer == "no" and count.height for count in health.quorums
    )


def _note_unqueried_nodes(health: Health) -> Health:
    """If the answer is unknown only because a running node has not been queried yet, give that as the reason."""
    is_open = health.answer == "unknown" and not (health.broken_links or health.cuts or health.stuck_pools)
    unqueried = [state for state in health.nodes if state.unasked and not state.answers]
    if not is_open or not unqueried:
        return health
    subject = "the nodes have"
    if any(state.answers for state in health.nodes):
        subject = f"{join_node_names(unqueried)} {'has' if len(unqueried) == 1 else 'have'}"
    return replace(health, reason=f"{subject} not been queried yet", is_asking=True)


def _apply_checks(snapshot: Snapshot, evidence: Evidence, health: Health) -> Health:
    """Adjust the health to the results of the ledger checks.

    A test transaction is the strongest evidence, but its success does not excuse other transactions that keep waiting.
    """
    sent = [check for check in snapshot.checks if check.id == TRANSACTION and check.status in ("ok", "failed")]
    # The check also fails if the ledger has committed the transaction, but some node has not received it.
    is_refused = any(check.status == "failed" and check.facts.get("committed") != "yes" for check in sent)
    if health.answer == "no":
        return replace(health, reason=f"{health.reason}; the test transaction failed") if is_refused else health
    if is_refused:
        return replace(health, answer="no", reason="the test transaction failed", is_joined=False)
    if sent:
        hindered = {obstacle.organization for obstacle in evidence.obstacles}
        organizations = dict(health.organizations)
        for name, verdict in health.organizations.items():
            if verdict.answer == "unknown" and hindered.isdisjoint({"", name}):
                organizations[name] = YES
        proved = replace(health, answer="yes", organizations=organizations, is_joined=False)
        return replace(proved, reason=describe_restriction(proved))
    return health
