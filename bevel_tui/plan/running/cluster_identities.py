"""The identity of each cluster of a network, stored in its inventories and founding records.

A context can lead to another cluster than before: somebody has changed the kubeconfig, or has swapped two contexts. Without
the identities, such a cluster looks like an emptied one.
"""

from __future__ import annotations

import json
from collections.abc import Iterable, Mapping

from bevel_tui.records.steps import ObjectRef

#: entry of an inventory: the uid of each cluster by its name in the preset
KEY = "clusters.json"
#: a cluster that the network has not used
UNKNOWN = "another cluster"
#: the object whose uid identifies a cluster
SYSTEM = ObjectRef("v1", "Namespace", "kube-system")


def recorded_uids(inventories: Iterable[Mapping[str, str]]) -> dict[str, str]:
    """Return the identities in these inventories. Those of earlier versions have none."""
    uids: dict[str, str] = {}
    for inventory in inventories:
        try:
            uids |= {str(name): str(uid) for name, uid in json.loads(inventory.get(KEY) or "{}").items()}
        except (ValueError, AttributeError):  # somebody has edited it
            continue
    return uids


def describe_other_cluster(cluster: str, uid: str, recorded: Mapping[str, str]) -> str:
    """Return the cluster to which the context of `cluster` leads if it is not the recorded one, otherwise an empty string."""
    if not uid or recorded.get(cluster) in {None, uid}:
        return ""
    names = [name for name, recorded_uid in recorded.items() if recorded_uid == uid]
    return f"cluster {names[0]} of this network" if names else UNKNOWN


def find_namesakes(recorded: Mapping[str, Mapping[str, str]], uids: Mapping[str, str]) -> list[str]:
    """Return the clusters whose records belong to another network of the same name.

    `recorded` has the identities that the records of each cluster name, if it has records, the most trusted cluster first. `uids` are the
    present identities. A cluster that has replaced a lost one is no namesake, because its records know the other clusters.
    """
    trusted: dict[str, Mapping[str, str]] = {}
    namesakes = []
    # earlier versions recorded no identities
    for cluster, own in sorted(recorded.items(), key=lambda item: not item[1]):
        if any(_are_strangers(cluster, own, other, known, uids) for other, known in trusted.items()):
            namesakes.append(cluster)
        else:
            trusted[cluster] = own
    return namesakes


def _are_strangers(
    first: str, first_known: Mapping[str, str], second: str, second_known: Mapping[str, str], uids: Mapping[str, str]
) -> bool:
    """Whether one of two clusters has recorded another cluster in the other's place, and neither knows the other."""
    opinions = []
    for known, cluster, own in ((first_known, second, second_known), (second_known, first, first_known)):
        identities = {uids.get(cluster), own.get(cluster)} - {None, ""}
        if cluster in known and identities:
            opinions.append(known[cluster] in identities)
    return bool(opinions) and not any(opinions)
