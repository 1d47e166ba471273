"""Permanent facts of a running network, which the planners and rules of its platform need.

A run stores what it plans before its first step, because that may have begun when the run is killed. Such a past is not
yet a fact: `History.settle` corrects it by what the clusters show.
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

#: ``complete``: every step of `Past.applied` has succeeded. ``settled``: some have not, and `Past.ledger` says what
#: happened. ``begun``: `Past.ledger` is what a run has planned
Stage = Literal["begun", "settled", "complete"]


@dataclass(frozen=True, slots=True)
class Installed:
    """A release as its cluster shows it. `progress` is about `values`, which may be those of an earlier plan."""

    progress: Progress
    #: empty if the release is absent or cannot be seen; they may contain passwords
    values: Mapping[str, Any] = field(default_factory=dict, repr=False)


@dataclass(frozen=True, slots=True)
class Past:
    """`applied` is the Network that the last deployment asked for, `founding` the Network that created the ledger.

    `joined` are the organizations as they were when they joined. `ports` are the assigned p2p ports by (cluster,
    namespace, release). Only the platform's module `history` reads `ledger`. `created` names the organizations that had
    their keys while a genesis existed; None if an earlier version stored the past. `completed` is the Network of the
    last complete deployment, while a later one is incomplete.
    """

    applied: Network
    founding: Network
    joined: Mapping[str, Organization] = field(default_factory=dict)
    ports: PortMap = field(default_factory=dict)
    ledger: Any = None
    created: frozenset[str] | None = frozenset()
    stage: Stage = "complete"
    completed: Network | None = None
    #: organizations that leave in this run and sign their own removal, each with its cluster; not stored
    leaving: tuple[tuple[Organization, Cluster], ...] = field(default=(), compare=False)

    @property
    def deployed(self) -> Network:
        """The last Network that is known to have run completely. Without one, the one that was asked for."""
        return self.completed or self.applied

    def add_leaving(self, network: Network) -> Network:
        """The network together with the organizations that still sign in this run."""
        if not self.leaving:
            return network
        clusters = {cluster.name: cluster for _, cluster in self.leaving} | {one.name: one for one in network.clusters}
        organizations = (*network.organizations, *(organization for organization, _ in self.leaving))
        return network.model_copy(update={"organizations": organizations, "clusters": tuple(clusters.values())})
