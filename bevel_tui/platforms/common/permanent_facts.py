"""The permanent facts about a running network that its platform's planners and rules need.

Planners and rules receive only this value, and must not import `network.changes.history`. That module stores the facts, and
reconciles provisional records with the outcome of a deployment.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any, Literal, Self

from bevel_tui.platforms.common.naming import PortMap
from bevel_tui.records.network import Cluster, Network, Organization

#: ``absent``: the release was never installed. ``done``: its Jobs succeeded. ``begun``: its Jobs have not succeeded or
#: the release is not visible, so their effect is unknown
Progress = Literal["absent", "begun", "done"]


@dataclass(frozen=True, slots=True)
class Installed:
    """The observed state of a release.

    `progress` describes the rollout of the installed `values`, which may come from an earlier plan.
    """

    progress: Progress
    #: empty if the release is absent or not visible; may contain passwords
    values: Mapping[str, Any] = field(default_factory=dict, repr=False)


@dataclass(frozen=True, slots=True)
class LedgerLists:
    """The member lists that the ledger itself reports, and the keys that identify the network's nodes in them."""

    #: list name -> member key -> the member's name in the ledger (empty if it has none)
    members: Mapping[str, Mapping[str, str]] = field(default_factory=dict)
    #: (organization, release) -> key; omits nodes whose key cannot be read, such as another operator's
    node_keys: Mapping[tuple[str, str], str] = field(default_factory=dict)
    #: this operator's organizations whose keys the user is not allowed to read
    forbidden_owners: frozenset[str] = frozenset()


@dataclass(frozen=True, slots=True)
class PermanentFacts:
    """The facts about a running network that cannot be derived from its preset.

    - `applied` is the Network that the last deployment requested, and `founding` is the one that created the ledger.
    - `joined` contains the organizations as they were when they joined.
    - `ports` maps (cluster, namespace, release) to the assigned p2p port.
    - `ledger` is the platform's own history, which only its `history` module reads.
    - `created` lists the organizations that had their keys while a genesis existed.
    - `is_complete` is true if every step of `applied` succeeded. Otherwise, `completed` is the Network of the last
      complete deployment.
    """

    applied: Network
    founding: Network
    joined: Mapping[str, Organization] = field(default_factory=dict)
    ports: PortMap = field(default_factory=dict)
    ledger: Any = None
    created: frozenset[str] = frozenset()
    is_complete: bool = True
    completed: Network | None = None
    #: whether the ledger has run without a founding record, so that `founding` is only a guess; not stored
    is_inferred: bool = field(default=False, compare=False)
    #: whether this operator's nodes already run the version of `applied`, although that is not complete; not stored
    is_upgraded: bool = field(default=False, compare=False)
    #: the preset of an unfinished run that was going to remove something, while `applied` is the one before it; not stored
    attempted: Network | None = field(default=None, compare=False)
    #: organizations that leave in this run and sign their own removal, each with its cluster; not stored
    leaving: tuple[tuple[Organization, Cluster], ...] = field(default=(), compare=False)
    #: the (organization, release) pairs that leave in this run, but are not installed and so cannot vote; not stored
    uninstalled: frozenset[tuple[str, str]] = field(default=frozenset(), compare=False)
    #: the organizations that an unfinished run has added without installing anything that contains a domain; not stored
    unstarted: frozenset[str] = field(default=frozenset(), compare=False)
    #: the lists that the ledger reported in this run; not stored. The records are used for any list that is missing
    #: here
    listed: LedgerLists = field(default_factory=LedgerLists, compare=False)
    #: this operator's organizations that take no part in this run, because their cluster does not respond or ``--as``
    #: leaves them out; not stored
    absent: frozenset[str] = field(default=frozenset(), compare=False)
    #: the `ledger` of each organization that has deployed the same terms as this run, the founder first; not stored
    shared: Mapping[str, Any] = field(default_factory=dict, compare=False)
    #: the IDs of the steps that each organization has missed while it was absent. A removal's ID has a prefix
    pending: Mapping[str, tuple[str, ...]] = field(default_factory=dict, compare=False)
    #: for each organization in `pending`, the facts of the last deployment that it took part in
    last_states: Mapping[str, Self] = field(default_factory=dict, compare=False)

    @property
    def deployed(self) -> Network:
        """The last Network that is known to have been fully deployed, or the requested one if there is none."""
        return self.completed or self.applied

    @property
    def running(self) -> Network:
        """The Network whose values a preset keeps by omitting them: `deployed`, with the version that the nodes run."""
        if not self.is_upgraded:
            return self.deployed
        settings = self.deployed.platform.model_copy(update={"version": self.applied.platform.read_version()})
        return self.deployed.model_copy(update={"platform": settings})

    def is_absent(self, organization: str) -> bool:
        """Return whether the organization is this operator's, but cannot sign, vote or run a step in this run."""
        return organization in self.absent

    def is_closed(self, organization: Organization) -> bool:
        """Return whether the next deployment treats an organization as closed.

        A running organization keeps its exposure unless the preset closes it.
        """
        joined = self.joined.get(organization.name)
        if joined is None or organization.exposure == "closed":
            return organization.is_closed
        return joined.exposure == "closed"

    def add_leaving(self, network: Network) -> Network:
        """Return the network with the departing organizations added back, because they still have to sign in this run."""
        if not self.leaving:
            return network
        clusters = {cluster.name: cluster for _, cluster in self.leaving}
        clusters |= {cluster.name: cluster for cluster in network.clusters}
        organizations = (*network.organizations, *(organization for organization, _ in self.leaving))
        return network.model_copy(update={"organizations": organizations, "clusters": tuple(clusters.values())})
