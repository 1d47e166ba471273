"""Turn a snapshot into the judge's `Evidence`. This only collects facts, and draws no conclusion about any quorum."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from bevel_tui.diagnosis.configuration.readings import list_blocking_settings, list_channel_members, list_configurations
from bevel_tui.diagnosis.health.chain_facts import ChainFacts
from bevel_tui.diagnosis.health.chain_validators import find_activity
from bevel_tui.diagnosis.health.changing_voters import list_changing_voters, list_joining_channels
from bevel_tui.diagnosis.health.client_trials import describe_untested
from bevel_tui.diagnosis.health.compared_states import list_uncompared
from bevel_tui.diagnosis.health.dialled_links import (
    describe_failed_links,
    describe_untested_links,
    read_dialled_links,
    vouch_for_dialled_nodes,
)
from bevel_tui.diagnosis.health.failed_relays import describe_failed_relays
from bevel_tui.diagnosis.health.judge.clients import list_entry_nodes
from bevel_tui.diagnosis.health.judge.consensus import describe_failed_checks
from bevel_tui.diagnosis.health.judge.evidence import Evidence, Obstacle
from bevel_tui.diagnosis.health.lost_clusters import list_failing_clusters, list_silent_nodes
from bevel_tui.diagnosis.health.model import Direction, Health, Participation, Partners
from bevel_tui.diagnosis.health.partitions import describe_dns_failures, describe_split
from bevel_tui.diagnosis.health.paths import list_ledger_failures, list_nodes_failing_checks
from bevel_tui.diagnosis.health.stalls import describe_stuck_pools
from bevel_tui.diagnosis.health.waiting_transactions import list_block_waits
from bevel_tui.diagnosis.indexes import group_pairs
from bevel_tui.diagnosis.object_fields import quote
from bevel_tui.diagnosis.relations.clocks import find_ledger_clock
from bevel_tui.diagnosis.relations.ledger_nodes import LedgerShape, NodeState, read_shape
from bevel_tui.diagnosis.relations.new_members import list_never_joined
from bevel_tui.network.ledger.services import list_services
from bevel_tui.platforms.common.naming import is_server_of
from bevel_tui.platforms.common.node_inquiry import DIRECTORY
from bevel_tui.platforms.common.quorums import LedgerNode, Service
from bevel_tui.records.snapshot import NetworkFacts, Snapshot
from bevel_tui.text.enumerations import join_names


def gather_evidence(
    snapshot: Snapshot,
    network: NetworkFacts,
    shape: LedgerShape,
    health: Health,
    chain: ChainFacts,
    unreached: frozenset[Partners],
) -> Evidence:
    """Return the evidence about one network. `health` must already contain the nodes, links, cuts and stuck pools."""
    never_joined = list_never_joined(snapshot, network, health.nodes)
    changing = list_changing_voters(snapshot, network, health.nodes)
    activities = filter(None, map(find_activity, health.nodes))
    failing = () if shape.metrics else list_nodes_failing_checks(snapshot, health)  # the others have broken links
    probes = _read_probes(snapshot)
    untested_links = describe_untested_links(health.nodes)
    evidence = Evidence(
        _omit_idle_servers(snapshot, network, _list_services(shape, never_joined)),
        health.nodes,
        shape.metrics,
        snapshot.taken,
        voters=chain.voters or (*changing, *network.voters),
        longest_pause=chain.longest_pause,
        block_age=chain.block_age,
        clock=find_ledger_clock(snapshot),
        first_height=max((activity.blocks[-1].number for activity in activities if activity.blocks), default=None),
        waits=tuple(list_block_waits(snapshot, health.nodes)),
        has_halted_check=_has_halted_check(snapshot),
        silent=list_silent_nodes(snapshot, health.nodes),
        failed_checks=frozenset(state.node for state in failing if _has_client_endpoint(state)),
        testimony={
            **_vouch_for_endorsers(snapshot, health),
            **vouch_for_dialled_nodes(health.nodes),
            **chain.testimony,
        },
        never_joined=never_joined,
        joining={state.node: list_joining_channels(changing, state.node) for state in health.nodes},
        channel_members={name: list_channel_members(snapshot, network.name, name) or set() for name in health.channels},
        lost_clusters=frozenset(list_failing_clusters(snapshot, shape, health)),
        links=health.broken_links,
        cuts=health.cuts,
        cut_reasons=_describe_cuts(health),
        unreached=unreached,
        unreached_reasons=_describe_unreached(health, unreached),
        probes=read_dialled_links(health.nodes) | probes,
        joins_chain=shape.network.platform.joins_chain,
        pace=shape.pace,
        failed_links=describe_failed_links(health.nodes),
        untested_links={link: reason for link, reason in untested_links.items() if not probes.get(link)},
    )
    return replace(evidence, obstacles=(*chain.obstacles, *_list_obstacles(snapshot, network, health, evidence)))


def list_untested(snapshot: Snapshot, network: NetworkFacts, health: Health) -> Iterator[str]:
    """Yield a phrase to follow "Not tested:" for each kind of test that could not be made, with the first reason."""
    states = health.nodes
    if clause := describe_untested(states):
        yield clause
    reads = [read for state in states for read in state.relayed if read.state == "unasked"]
    if reads:
        senders = join_names(list(dict.fromkeys(read.organization for read in reads)), most=3)
        yield f"connections from {senders} to other organizations ({quote(reads[0].detail)})"
    unread = [one for one in list_configurations(snapshot, network.name) if one.unread]
    if unread:
        subjects = (f"chaincode {one.contract}" if one.contract else f"channel {one.channel}" for one in unread)
        names = join_names(list(dict.fromkeys(subjects)), most=3) if unread[0].channel else "the ledger"
        yield f"the configuration of {names} ({quote(unread[0].unread)})"
    shape = read_shape(network.document)
    partners = [
        name for service in (shape.services if shape else ()) if service.needs_partners for name in service.partners
    ]
    if partners:
        yield f"the chaincode servers of {join_names(list(dict.fromkeys(partners)), most=3)}, which run elsewhere"
    yield from list_uncompared(snapshot, network, states)
    if clusters := _list_clusters_without_digests(snapshot, health):
        yield f"the image digests in {join_names(clusters, most=3)} (the Kubernetes nodes could not be listed)"


def _list_clusters_without_digests(snapshot: Snapshot, health: Health) -> list[str]:
    """Return the clusters in which `diagnosis.siblings` would compare images, if it knew the machines' architectures."""
    roles = {"chaincode", *(broken.state.node.role for broken in health.broken_links)}
    running = group_pairs((state.node.role, state.cluster) for state in health.nodes if state.pod)
    compared: set[str] = set()
    for role, clusters in running.items():
        if role in roles and len(clusters) > 1:
            compared.update(clusters)
    return [one.cluster for one in snapshot.clusters if one.cluster in compared and not one.knows("Node")]


