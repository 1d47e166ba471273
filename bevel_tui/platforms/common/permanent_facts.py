"""Permanent facts of a running network, which the planners and rules of its platform need.

Planners and rules get only this value. How it is stored, and whether a record still has to be settled, is the matter of
`network.history`, which they must not import.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any, Literal

from bevel_tui.platforms.common.naming import PortMap
from bevel_tui.records.network import Cluster, Network, Organization

#: ``absent``: the release was never installed. ``done``: its Jobs have succeeded. ``begun``: they have not, or the release
#: cannot be seen, so their effect is unknown
Progress = Literal["absent", "begun", "done"]


@dataclass(frozen=True, slots=True)
class Installed:
    """A release as its cluster shows it. `progress` is about `values`, which may be those of an earlier plan."""

    progress: Progress
    #: empty if the release is absent or cannot be seen; they may contain passwords
    values: Mapping[str, Any] = field(default_factory=dict, repr=False)


@dataclass(frozen=True, slots=True)
class LedgerLists:
    """The ledger's own answer about its members, and the keys by which the nodes of the network are recognized in it."""

    #: by the name of a list: the key of each member, with the name that the ledger has for it (empty if it has none)
    members: Mapping[str, Mapping[str, str]] = field(default_factory=dict)
    #: by (organization, release). A node whose key cannot be read, such as another operator's, is missing
    node_keys: Mapping[tuple[str, str], str] = field(default_factory=dict)


@dataclass(frozen=True, slots=True)
class PermanentFacts:
    """`applied` is the Network that the last deployment asked for, `founding` the Network that created the ledger.

    `joined` are the organizations as they were when they joined. `ports` are the assigned p2p ports by (cluster,
    namespace, release). Only the platform's module `history` reads `ledger`. `created` names the organizations that had
    their keys while a genesis existed. `is_complete` tells whether every step of `applied` has succeeded. If not,
    `completed` is the Network of the last deployment for which that was so.
    """

    applied: Network
    founding: Network
    joined: Mapping[str, Organization] = field(default_factory=dict)
    ports: PortMap = field(default_factory=dict)
    ledger: Any = None
    created: frozenset[str] = frozenset()
    is_complete: bool = True
    completed: Network | None = None
    #: organizations that leave in this run and sign their own removal, each with its cluster; not stored
    leaving: tuple[tuple[Organization, Cluster], ...] = field(default=(), compare=False)
    #: what the ledger has answered in this run; not stored. The records count for each list that it lacks
    listed: LedgerLists = field(default_factory=LedgerLists, compare=False)

    @property
    def deployed(self) -> Network:
        """The last Network that is known to have run completely. Without one, the one that was asked for."""
        return self.completed or self.applied

    def is_closed(self, organization: Organization) -> bool:
        """Whether the next deployment plans an organization as closed. One that runs keeps its exposure unless the preset closes it.

        The record of a closed organization has a field that earlier versions do not know. So they refuse the network,
        which they would open again.
        """
        joined = self.joined.get(organization.name)
        if joined is None or organization.exposure == "closed":
            return organization.is_closed
        return joined.exposure == "closed"

    def add_leaving(self, network: Network) -> Network:
        """The network together with the organizations that still sign in this run."""
        if not self.leaving:
            return network
        clusters = {cluster.name: cluster for _, cluster in self.leaving} | {one.name: one for one in network.clusters}
        organizations = (*network.organizations, *(organization for organization, _ in self.leaving))
        return network.model_copy(update={"organizations": organizations, "clusters": tuple(clusters.values())})
