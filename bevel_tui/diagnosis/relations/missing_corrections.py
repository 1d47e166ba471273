"""Find the corrections that a network's running releases have not received yet."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from bevel_tui.records.snapshot import NetworkFacts, ReleaseState, Snapshot


class MissingCorrection(NamedTuple):
    """A correction that the release of a step lacks."""

    step_id: str
    name: str
    is_security: bool


def list_missing_corrections(snapshot: Snapshot, network: NetworkFacts) -> Iterator[MissingCorrection]:
    """Yield the corrections of each installed release. Nothing is known about releases that could not be read."""
    releases: dict[tuple[str, str, str], ReleaseState] = {}
    for cluster in snapshot.clusters:
        own = (release for release in cluster.releases if release.revision and release.network == network.name)
        releases |= {(cluster.cluster, release.namespace, release.name): release for release in own}
    for step in network.steps:
        release = releases.get((step.cluster, step.namespace or "", step.release or ""))
        for name, revision, is_security in step.corrections:
            if release is not None and release.revisions.get(name, 0) < revision:
                yield MissingCorrection(step.id, name, is_security)