def _omit_idle_servers(snapshot: Snapshot, network: NetworkFacts, services: Sequence[Service]) -> list[Service]:
    """Return the services without the preset's servers of a contract of which another version is committed.

    No call reaches those servers, so they say nothing about it. That is the case until an upgrade has been committed.
    """
    idle = {
        (configuration.channel, configuration.contract)
        for configuration in list_configurations(snapshot, network.name)
        if any(difference.change.field == "version" for difference in configuration.differences)
    }

    def omit_servers(service: Service) -> Service:
        with_partners = service.with_partners and service.with_partners.without_role("chaincode")
        return replace(service, quorum=service.quorum.without_role("chaincode"), with_partners=with_partners)

    return [omit_servers(service) if (service.channel, service.contract) in idle else service for service in services]


def _list_services(shape: LedgerShape, never_joined: frozenset[LedgerNode]) -> Sequence[Service]:
    """Return the services, with the quorum that each consensus has without the voters that have never joined."""
    if not never_joined:
        return shape.services
    current = list_services(shape.network, [node for node in shape.nodes if node not in never_joined])
    by_channel = {service.channel: service for service in current if service.kind == "consensus"}
    return [by_channel.get(one.channel, one) if one.kind == "consensus" else one for one in shape.services]


def _vouch_for_endorsers(snapshot: Snapshot, health: Health) -> dict[LedgerNode, Participation]:
    """Return the testimony for the contract servers that have responded to a query through one of our peers.

    Any peer of their organization may have passed the query on, so a peer is only proven if it is the only one.
    """
    proven = []
    for answer in (one for one in snapshot.answers if one.contract and one.state == "answers"):
        nodes = [state.node for state in health.nodes if state.node.organization == answer.partner]
        peers = [node for node in nodes if node.role == "peer"]
        proven += [node for node in nodes if is_server_of(node.release, answer.contract) or peers == [node]]
    return dict.fromkeys(proven, Participation("yes", "working"))


