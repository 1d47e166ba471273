"""Decide whether an organization can collect enough endorsements for a contract.

The ledger's endorsement plan says who would do, and shows that the organization's peer has discovered them. It tests no
contract server and lists a dead peer for a while, so its members must also be taking part. Without a plan, the policy
in the preset and the peers' counts of each other stand in for it.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from dataclasses import replace

from bevel_tui.diagnosis.health.client_trials import read_plan
from bevel_tui.diagnosis.health.judge.members import ServiceMembers
from bevel_tui.diagnosis.health.lost_clusters import list_expected_peers
from bevel_tui.diagnosis.health.model import YES, Availability, QuorumCount, join_reasons, rank_availability
from bevel_tui.diagnosis.health.peer_counts import (
    NodeReport,
    count_seen,
    list_missed,
    list_peer_reports,
    list_reports,
    list_unconfirmed_partners,
)
from bevel_tui.platforms.common.quorums import LedgerNode, NodeQuorum, Service
from bevel_tui.text.enumerations import join_names


class EndorsementJudge:
    """Judges one endorsement service, for each organization that uses it and as a whole."""

    def __init__(self, members: ServiceMembers, service: Service) -> None:
        self._members = members
        self._evidence = members.evidence
        self._service = service
        self._reports = list_peer_reports(self._evidence.nodes, service.channel)
        possible = members.list_possible(service)
        peers = {report.source.node: report.source for report in self._reports}
        peers |= {one.node: one for one in members.list_states(service) if one.node in possible}
        #: the peers on the channel that might be working
        self._peers = [state for state in peers.values() if state.node.role == "peer"]
        clusters = {peer.node.organization: peer.cluster for peer in self._peers}
        self._plans = {name: read_plan(self._evidence.nodes, service, name) for name in clusters}
        #: the answer for each organization that has such a peer
        self.senders = {name: self._judge_sender(name, cluster) for name, cluster in clusters.items()}

    def count_quorum(self) -> QuorumCount:
        """Return whether the service works for at least one organization, with the nodes on the strongest side."""
        service = self._service
        verdict = self._judge()
        members = self._members
        candidates = members.list_possible(service)
        sides = (members.list_reachable(candidates, state.cluster) for state in members.list_states(service))
        possible = max(sides, key=service.quorum.count_met, default=set())
        working = members.list_working(service) & possible
        return QuorumCount(
            service,
            verdict.answer,
            frozenset(working),
            frozenset(possible),
            reason=verdict.reason,
            failed_nodes=verdict.failed_nodes,
        )

    def _judge(self) -> Availability:
        service = self._service
        if any(self.senders[name].answer == "yes" and plan.answer == "yes" for name, plan in self._plans.items()):
            return YES
        best = max(self.senders.values(), key=rank_availability, default=None)
        possible = self._members.list_possible(service)
        has_quorum = service.quorum.is_met(possible)
        needs_partners = not has_quorum or (service.needs_partners and (best is None or best.answer != "no"))
        if needs_partners and service.with_partners is not None and service.with_partners.is_met(possible):
            partners = join_names(service.partners, most=3)
            return Availability("unknown", f"{service.name} depends on {partners}, whose peers bevel-tui cannot check")
        if not has_quorum:
            return self._members.report_shortage(service, self._describe_shortage())
        suspected = self._members.list_suspected(service)
        if not service.quorum.is_met(possible - suspected.keys()):
            return Availability("unknown", join_reasons(suspected.values()))
        return best or Availability("unknown", f"channel {service.channel} has no peers")

    def _judge_sender(self, organization: str, cluster: str) -> Availability:
        plan = self._plans[organization]
        service = self._choose_policy(plan.quorum)
        reachable = self._members.list_reachable(self._members.list_possible(service), cluster)
        has_cuts = any(cluster in cut for cut in self._evidence.cuts)
        if has_cuts and not (service.quorum.is_met(reachable) and self._reaches_voters(cluster)):
            return Availability("no", self._evidence.describe_cuts(cluster))
        unreached = {partner for sender, partner in self._evidence.unreached if sender == organization}
        reachable = {node for node in reachable if node.organization not in unreached}
        if unreached and not service.quorum.is_met(reachable):
            return Availability("no", self._evidence.unreached_reasons[organization])
        if plan.answer == "no":
            return Availability("no", plan.reason)
        if plan.quorum is not None:
            verdict = self._judge_plan(service, organization, cluster, reachable)
        else:
            verdict = self._judge_gossip(service, organization, cluster, reachable)
        if verdict.answer == "unknown" and plan.reason:
            return Availability("unknown", plan.reason)
        if verdict.answer == "yes" and not service.quorum.is_met(reachable - self._list_obstructed(organization)):
            return Availability("unknown", f"{organization} may be unable to connect to enough endorsers")
        return verdict

    def _choose_policy(self, planned: NodeQuorum | None) -> Service:
        """Return the service with the quorum of the ledger's plan, or else with that of the preset's policy."""
        service = self._service
        if planned is not None:
            return replace(service, quorum=planned)
        if service.with_partners is not None and not service.quorum.is_met(self._members.list_possible(service)):
            return replace(service, quorum=service.with_partners)
        return service

    def _reaches_voters(self, cluster: str) -> bool:
        for service in self._members.services:
            if service.kind == "consensus" and service.channel == self._service.channel:
                running = [state.node for state in self._members.list_states(service) if state.state != "down"]
                return service.quorum.is_met(self._members.list_reachable(running, cluster))
        return True

    def _list_obstructed(self, sender: str) -> set[LedgerNode]:
        """Return the nodes of other organizations to which the `sender` may be unable to open a connection.

        A forwarded read may have used an old connection, so it only outweighs a failure that could be this machine's.
        """
        reads = [read for state in self._evidence.nodes if state.node.organization == sender for read in state.relayed]
        reached = {read.partner for read in reads if read.state == "answers"}
        obstructed = set()
        for link in self._evidence.links:
            owner = link.state.node.organization
            if link.host and owner != sender and not (link.may_be_local and owner in reached):
                obstructed.add(link.state.node)
        return obstructed

    def _judge_plan(
        self, service: Service, organization: str, cluster: str, reachable: set[LedgerNode]
    ) -> Availability:
        """Judge whether the members of one of the plan's layouts are all taking part."""
        if not service.quorum.is_met(reachable):
            return self._members.report_shortage(service, self._describe_shortage())
        suspected = self._members.list_suspected(service)
        if not service.quorum.is_met(reachable - suspected.keys()):
            return Availability("unknown", join_reasons(suspected.values()))
        own = self._list_own_reports(organization)
        confirmed = self._members.list_working(service)
        confirmed |= {node for node in reachable if node.role == "peer" and self._has_answered_relay(node, own)}
        if not service.quorum.is_met(reachable & confirmed):
            return self._members.report_unknown(service, confirmed, "its endorsers could not be queried")
        planned = {self._members.states[node].cluster for node in reachable & confirmed}
        return self._judge_remaining_path(service, organization, cluster, reachable & confirmed, planned)

    def _judge_gossip(
        self, service: Service, organization: str, cluster: str, reachable: set[LedgerNode]
    ) -> Availability:
        """Judge whether an organization's peers have discovered enough endorsers, because they use no others."""
        own = self._list_own_reports(organization)
        if list_missed(own, [report.source for report in self._reports if report not in own]):
            reachable = {node for node in reachable if node.organization == organization}
            if not service.quorum.is_met(reachable):
                return Availability("no", f"the peers cannot see each other, so {self._describe_shortage()}")
        peers = list_expected_peers(self._peers, organization)
        confirmed = self._list_discovered(own, self._members.list_reachable(peers, cluster))
        if own and service.quorum.is_met(reachable & confirmed):
            return self._judge_remaining_path(service, organization, cluster, reachable & confirmed, set())
        ready = {state.node for state in self._evidence.nodes if state.state == "ready"}
        known = {report.source.node for report in self._reports} | (ready - set(peers))
        otherwise = f"some peers on channel {service.channel} cannot see each other"
        return self._members.report_unknown(service, known, otherwise)

    def _list_own_reports(self, organization: str) -> list[NodeReport]:
        return [report for report in self._reports if report.source.node.organization == organization]

    def _list_discovered(self, own: Sequence[NodeReport], peers: set[LedgerNode]) -> set[LedgerNode]:
        """Return the endorsing nodes that an organization can certainly use.

        These are the contract servers that respond, the organization's own peers, and the peers of other organizations
        that it must have discovered. Peer counts do not show which peers are missing, so another organization only
        qualifies if it has more peers than are missing in total.
        """
        states = self._members.states
        missed_count = len(peers) - count_seen(own)
        confirmed = {node for node in self._members.list_working(self._service) if node.role != "peer"}
        confirmed |= {report.source.node for report in own}
        if missed_count <= 0:  # the count includes peers outside the preset, so each peer needs some other evidence
            confirmed |= {peer for peer in peers if states[peer].state == "ready" or states[peer].figures}
            confirmed |= {peer for peer in peers if self._has_answered_relay(peer, own)}
        sizes = Counter(report.figures.organization for report in self._reports)
        confirmed |= {one.source.node for one in self._reports if sizes[one.figures.organization] > missed_count}
        return {node for node in confirmed if not states[node].unasked}

    def _has_answered_relay(self, peer: LedgerNode, own: Sequence[NodeReport]) -> bool:
        reads = (read for report in own for read in report.source.relayed)
        return any((read.partner, read.state) == (peer.organization, "answers") for read in reads)

    def _judge_remaining_path(
        self, service: Service, organization: str, cluster: str, endorsers: set[LedgerNode], connected: set[str]
    ) -> Availability:
        """Judge what could still stop a transaction for which an organization has discovered enough `endorsers`.

        `connected` names the clusters whose peers it is already known to reach.
        """
        own = self._list_own_reports(organization)
        unconfirmed = list_unconfirmed_partners(own)
        if not service.quorum.is_met({node for node in endorsers if node.organization not in unconfirmed}):
            partners = join_names(sorted(unconfirmed), most=3)
            return Availability("unknown", f"cannot confirm that {organization}'s peers reach {partners}")
        if self._is_failing_over(own):
            lost = join_names(sorted(self._evidence.lost_clusters), most=3)
            return Availability("unknown", f"the other peers may still be sending requests to {lost}")
        metrics = self._evidence.metrics
        if metrics is not None and service.contract in metrics.foreign_contracts:
            return Availability("unknown", f"the server for {service.name} is not part of the network")
        if count_seen(own) >= len(list_expected_peers(self._peers, organization)):
            seen = (report for report in self._reports if report.figures.organization not in unconfirmed)
            connected = connected | {report.source.cluster for report in seen}
        relayed = {peer.cluster for peer in self._peers if self._has_answered_relay(peer.node, own)}
        return self._judge_path_to_voters(cluster, connected | relayed)

    def _is_failing_over(self, own: Sequence[NodeReport]) -> bool:
        """Return whether an organization's peers may not have noticed yet that a cluster is lost.

        A lost cluster closes no connection. Until a peer drops its nodes, requests that it sends there wait for their
        deadline, although enough other nodes are working.
        """
        if not self._evidence.lost_clusters:
            return False
        requests = [counts for report in own for counts in report.source.requests]
        if any(counts.step == "commit" and counts.is_passing for counts in requests):
            return False
        if any(counts.waited or counts.recent_failed for counts in requests):
            return True
        remaining = [peer for peer in self._peers if peer.cluster not in self._evidence.lost_clusters]
        return len(remaining) < len(self._peers) <= count_seen(own)

    def _judge_path_to_voters(self, cluster: str, connected: set[str]) -> Availability:
        reports = list_reports(self._evidence.nodes, self._service.channel)
        leading = {report.source.cluster for report in reports if report.figures.has_leader}
        probes = {target: is_ok for (source, target), is_ok in self._evidence.probes.items() if source == cluster}
        # Gossip also uses connections that the other side has opened, so a test from a pod is better evidence.
        failed = sorted(target for target in leading - {cluster} if probes.get(target) is False)
        if failed:
            return Availability("unknown", f"a pod in {cluster} could not reach {join_names(failed, most=3)}")
        if not leading or any(target == cluster or target in connected or probes.get(target) for target in leading):
            return YES
        names = join_names(sorted(leading), most=3)
        reason = f"run `bevel-tui check` to test whether the peers in {cluster} can reach the orderers in {names}"
        return Availability("unknown", reason)

    def _describe_shortage(self) -> str:
        service = self._service
        subject = service.name if service.contract else f"channel {service.channel}"
        return f"{subject} has too few endorsers"
