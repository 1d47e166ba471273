"""Permanent facts of a running network, so that a changed Network can be planned without affecting existing nodes.

A plan is a function of the Network, but some results are permanent: validators in a genesis, organizations in a
channel's genesis block, the p2p port in an enode. `Past` contains these for the planners.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Container, Iterable, Mapping
from dataclasses import dataclass, replace
from typing import Literal

from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.model import Network, Organization
from bevel_tui.platforms.common import permanent_facts
from bevel_tui.platforms.common.naming import PortMap
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.platforms.common.permanent_facts import Installed, Stage
from bevel_tui.platforms.common.shared_names import given_ports
from bevel_tui.platforms.names_and_ports import nodes, p2p_range
from bevel_tui.platforms.registry import platform
from bevel_tui.records.objects import Object
from bevel_tui.records.steps import ObjectRef

TakenPorts = Mapping[str, Iterable[int]]


@dataclass(frozen=True, slots=True)
class Past(permanent_facts.Past):
    """The permanent facts of a network, and their changes by deployments."""

    @classmethod
    def of(cls, network: Network, taken: TakenPorts | None = None) -> Past:
        """The past of a new network. `taken` as in `grown_ports`."""
        network = resolve_defaults(network)
        return cls(network, network).after(network, taken)

    def after(self, network: Network, taken: TakenPorts | None = None) -> Past:
        """The past after a complete deployment of `network`. `taken` as in `grown_ports`."""
        network = resolve_defaults(network, self.deployed, self.founding)
        history = platform(network.platform.type).history()
        return Past(
            network,
            self.founding,
            {organization.name: self._as_joined(organization) for organization in network.organizations},
            grown_ports(network, self.ports, taken),
            history.after(self, network) if history else None,
            None if self.created is None else self.created & {o.name for o in network.organizations},
        )

    def as_begun(self, former: Past | None, *, was_deployed: bool = True) -> Past:
        """This past as a run stores it before its first step. `former` is the settled past that the run has found.

        `was_deployed` tells whether the releases of `former` were installed, which records of earlier versions do not say.
        """
        if former is None or former.founding != self.founding:
            return replace(self, stage="begun")
        has_run = was_deployed or former.stage == "complete"
        return replace(self, stage="begun", completed=former.deployed if has_run else former.completed)

    def settle(self, releases: Mapping[str, Installed], stage: Stage = "settled") -> Past:
        """The past with what has really happened. `releases` are those of its plan, by step id."""
        past = replace(self, stage=stage, completed=None if stage == "complete" else self.completed)
        history = platform(self.founding.platform.type).history()
        return replace(past, ledger=history.settle(past, releases)) if history else past

    def observe(
        self,
        wanted: Network,
        now: float,
        read: Callable[[str, ObjectRef], Object | None],
        read_height: Callable[[], int | None],
    ) -> Past:
        """The past with what the platform must see in the clusters on its way to `wanted`. `now` is Unix time."""
        observe_ledger = getattr(platform(self.founding.platform.type).history(), "observe", None)
        if observe_ledger is None or wanted.platform.type != self.founding.platform.type:
            return self
        return replace(self, ledger=observe_ledger(self, wanted, now, read, read_height))

    def _as_joined(self, organization: Organization) -> Organization:
        """The organization as it was when it joined. If it has moved since, its nodes joined anew in the new place."""
        joined = self.joined.get(organization.name, organization)
        is_moved = (joined.cluster, joined.namespace) != (organization.cluster, organization.namespace)
        as_joined = organization if is_moved else joined
        is_closed = organization.is_closed if is_moved else self.is_closed(organization)
        return as_joined.model_copy(update={"exposure": "closed" if is_closed else None})

    def is_closed(self, organization: Organization) -> bool:
        """Whether the next deployment plans an organization as closed. One that runs keeps its exposure unless the preset closes it.

        The record of a closed organization has a field that earlier versions do not know. So they refuse the network,
        which they would open again.
        """
        joined = self.joined.get(organization.name)
        if joined is None or organization.exposure == "closed":
            return organization.is_closed
        return joined.exposure == "closed"

    def with_exposure(self, names: Container[str], exposure: Literal["closed"] | None) -> Past:
        """The past in which these organizations are recorded as closed, or as open (None). Adopted ones stay as they are."""
        joined = dict(self.joined)
        for name, organization in self.joined.items():
            if name in names and organization.state == "new":
                joined[name] = organization.model_copy(update={"exposure": exposure})
        return replace(self, joined=joined)


def resolve_network(network: Network, past: Past | None) -> Network:
    """The network as the planners need it: with the defaults and the exposure that follow from its past, if it has one."""
    if past is None:
        return resolve_defaults(network)
    return resolve_exposure(resolve_defaults(network, past.deployed, past.founding), past)


def resolve_exposure(network: Network, past: Past) -> Network:
    """The network in which `Organization.is_closed` tells what the past says. `network` itself if that is so already."""
    if all(organization.is_closed == past.is_closed(organization) for organization in network.organizations):
        return network
    organizations = tuple(
        organization.model_copy(update={"exposure": "closed" if past.is_closed(organization) else "open"})
        for organization in network.organizations
    )
    return network.model_copy(update={"organizations": organizations})


def grown_ports(
    network: Network, known: Mapping[tuple[str, str, str], int] | None = None, taken: TakenPorts | None = None
) -> PortMap:
    """The p2p port of every node whose peers store it: its present port, or else the lowest free one of its gateway.

    Empty on platforms whose nodes discover changed ports. `taken` are ports of other networks at the same gateway, by
    cluster. As in `names_and_ports.p2p_ports`, ports continue past the end of a range that is too short.
    """
    record = platform(network.platform.type)
    if not record.keeps_ports:
        return {}
    port_nodes = [
        (organization.cluster, namespace_of(network, organization), release.name)
        for organization, release in nodes(network)
        if release.chart in record.ports_per_chart
    ]
    remembered = {**given_ports(network), **(known or {})}
    ports = {node: remembered[node] for node in port_nodes if node in remembered}
    used: dict[str, set[int]] = {cluster: set(numbers) for cluster, numbers in (taken or {}).items()}
    # a node that leaves keeps its route until the new ones run
    for (cluster, _, _), port in {**(known or {}), **ports}.items():
        used.setdefault(cluster, set()).add(port)
    low = p2p_range(network).start
    for node in port_nodes:
        if node in ports:
            continue
        cluster_ports = used.setdefault(node[0], set())
        port = low
        while port in cluster_ports:
            port += 1
        cluster_ports.add(port)
        ports[node] = port
    return {node: ports[node] for node in port_nodes}


# ---------------------------------------------------------------- stored form


#: entry with the organizations whose keys exist
CREATED_KEY = "created.json"
#: entries with `Past.stage` and `Past.completed`. Earlier versions stored only what they had planned
STAGE_KEY, COMPLETED_KEY = "stage", "completed.yaml"
_STAGES: Mapping[str, Stage] = {"settled": "settled", "complete": "complete"}
#: entries that format version 1 has for every platform
_EMPTY = {"channels.json": "{}", "consenters.json": "{}", "updates.json": "[]", "validators": "0"}


def to_data(past: Past) -> dict[str, str]:
    """A past as data of a ConfigMap, without `applied`. It contains no secrets, because a Network has only
    references."""
    from bevel_tui.network.save import dump_record

    organizations = {
        name: organization.model_dump(mode="json", by_alias=True, exclude_defaults=True)
        for name, organization in sorted(past.joined.items())
    }
    history = platform(past.founding.platform.type).history()
    ports = {"/".join(node): port for node, port in sorted(past.ports.items())}
    return {
        "founding.yaml": dump_record(past.founding),
        "organizations.json": _to_json(organizations),
        "ports.json": _to_json(ports),
        **({} if past.created is None else {CREATED_KEY: _to_json(sorted(past.created))}),
        STAGE_KEY: past.stage,
        **({} if past.completed is None else {COMPLETED_KEY: dump_record(past.completed)}),
        **_EMPTY,
        **(history.to_data(past.ledger) if history and past.ledger is not None else {}),
    }


def of_data(data: Mapping[str, str], applied: Network | None = None) -> Past:
    """Read stored data. `applied` None: the founding Network. Raises ValueError, KeyError or BevelError for invalid
    data."""
    from bevel_tui.network.load import parse_stored

    founding = parse_stored(data["founding.yaml"], source="founding.yaml")
    ports: PortMap = {}
    for name, port in json.loads(data.get("ports.json") or "{}").items():
        cluster, namespace, release = str(name).split("/")
        ports[cluster, namespace, release] = int(port)
    organizations = json.loads(data.get("organizations.json") or "{}")
    history = platform(founding.platform.type).history()
    completed = parse_stored(data[COMPLETED_KEY], source=COMPLETED_KEY) if COMPLETED_KEY in data else None
    return Past(
        resolve_defaults(applied or founding, founding, founding),
        founding,
        {name: Organization.model_validate(organization) for name, organization in organizations.items()},
        ports,
        history.of_data(data, founding) if history else None,
        frozenset(map(str, json.loads(data[CREATED_KEY]))) if CREATED_KEY in data else None,
        _STAGES.get(data.get(STAGE_KEY, ""), "begun"),
        completed and resolve_defaults(completed, founding, founding),
    )


def _to_json(value: object) -> str:
    return json.dumps(value, indent=1, sort_keys=True)
