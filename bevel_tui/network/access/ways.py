"""List the ways in which a stranger can read or write a ledger, and the preset lines that close each of them.

Refusals, consents, `status` and `check` all derive from this one list. Each platform states which ways it has.
A way is *chosen* if the preset says that it is open: with `access`, or, for pods, with ``network_policy: false``.
"""

from __future__ import annotations

from collections.abc import Container, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from ipaddress import ip_network

from bevel_tui.network.access.pod_access import admits_unlisted_clients, has_network_policy
from bevel_tui.network.access.source_ranges import list_configured_ranges
from bevel_tui.platforms.common.ledger_ways import LedgerWays, WayKind
from bevel_tui.platforms.common.organizations import founder
from bevel_tui.platforms.registry import platform
from bevel_tui.records.network import Cluster, Network, Organization
from bevel_tui.text.enumerations import join_names

#: the source ranges that each existing gateway is known to enforce, by cluster
GatewayRanges = Mapping[str, Sequence[str]]

#: IP version -> prefix length of the widest range that still keeps strangers out
_SHORTEST_PREFIX = {4: 8, 6: 32}
ONLY_MEMBERS = "Only members can read or write the ledger."
MEMBERS_LINE = "access: members"
RANGES_LINE = "exposure: {source_ranges: [CIDR, ...]}"


@dataclass(frozen=True, slots=True)
class WayFix:
    """What closes a way: a `line` to add to the preset, or else a `step`, which is a sentence."""

    line: str = ""
    step: str = ""


@dataclass(frozen=True, slots=True)
class WayIn:
    """Something that admits a stranger to one organization's nodes."""

    kind: WayKind
    sentence: str
    organization: Organization
    fix: WayFix
    is_chosen: bool


def list_ways_in(network: Network, existing_ranges: GatewayRanges | None = None) -> list[WayIn]:
    """Return the ways that a resolved network leaves open, including those of other operators' organizations.

    Without `existing_ranges`, existing gateways count as enforcing the preset's ranges, which a deployment verifies.
    """
    if existing_ranges is None:
        existing_ranges = {cluster.name: network.exposure.source_ranges for cluster in network.clusters}
    sentences = read_ledger_ways(network).sentences
    ways = []
    for organization in network.organizations:
        for kind, fix in _list_openings(network, organization, existing_ranges):
            if kind in sentences:
                ways.append(WayIn(kind, sentences[kind], organization, fix, _is_chosen(network, organization, kind)))
    return ways


def list_unchosen_ways(network: Network, existing_ranges: GatewayRanges | None = None) -> list[WayIn]:
    """Return the ways into this operator's organizations that the preset does not ask for."""
    return [way for way in list_ways_in(network, existing_ranges) if way.organization.managed and not way.is_chosen]


def omit_unread_gateways(network: Network, ways: Iterable[WayIn], read_clusters: Container[str]) -> list[WayIn]:
    """Drop the ways through existing gateways outside `read_clusters`, because their owners may have closed them."""

    def is_known(way: WayIn) -> bool:
        cluster = network.cluster(way.organization.cluster)
        has_own_ranges = cluster.existing_gateway is not None and cluster.existing_gateway.service is not None
        return way.kind == "pods" or not has_own_ranges or cluster.name in read_clusters

    return list(filter(is_known, ways))


def list_proven_ways(network: Network, existing_ranges: GatewayRanges, connected: Container[str]) -> list[WayIn]:
    """Return the unchosen ways of a running network, as far as the `connected` clusters show them.

    The deployment that stated `access` has verified the existing gateways. Before that, one that the user may not read
    counts as open.
    """
    read_clusters = connected if network.access is None else existing_ranges
    return omit_unread_gateways(network, list_unchosen_ways(network, existing_ranges), read_clusters)


def describe_ways(ways: Iterable[WayIn]) -> list[str]:
    """Return one sentence for each kind of way."""
    return list(dict.fromkeys(way.sentence for way in ways))


def advise_on_ways(network: Network, ways: Sequence[WayIn]) -> str:
    """Return the two choices for unchosen ways: what closes all of them, and the line that keeps them open."""
    lines = _join_lines(network, ways)
    steps = _list_steps(network, ways)
    if not lines:
        return " ".join((*steps, "If strangers may use the ledger, set `access: public` in the preset instead."))
    return " ".join((f"Add {lines} to the preset, or `access: public` if strangers may use the ledger.", *steps))


def advise_on_chosen_ways(network: Network, ways: Sequence[WayIn]) -> str:
    """Return what closes all the ways that a preset has chosen."""
    lines = _join_lines(network, ways)
    opening = [f"To admit only members, deploy the preset with {lines}."] if lines else []
    return " ".join((*opening, *_list_steps(network, ways)))


def list_enforced_ranges(network: Network, cluster: Cluster, existing_ranges: GatewayRanges) -> Sequence[str]:
    """Return the source ranges that a cluster's gateway enforces. Empty means that it admits every address."""
    if cluster.existing_gateway is not None and cluster.existing_gateway.service:
        return existing_ranges.get(cluster.name, ())
    return list_configured_ranges(network, cluster)


def has_narrow_ranges(network: Network) -> bool:
    """Return whether the preset has source ranges, and none of them admits much of the Internet."""
    return _is_narrow(network.exposure.source_ranges)


def is_open_to_pods(network: Network, organization: Organization) -> bool:
    """Return whether pods in any namespace can connect to an organization's nodes."""
    if organization.state == "existing" or not has_network_policy(network, organization.cluster):
        return True
    return network.gateway.type == "none" and admits_unlisted_clients(network, organization.cluster)


