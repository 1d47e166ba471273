"""Finds the networks of bevel-tui in the contexts of a kubeconfig, by their records. Only reads.

One preset can serve staging and production, so a name does not identify a network. Records belong to the same network only if
they agree on the identities of its clusters.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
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
from bevel_tui.plan.running import cluster_identities
from bevel_tui.plan.running.stored_records import NETWORK_KEY, StoredHistory, group_records, recall_network, recall_uids
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.labels import HOME
from bevel_tui.records.objects import KubeObject
from bevel_tui.tasks import gather_or_stop

#: seconds for one context to respond
_PATIENCE = 10.0


class RecordCopy(NamedTuple):
    """The records of a network in one cluster. `cluster` is the network's name for it; empty if no record tells."""

    place: ContextChoice
    uid: str
    cluster: str
    history: StoredHistory

    @property
    def recorded_uids(self) -> Mapping[str, str]:
        """The identities of the network's clusters, by their names."""
        return recall_uids({"": self.history})


class FoundNetwork(NamedTuple):
    """A network, with its records in each cluster that has some."""

    name: str
    copies: list[RecordCopy]

    @property
    def contexts(self) -> tuple[str, ...]:
        """The contexts in which the network was found."""
        return tuple(dict.fromkeys(copy.place.context for copy in self.copies))

    @property
    def state(self) -> Literal["running", "stopped", "unrecorded"]:
        """``unrecorded``: only the founding record is left, as after `destroy` of version 0.3 or earlier."""
        if any(copy.history.inventory for copy in self.copies):
            return "running"
        return "stopped" if any(copy.history.last_inventory for copy in self.copies) else "unrecorded"

    @property
    def founding(self) -> Mapping[str, str]:
        """The data of the founding record. Empty without one."""
        return next((copy.history.founding for copy in self.copies if copy.history.founding), {})

    def has_several_operators(self) -> bool:
        """Whether the clusters were deployed for different organizations (`--as`). Raises BevelError."""
        texts = {copy.history.last_inventory.get(NETWORK_KEY) for copy in self.copies}
        networks = [parse_stored(text, source=f"the inventory of {self.name}") for text in texts if text]
        everybody = frozenset.intersection(*(_list_names(network) for network in networks)) if networks else frozenset()
        return len({everybody.intersection(managed_organizations(network)) for network in networks}) > 1

    def parse(self) -> Network:
        """Return the last preset with the contexts of this machine. Raises BevelError if it cannot be read."""
        network = recall_network(self.name, [copy.history for copy in self.copies])
        clusters = []
        for cluster in network.clusters:
            places = [copy.place for copy in self.copies if copy.cluster == cluster.name]
            if places:
                place = next((place for place in places if place.context == cluster.context), places[0])
                clusters.append(cluster.model_copy(update=place._asdict()))
            else:
                clusters.append(cluster)
        return network.model_copy(update={"clusters": tuple(clusters)})

    def includes(self, new: RecordCopy) -> bool:
        """Whether the records are of this network, and not of another one with the same name."""
        for known in self.copies:
            if not (new.uid and known.uid):
                continue
            if new.uid == known.uid:
                return True
            if new.cluster and new.cluster == known.cluster:
                return False
        return not self._contradicts(new)

    def _contradicts(self, new: RecordCopy) -> bool:
        new_uids = set(new.recorded_uids.values())
        known_uids = {uid for copy in self.copies for uid in copy.recorded_uids.values()}
        if not new_uids or not known_uids or new_uids & known_uids:
            return False
        # operators of one network record only their own clusters
        new_clusters = _read_managed_clusters(self.name, new)
        return any(new_clusters & _read_managed_clusters(self.name, copy) for copy in self.copies)


class NetworkSearch(NamedTuple):
    """The networks that were found, and the reason for each context that could not be read."""

    networks: tuple[FoundNetwork, ...]
    failures: Mapping[str, str]
    #: whether no context could be read
    is_blind: bool
    #: the remedy for a context whose login has failed
    login_remedy: str | None = None


