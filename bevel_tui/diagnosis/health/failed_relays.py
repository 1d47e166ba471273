"""Describe the queries that one organization's peers failed to forward to another's, by the suspects that remain."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from itertools import product

from bevel_tui.diagnosis.health.model import BrokenLink, Health, Partners
from bevel_tui.diagnosis.indexes import group_pairs
from bevel_tui.reachability.trace.elimination import ConnectionFault, Observation
from bevel_tui.records.trace import LOST

#: the `BrokenLink.step` of a query that a peer forwards
RELAY_STEP = "relay"


def find_unreached(observations: Sequence[Observation]) -> frozenset[Partners]:
    """Return the (from, to) pairs of organizations for which no relayed query got a response.

    A large network is only sampled. If no query arrived from one cluster in another, that counts for all their pairs.
    """
    relays = [one for one in observations if one.source == "relay"]
    lost = {one.organizations for one in relays}
    for same_way in group_pairs((one.direction, one) for one in relays).values():
        if all(one.outcome != "ok" for one in same_way):
            senders, partners = zip(*(one.organizations for one in same_way), strict=True)
            lost.update(product(set(senders), set(partners)))
    lost -= {one.organizations for one in relays if one.outcome == "ok"}
    return frozenset((sender, partner) for sender, partner in lost if sender != partner)


def _find_explaining_link(health: Health, partners: Sequence[str], fault: ConnectionFault | None) -> BrokenLink | None:
    """Return the broken link that is the reason why a query from one organization to another was lost."""
    may_be_slow = fault is not None and "program" in fault.suspects
    for broken in health.broken_links:
        owner = broken.state.node.organization
        if broken.shuts_out_partners and owner == partners[1]:
            return broken
        if broken.holds_up_peer and may_be_slow and owner in partners:
            return broken
    return None


def list_unexplained_relays(health: Health) -> list[ConnectionFault]:
    """Return the faults of the relayed queries that no broken link explains."""
    relays = (fault for fault in health.faults if fault.failure.source == "relay")
    return [fault for fault in relays if not _find_explaining_link(health, fault.failure.organizations, fault)]


def describe_failed_relays(health: Health, unreached: Sequence[Partners]) -> str:
    """Return a clause about the first of these pairs that was tested, which states its cause if that is known."""
    tested = {fault.failure.organizations for fault in health.faults}
    sender, partner = partners = min(unreached, key=lambda pair: (pair not in tested, pair))
    fault = next((fault for fault in health.faults if fault.failure.organizations == partners), None)
    if broken := _find_explaining_link(health, partners, fault):
        return broken.reason
    failure = fault.failure if fault else None
    if failure and failure.outcome in ("certificate", "not-tls"):
        return f"TLS handshakes between the peers of {sender} and {partner} are failing"
    if failure and failure.outcome == "silent":
        losses = (str(loss) for loss in health.packet_losses if (loss.source, loss.target) == failure.direction)
        return next(losses, f"requests from the peers of {sender} to those of {partner} are timing out")
    if failure and failure.outcome == "answer":
        return f"requests from the peers of {sender} to those of {partner} are failing"
    return f"the peers of {sender} cannot connect to those of {partner}"


def add_relay_links(health: Health, unreached: frozenset[Partners]) -> Health:
    """Add a broken link for each peer whose lost queries nothing else explains, so that both ends are examined.

    It replaces a link that only counts the failed requests of the peer's clients.
    """
    links = {broken.state.node: broken for broken in health.broken_links}
    for fault in list_unexplained_relays(health):
        failure = fault.failure
        sender, partner = failure.organizations
        is_cut = failure.direction in health.cuts
        if (sender, partner) not in unreached or failure.outcome not in {*LOST, "answer"} or is_cut:
            continue
        for state in (one for one in health.nodes if one.node.organization == sender and one.relayed):
            if state.node in links and links[state.node].link != "requests":
                continue
            partners = (one for one in health.nodes if one.node.organization == partner)
            targets = tuple(one for one in partners if one.node.role == state.node.role)
            if sender not in health.blocked and all(target.state == "unseen" for target in targets):
                continue  # those peers may be down, which the quorum tolerates
            links[state.node] = BrokenLink(
                "requests",
                state,
                describe_failed_relays(health, [(sender, partner)]),
                far_ends=targets,
                error=failure.error,
                is_unconfirmed=sender not in health.blocked and failure.outcome == "silent",
                step=RELAY_STEP,
                fault=fault,
            )
    return replace(health, broken_links=tuple(links.values()))


def advise_on_relay(fault: ConnectionFault) -> str:
    """Name the suspects of a lost query. The text ends by introducing ``bevel-tui check``."""
    sender, partner = fault.failure.organizations
    source, target = fault.failure.direction
    if fault.failure.outcome == "answer":
        return (
            f"Find out what returns this error. Check whether the pods of {sender}'s peers connect through a proxy "
            "(HTTPS_PROXY, NO_PROXY) or a service mesh. To see whether another pod gets through, run:"
        )
    if fault.is_intermittent and "program" in fault.suspects:
        return (
            f"A probe pod in {source} could just connect, so a peer is probably too slow to respond. Check the logs and "
            f"load of the peers of {sender} and {partner}. To see whether the link has failed since, run:"
        )
    if fault.is_intermittent:
        return (
            f"A probe pod in {source} could connect, so the fault is new, intermittent, or affects only the pods of {sender}'s "
            "peers. Check their NetworkPolicies, and the firewalls of their Kubernetes nodes. To repeat the test, run:"
        )
    if fault.suspects == ("program",):
        return f"A peer of {sender} or {partner} is too slow to respond. Check their logs and load. To test again afterwards, run:"
    causes = []
    if "link" in fault.suspects and source == target:
        causes.append(f"a NetworkPolicy or missing hairpin NAT keeps pods in {source} from reaching their own gateway")
    elif "link" in fault.suspects and fault.failure.outcome == "closed":
        causes.append(f"a proxy, a firewall or a reloading gateway closes the connections from {source} to {target}")
    elif "link" in fault.suspects:
        causes.append(f"a firewall, a route or the MTU drops packets from {source} to {target}")
    if not set(fault.suspects) <= {"link", "program"}:
        causes.append(f"the load balancer or gateway in {target} does not pass requests on to {partner}'s peers")
    if "program" in fault.suspects:
        causes.append("a peer is too slow to respond, which its log and load would show")
    if len(causes) > 1:
        return f"Either {', or '.join(causes)}. To tell these apart with a new connection from a pod, run:"
    return f"The other connections suggest that {causes[0]}. To test from a pod, run:"