def read_ledger_ways(network: Network) -> LedgerWays:
    """Return the ways that a network's ledger has, whether they are open or not."""
    return platform(network.platform.type).ways_in


def _join_lines(network: Network, ways: Sequence[WayIn]) -> str:
    """Return the preset lines that close the ways, or an empty string if only steps do."""
    lines = [MEMBERS_LINE] if network.access != "members" else []
    lines += [way.fix.line for way in ways if way.fix.line]
    return join_names([f"`{line}`" for line in dict.fromkeys(lines)]) if lines else ""


def _list_steps(network: Network, ways: Sequence[WayIn]) -> list[str]:
    """Return the sentences that say what closing the ways takes, apart from adding lines."""
    steps = list(dict.fromkeys(way.fix.step for way in ways if way.fix.step))
    if any(way.fix.line == RANGES_LINE for way in ways):
        steps.append(
            "List the addresses of your clusters, your applications and this machine, in ranges no wider than a /8. "
            "For a shipped preset, pass them to --source-ranges."
        )
    if any(way.kind == "p2p" for way in ways) and getattr(network.platform, "bootnodes", False):
        steps.append("A new network without `platform.bootnodes` needs no ranges, because it gets an allowlist.")
    if network.access != "closing" and any(way.kind == "json-rpc" and way.fix.line == MEMBERS_LINE for way in ways):
        steps.append("To give your applications time to move to the token, deploy `access: closing` first.")
    return steps


def _is_chosen(network: Network, organization: Organization, kind: str) -> bool:
    if network.access != "members":
        return network.access is not None
    return kind == "pods" and not has_network_policy(network, organization.cluster)


def _list_openings(
    network: Network, organization: Organization, existing_ranges: GatewayRanges
) -> Iterator[tuple[WayKind, WayFix]]:
    """Yield the kind of each way that no setting closes, whether or not the ledger has such a way."""
    cluster = network.cluster(organization.cluster)
    has_entrance = network.gateway.type != "none" or platform(network.platform.type).nodes_by_address
    is_reachable = has_entrance and not _is_narrow(list_enforced_ranges(network, cluster, existing_ranges))
    restriction = _advise_on_ranges(network, cluster)
    if is_reachable:
        if network.exposure.rpc == "public" or network.access == "closing":
            yield "json-rpc", _advise_on_token(network, organization) or restriction
        if not network.platform.has_node_allowlist:
            yield "p2p", _advise_on_allowlist(network) or restriction
        if organization.name == founder(network).name or not read_ledger_ways(network).is_founder_only:
            yield "service", restriction
    is_adopted = organization.state == "existing"
    # bevel-tui cannot tell which policies an adopted organization has, so only its gateway counts
    admits_pods = not is_adopted and is_open_to_pods(network, organization)
    if admits_pods:
        yield "pods", _advise_on_policy(network, cluster)
    if not organization.is_closed and (is_reachable or admits_pods):
        yield "passwords", restriction if is_adopted else _advise_on_closing(organization)


def _is_narrow(ranges: Sequence[str]) -> bool:
    try:
        networks = [ip_network(text, strict=False) for text in ranges]
    except ValueError:  # annotations are not validated
        return False
    return bool(networks) and all(each.prefixlen >= _SHORTEST_PREFIX[each.version] for each in networks)


def _advise_on_ranges(network: Network, cluster: Cluster) -> WayFix:
    if network.gateway.type == "none":
        return WayFix(step="Source ranges do not apply to node ports, so use a gateway with `exposure.source_ranges`.")
    if network.gateway.type == "gateway-api":
        return WayFix(
            step="Source ranges do not apply to the Gateway API, so use HAProxy with `exposure.source_ranges`."
        )
    if cluster.uses_node_ports:
        return WayFix(
            step=f"Source ranges do not apply to node ports, so give cluster {cluster.name} "
            "`gateway_service: LoadBalancer`, and set `exposure.source_ranges`."
        )
    if cluster.existing_gateway is not None:
        return WayFix(
            step=f"Ask the owner of the gateway in {cluster.name} to set loadBalancerSourceRanges on its Service, "
            "and to let you read that Service."
        )
    return WayFix(RANGES_LINE)


def _advise_on_token(network: Network, organization: Organization) -> WayFix | None:
    if any(other.state == "existing" for other in network.organizations):
        return None
    still_open = next((other for other in (organization, *network.organizations) if not other.is_closed), None)
    if still_open is not None:
        return _advise_on_closing(still_open)
    return WayFix(step="Set `exposure.rpc` to `token`.") if network.access == "members" else WayFix(MEMBERS_LINE)


def _advise_on_allowlist(network: Network) -> WayFix | None:
    if not network.platform.can_have_node_allowlist or any(one.state == "existing" for one in network.organizations):
        return None
    if network.access == "members":
        return WayFix(step="Set `platform.node_allowlist` to `true`.")
    return WayFix(MEMBERS_LINE)


def _advise_on_policy(network: Network, cluster: Cluster) -> WayFix:
    if cluster.pods.network_policy is False:
        return WayFix(step=f"Set `pods.network_policy` to `true` on cluster {cluster.name}.")
    if cluster.pods.network_policy is None and network.pods.network_policy is False:
        return WayFix(step="Set `pods.network_policy` to `true`.")
    return WayFix(MEMBERS_LINE)


def _advise_on_closing(organization: Organization) -> WayFix:
    return WayFix(step=f"Set `exposure: closed` on organization {organization.name}.")