async def find_networks(name: str | None, named_contexts: Sequence[str], kubeconfig: str | None) -> NetworkSearch:
    """Find the networks of this name (None: all) in the named contexts, or else in all of them.

    The other clusters of a network are also searched in the other contexts. Raises BevelError for an unusable kubeconfig
    and for an unknown context.
    """
    merged = contexts.read(kubeconfig)
    if not merged.contexts:
        raise contexts.explain_missing_contexts(kubeconfig)
    places = merged.list_choices()
    chosen = [ContextChoice(merged.context(context).name) for context in named_contexts] or places
    with nullcontext() if named_contexts else logins.listing():
        copies, failures = await _read_places(chosen, name, kubeconfig)
    networks = _group_copies(copies)
    if len(networks) == 1 and len(chosen) < len(places):
        await _add_other_clusters(networks[0], [place for place in places if place not in chosen], kubeconfig)
    reasons = {place.context: " ".join((error.message, *error.details)) for place, error in failures.items()}
    login_remedy = next((error.remedy for error in failures.values() if error.code is Code.ACCESS_DENIED), None)
    return NetworkSearch(tuple(networks), reasons, len(failures) == len(chosen), login_remedy)


def _group_copies(copies: Iterable[tuple[str, RecordCopy]]) -> list[FoundNetwork]:
    networks: list[FoundNetwork] = []
    for name, copy in copies:
        for network in networks:
            if network.name == name and network.includes(copy):
                network.copies.append(copy)
                break
        else:
            networks.append(FoundNetwork(name, [copy]))
    return networks


async def _add_other_clusters(network: FoundNetwork, places: Sequence[ContextChoice], kubeconfig: str | None) -> None:
    recorded_uids = network.copies[0].recorded_uids
    if recorded_uids.keys() <= {copy.cluster for copy in network.copies}:
        return
    with logins.listing():
        copies, _ = await _read_places(places, network.name, kubeconfig)
    network.copies.extend(copy for _, copy in copies if copy.uid in recorded_uids.values())


def _list_names(network: Network) -> frozenset[str]:
    return frozenset(organization.name for organization in network.organizations)


def _read_managed_clusters(name: str, copy: RecordCopy) -> set[str]:
    try:
        network = recall_network(name, [copy.history])
    except BevelError:  # of a newer version
        return set()
    return {organization.cluster for organization in network.organizations if organization.managed}


async def _read_places(
    places: Sequence[ContextChoice], name: str | None, kubeconfig: str | None
) -> tuple[list[tuple[str, RecordCopy]], dict[ContextChoice, BevelError]]:
    copies: dict[ContextChoice, list[tuple[str, RecordCopy]]] = {place: [] for place in places}
    failures: dict[ContextChoice, BevelError] = {}

    async def read(place: ContextChoice) -> None:
        try:
            async with logins.time_limit(_PATIENCE):
                client = await connect_client(place.context, place.kubeconfig or kubeconfig)
                try:
                    copies[place] = await _read_cluster(client, place, name)
                finally:
                    await client.close()
        except ApiError as error:
            failures[place] = error.login or BevelError(Code.CLUSTER_UNREACHABLE, error.message)
        except BevelError as error:
            failures[place] = error
        except TimeoutError:
            failures[place] = BevelError(Code.CLUSTER_UNREACHABLE, f"no response within {_PATIENCE:.0f} s")

    await gather_or_stop(*map(read, places))
    return [copy for place in places for copy in copies[place]], failures


async def _read_cluster(client: ClusterClient, place: ContextChoice, name: str | None) -> list[tuple[str, RecordCopy]]:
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
        (network, RecordCopy(place, uid, history.name_cluster(uid), history)) for network, history in histories.items()
    ]


async def _read_uid(client: ClusterClient) -> str:
    """Return what tells this cluster from others: its identity, or its address if the user may not read that."""
    try:
        return KubeObject(await client.get(cluster_identities.SYSTEM)).uid or client.server
    except ApiError:
        return client.server
