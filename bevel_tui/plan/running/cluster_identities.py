"""How a network's records store the identity of each of its clusters. `placement` decides which records count.

A context can lead to another cluster than before: somebody has changed the kubeconfig, or has swapped two contexts. Without
the identities, such a cluster looks like an emptied one.
"""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import dataclass

from bevel_tui.records.steps import ObjectRef

#: entry of both records: the UID of each cluster by its name in the preset
KEY = "clusters.json"
#: entry of both records: how often each cluster has been replaced. It is a separate entry because 0.6.0 reads `KEY`
MOVES_KEY = "moves.json"
#: annotation on the records in a retired cluster: the `Home` that has replaced it
MOVED_TO = "bevel-tui.dev/moved-to"
#: a cluster that the network has not used
UNKNOWN = "another cluster"
#: the object whose UID identifies a cluster
SYSTEM = ObjectRef("v1", "Namespace", "kube-system")


@dataclass(frozen=True, slots=True)
class Home:
    """The Kubernetes cluster behind one of a network's cluster names. Of two homes, the one with more `moves` is newer."""

    uid: str
    moves: int = 0


def read_homes(record: Mapping[str, str]) -> dict[str, Home]:
    """Return the homes in the data of a record, by cluster name. Records of early versions have none."""
    try:
        moves = json.loads(record.get(MOVES_KEY) or "{}")
        uids = json.loads(record.get(KEY) or "{}")
        return {str(name): Home(str(uid), int(moves.get(name, 0))) for name, uid in uids.items()}
    except (ValueError, TypeError, AttributeError):  # somebody has edited it
        return {}


def format_homes(homes: Mapping[str, Home]) -> dict[str, str]:
    """Return the entries of a record that store these homes."""
    uids = {name: home.uid for name, home in homes.items() if home.uid}
    moves = {name: home.moves for name, home in homes.items() if home.moves}
    return {key: json.dumps(value, sort_keys=True) for key, value in ((KEY, uids), (MOVES_KEY, moves)) if value}


def format_successor(home: Home) -> str:
    """Return the value of the annotation `MOVED_TO`."""
    return f"{home.uid}/{home.moves}"


def read_successor(annotations: Mapping[str, str]) -> Home | None:
    """Return the home in the annotation `MOVED_TO`, if there is a valid one."""
    uid, _, moves = annotations.get(MOVED_TO, "").rpartition("/")
    return Home(uid, int(moves)) if uid and moves.isdecimal() else None


def describe_other_cluster(cluster: str, uid: str, recorded: Mapping[str, str]) -> str:
    """Return the cluster to which the context of `cluster` leads if it is not the recorded one, otherwise an empty string."""
    if not uid or recorded.get(cluster) in {None, uid}:
        return ""
    names = [name for name, recorded_uid in recorded.items() if recorded_uid == uid]
    return f"cluster {names[0]} of this network" if names else UNKNOWN
