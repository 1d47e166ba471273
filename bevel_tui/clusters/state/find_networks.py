"""Finds the networks of bevel-tui in the contexts of a kubeconfig, by their records. Only reads.

`plan.running.placement` decides which of the clusters with records belong together.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from contextlib import nullcontext, suppress
from typing import Literal, NamedTuple

from bevel_tui.clusters.connect_clusters import SANDBOX_DESCRIPTION, connect_client
from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.clusters.kube import contexts, logins
from bevel_tui.clusters.kube.caching_client import is_caching
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.kube.contexts import ContextChoice
from bevel_tui.clusters.state.recorded_state import read_history
from bevel_tui.network.load import parse_stored
from bevel_tui.network.model import Network
from bevel_tui.network.ownership import managed_organizations
from bevel_tui.plan.decide.placement_rules import explain_outsiders
from bevel_tui.plan.running import cluster_identities
from bevel_tui.plan.running.placement import NetworkSite, is_self_contained, select_named_sites, select_sites
from bevel_tui.plan.running.stored_records import (
    NETWORK_KEY,
    StoredHistory,
    group_records,
    recall_network,
    select_founding,
)
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.labels import HOME
from bevel_tui.records.objects import KubeObject
from bevel_tui.tasks import gather_or_stop

#: for one context to respond
_TIMEOUT_SECONDS = 10.0


class FoundNetwork(NamedTuple):
    """A network, with its records in each of its clusters that was found."""

    name: str
    sites: Sequence[NetworkSite]
    #: why no command may use it: the user has named a copy or a former member, or two clusters compete for one place
    conflict: BevelError | None = None

    @property
    def contexts(self) -> tuple[str, ...]:
        """The contexts in which the network was found."""
        return tuple(dict.fromkeys(site.context for site in self.sites))

    @property
    def state(self) -> Literal["running", "stopped", "unrecorded"]:
        """``unrecorded``: only the founding record is left, as after `destroy` of version 0.3 or earlier."""
        if any(site.history.inventory for site in self.sites):
            return "running"
        return "stopped" if any(site.history.last_inventory for site in self.sites) else "unrecorded"

    @property
    def founding(self) -> Mapping[str, str]:
        """The data of the founding record. Empty without one."""
        return select_founding(site.history for site in self.sites)

    def has_several_operators(self) -> bool:
        """Whether the clusters were deployed for different organizations (`--as`). Raises BevelError."""
        texts = {site.history.last_inventory.get(NETWORK_KEY) for site in self.sites}
        networks = [parse_stored(text, source=f"the inventory of {self.name}") for text in texts if text]
        everybody = frozenset.intersection(*(_list_names(network) for network in networks)) if networks else frozenset()
        return len({everybody.intersection(managed_organizations(network)) for network in networks}) > 1

    def parse(self) -> Network:
        """Return the last preset with the contexts of this machine. Raises BevelError if it cannot be read."""
        network = recall_network(self.name, [site.history for site in self.sites])
        clusters = []
        for cluster in network.clusters:
            sites = [site for site in self.sites if site.cluster == cluster.name]
            if sites:
                site = next((site for site in sites if site.context == cluster.context), sites[0])
                clusters.append(cluster.model_copy(update={"context": site.context, "kubeconfig": site.kubeconfig}))
            else:
                clusters.append(cluster)
        return network.model_copy(update={"clusters": tuple(clusters)})


class NetworkSearch(NamedTuple):
    """The networks that were found, and the reason for each context that could not be read."""

    networks: tuple[FoundNetwork, ...]
    failures: Mapping[str, str]
    #: whether no context could be read
    is_blind: bool
    #: the remedy for a context whose login has failed
    login_remedy: str | None = None


async def find_networks(
    name: str | None, named_contexts: Sequence[str], kubeconfig: str | None, assigned: Collection[str] = ()
) -> NetworkSearch:
    """Find the networks of this name (None: all) in the named contexts, or else in all of them.

    The other clusters of a network are also searched in the other contexts. `assigned` are the named contexts that the user
    has given a place in the network (``CLUSTER=CONTEXT``). Raises BevelError for an unusable kubeconfig and for an unknown
    context.
    """
    merged = contexts.read(kubeconfig)
    if not merged.contexts:
        raise contexts.explain_missing_contexts(kubeconfig)
    places = merged.list_choices()
    chosen = [ContextChoice(merged.context(context).name) for context in named_contexts] or places
    with nullcontext() if named_contexts else logins.listing():
        sites, failures = await read_sites(chosen, name, kubeconfig)
    names = list(dict.fromkeys(site.network for site in sites))
    others: list[NetworkSite] = []
    if named_contexts and len(names) == 1 and not is_self_contained(sites):
        with logins.listing():
            others, _ = await read_sites([place for place in places if place not in chosen], names[0], kubeconfig)
    networks = []
    for network in names:
        own = [site for site in sites if site.network == network]
        for group in select_named_sites(own, others, assigned) if named_contexts else select_sites(own):
            networks.append(FoundNetwork(network, group.sites, explain_outsiders(group.outsiders, (*own, *others))))
    reasons = {place.context: " ".join((error.message, *error.details)) for place, error in failures.items()}
    login_remedy = next((error.remedy for error in failures.values() if error.code is Code.ACCESS_DENIED), None)
    return NetworkSearch(tuple(networks), reasons, len(failures) == len(chosen), login_remedy)


async def find_all_sites(name: str, kubeconfig: str | None) -> list[NetworkSite]:
    """Return a network's records in all contexts that respond. An unusable kubeconfig has none."""
    try:
        places = contexts.read(kubeconfig).list_choices()
    except BevelError:
        return []
    with logins.listing():
        sites, _ = await read_sites(places, name, kubeconfig)
    return sites


