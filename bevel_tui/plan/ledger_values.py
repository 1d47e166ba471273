"""Find the values that the ledger stores when a node joins (`Platform.ledger_values`), in a plan and in the genesis.

This module performs no I/O.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Iterable
from dataclasses import replace

from bevel_tui.network.model import Network
from bevel_tui.platforms.common.chart_values import value
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.records.objects import JsonView, KubeObject, Object
from bevel_tui.records.steps import ClusterFact, ObjectRef, Recorded, ReleaseStep, Step

#: (cluster, reference) -> the object, or None if it is absent or its cluster is not connected
ReadObject = Callable[[str, ObjectRef], Object | None]


def find_planned_values(network: Network, steps: Iterable[Step], path: str) -> dict[str, object]:
    """Return the chart value at `path` by step ID, for the releases that have it.

    An address that is only known during a run stays a `ClusterFact`, which equals no stated address.
    """
    planned_values = {}
    for step in steps:
        planned = value(step.values, path) if isinstance(step, ReleaseStep) else None
        if isinstance(planned, ClusterFact) and planned.what == "gateway-address":
            gateway = network.cluster(step.cluster).existing_gateway
            planned = gateway.address if gateway and gateway.address else planned
        if planned is not None:
            planned_values[step.id] = planned
    return planned_values


def read_genesis_address(network: Network, step: Step, read: ReadObject) -> str | None:
    """Return a node's address in the genesis, or None if it is unknown or the genesis has none.

    The node may belong to another operator, so this reads the copies of the genesis that this operator has.
    """
    recorded = step.endpoints[0].recorded if isinstance(step, ReleaseStep) and step.endpoints else None
    if recorded is None:
        return None
    for organization in network.organizations:
        ref = replace(recorded.ref, namespace=namespace_of(network, organization))
        genesis = read(organization.cluster, ref) if organization.managed else None
        if genesis is not None:
            return read_recorded_address(recorded, KubeObject(genesis).data.get(recorded.key, ""))
    return None


def read_recorded_address(recorded: Recorded, text: str) -> str | None:
    """Return the address that `recorded` refers to, or None if it is not in `text`.

    `text` contains one JSON document per line.
    """
    for line in text.splitlines():
        try:
            document = JsonView(json.loads(line))
        except ValueError:
            continue
        if document.value(*recorded.name_at.split(".")) == recorded.name:
            return document.text(*recorded.address_at.split(".")) or None
    return None
