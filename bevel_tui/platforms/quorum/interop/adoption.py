"""Describe a running GoQuorum network from its Helm releases, so that it can be adopted. This module does no I/O."""

from __future__ import annotations

from collections.abc import Sequence

from bevel_tui.platforms.common.interop.adoption_records import AdoptedNamespace, Description
from bevel_tui.platforms.ethereum.interop.adoption import EthereumPlatform

_CHAIN = EthereumPlatform("quorum", first=0)
#: the chart's default [quorum-node/values.yaml]
_NETWORK_ID = 10


shared = _CHAIN.shared


def describe(places: Sequence[AdoptedNamespace]) -> Description:
    """Describe the running network, including a non-default network ID. See `Adoption.describe`."""
    description = _CHAIN.describe(places)
    numbers = {node.value("node.quorum.networkId", _NETWORK_ID) for place in places for node in place.of("quorum-node")}
    network_id = next(iter(numbers - {_NETWORK_ID}), None)
    return description if network_id is None else description.with_settings(network_id=network_id)