def _list_names(network: Network) -> frozenset[str]:
    return frozenset(organization.name for organization in network.organizations)


async def read_sites(
    places: Sequence[ContextChoice], name: str | None, kubeconfig: str | None
) -> tuple[list[NetworkSite], dict[ContextChoice, BevelError]]:
    """Return the records of a network (None: of all networks) in these contexts, and the errors of the unreadable ones."""
    sites: dict[ContextChoice, list[NetworkSite]] = {place: [] for place in places}
    failures: dict[ContextChoice, BevelError] = {}

    async def read(place: ContextChoice) -> None:
        try:
            async with logins.time_limit(_TIMEOUT_SECONDS):
                client = await connect_client(place.context, place.kubeconfig or kubeconfig)
                try:
                    sites[place] = await _read_cluster(client, place, name)
                finally:
                    await client.close()
        except ApiError as error:
            failures[place] = error.login or BevelError(Code.CLUSTER_UNREACHABLE, error.message)
        except BevelError as error:
            failures[place] = error
        except TimeoutError:
            failures[place] = BevelError(Code.CLUSTER_UNREACHABLE, f"no response within {_TIMEOUT_SECONDS:.0f} s")

    await gather_or_stop(*map(read, places))
    return [site for place in places for site in sites[place]], failures


async def _read_cluster(client: ClusterClient, place: ContextChoice, name: str | None) -> list[NetworkSite]:
    async def read_histories() -> Mapping[str, StoredHistory]:
        if name is None:
            return group_records(await client.list("v1", "ConfigMap", HOME))
        history = await read_history(client, name)  # this needs no permission to list
        return {name: history} if history.inventory or history.founding else {}

    async def read_ahead() -> None:
        """Prefetch what the command would otherwise spend a round trip on."""
        if is_caching(client):
            with suppress(ApiError):
                await client.get(SANDBOX_DESCRIPTION)

    histories, uid, _ = await gather_or_stop(read_histories(), _read_uid(client), read_ahead())
    return [
        NetworkSite(network, place.context, uid, history, place.kubeconfig, client.server)
        for network, history in histories.items()
    ]


async def _read_uid(client: ClusterClient) -> str:
    """Return the cluster's identity. Empty if the user may not read it."""
    try:
        return KubeObject(await client.get(cluster_identities.SYSTEM)).uid
    except ApiError as error:
        if error.status != 403:
            raise
        return ""
