"""Spread a new network's orderers or validators so that the ledger survives the loss of any one cluster.

This module has no quorum arithmetic of its own. It tries growing numbers of voters against `find_critical_clusters`, so
the proposal always agrees with the warnings. All functions are pure.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import cache
from typing import cast

from bevel_tui.network.changes.surviving_layout import list_even_counts
from bevel_tui.network.ledger.fatal_losses import find_critical_clusters
from bevel_tui.network.model import API_VERSION, Network
from bevel_tui.platforms import registry
from bevel_tui.platforms.common.definition.wizard import share


def spread_voters(platform: str, homes: Sequence[str], *, is_consortium: bool = False) -> list[dict[str, int]]:
    """Return the voters of each organization, such as ``{"orderers": 1}``, given the cluster of each in `homes`.

    The first organization in a cluster runs all of its voters, so adding a second one changes no other. The list is
    empty if the platform has no layout that survives the loss of one of these clusters. In a consortium, every cluster
    gets a voter even then, so that no company alone decides the order of transactions.
    """
    record = registry.platform(platform)
    if record.voter_counts is None:
        return []
    field = record.voter_counts.field
    clusters = list(dict.fromkeys(homes))
    layouts = (counts for counts in list_even_counts(platform, len(clusters)) if all(counts) or not is_consortium)
    counts = next((counts for counts in layouts if _is_resilient(platform, field, counts)), ())
    if is_consortium and not counts:
        indexes = range(len(clusters))
        total = sum(cast("int", record.proposed_nodes(index, len(clusters))[field]) for index in indexes)
        counts = tuple(share(total, index, len(clusters)) for index in indexes)
    if not counts:
        return []
    unassigned = dict(zip(clusters, counts, strict=True))
    return [{field: unassigned.pop(home, 0)} for home in homes]


@cache
def _is_resilient(platform: str, field: str, counts: tuple[int, ...]) -> bool:
    """Return whether a network with `counts` voters in its clusters, and one organization in each, can lose any one."""
    record = registry.platform(platform)
    clusters = []
    organizations = []
    for index, count in enumerate(counts):
        name = f"site{index}"
        nodes = {**record.proposed_nodes(index, len(counts)), field: count}
        clusters.append({"name": name, "context": name})
        organizations.append({"name": name, "cluster": name, record.roles_field: nodes})
    preset = {
        "apiVersion": API_VERSION,
        "kind": "Network",
        "name": "candidate",
        "platform": {"type": platform},
        "gateway": {"type": record.gateway},
        "clusters": tuple(clusters),
        "organizations": tuple(organizations),
    }
    return not find_critical_clusters(Network.model_validate(preset))