def _describe_cuts(health: Health) -> dict[str, str]:
    if not health.cuts:
        return {}
    clusters = {"", *(cluster for cut in health.cuts for cluster in cut)}
    return {cluster: describe_split(health, cluster) for cluster in clusters}


def _describe_unreached(health: Health, unreached: frozenset[Partners]) -> dict[str, str]:
    reasons = {}
    for sender in {sender for sender, _ in unreached}:
        own = [pair for pair in unreached if pair[0] == sender]
        reasons[sender] = describe_dns_failures(health) or describe_failed_relays(health, own)
    return reasons


def _has_client_endpoint(state: NodeState) -> bool:
    """A port that only other nodes use says nothing about clients, and the nodes' own answers show whether it works."""
    return any(endpoint.id.endswith("/rpc") for endpoint in state.endpoints)


def _has_halted_check(snapshot: Snapshot) -> bool:
    has_grown = any((check.id, check.status) == ("ledger-grows", "ok") for check in snapshot.checks)
    return not has_grown and any((check.code, check.status) == ("ledger-halted", "failed") for check in snapshot.checks)


def _read_probes(snapshot: Snapshot) -> dict[Direction, bool]:
    probes: dict[Direction, bool] = {}
    for check in snapshot.checks:
        if check.id == "cluster-path" and check.status in ("ok", "failed"):
            direction = (check.vantage, check.cluster)
            probes[direction] = check.status == "ok" and probes.get(direction, True)
    return probes


def _list_obstacles(
    snapshot: Snapshot, network: NetworkFacts, health: Health, evidence: Evidence
) -> Iterator[Obstacle]:
    for configuration, setting in list_blocking_settings(snapshot, network.name):
        reason = setting.reason[:1].lower() + setting.reason[1:]
        yield Obstacle(reason, setting.organization, configuration.channel)
    for answer in snapshot.answers:
        if (answer.program, answer.state) == (DIRECTORY, "unasked"):
            yield Obstacle(f"the network map could not be read ({quote(answer.detail)})", is_unconfirmed=True)
        elif answer.program == DIRECTORY and answer.detail:
            yield Obstacle(answer.detail, is_unconfirmed=True)
    if health.stuck_pools:
        yield Obstacle(describe_stuck_pools(health.stuck_pools), is_unconfirmed=True)
    for organization, entries in list_entry_nodes(evidence).items():
        running = [state for state in entries if state.state != "down"]
        if running and evidence.failed_checks.issuperset(state.node for state in running):
            yield Obstacle(describe_failed_checks(running), organization, is_unconfirmed=True)
        # A check can fail on all of an organization's nodes before their metrics show why.
        failures = [list_ledger_failures(snapshot, state) for state in entries]
        if all(failures):
            problem = "has no peers" if failures[0][0].code == "ledger-no-peers" else "is not receiving blocks"
            yield Obstacle(f"a check found that {entries[0].node} {problem}", organization, is_unconfirmed=True)
