"""Describe a running GoQuorum network from its releases. Pure."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from bevel_tui.platforms.common.adoption_records import AdoptedNamespace, Description
from bevel_tui.platforms.ethereum.adoption import EthereumPlatform
from bevel_tui.records.steps import Endpoint, ReleaseStep

_CHAIN = EthereumPlatform("quorum", first=0)
#: the chart's default [quorum-node/values.yaml]
_NETWORK_ID = 10

DECIDED = {"quorum-node": ("image.quorum.tag",)}
COMMON = ()

shared = _CHAIN.shared


def endpoints(step: ReleaseStep) -> tuple[Endpoint, ...]:
    """See `Adoption.endpoints`. There is no WebSocket, and the certificates of all Tesseras have the same name.

    [quorum-node/templates/node-service.yaml, quorum-tlscert-gen/templates/job.yaml]
    """
    return tuple(
        replace(endpoint, certificate_names=(*endpoint.certificate_names, f"tls.{endpoint.host.partition('.')[2]}"))
        if endpoint.probe == "tessera"
        else endpoint
        for endpoint in step.endpoints
        if endpoint.probe != "ws"
    )


def describe(places: Sequence[AdoptedNamespace]) -> Description:
    """See `Adoption.describe`."""
    description = _CHAIN.describe(places)
    numbers = {node.value("node.quorum.networkId", _NETWORK_ID) for place in places for node in place.of("quorum-node")}
    network_id = next(iter(numbers - {_NETWORK_ID}), None)
    return description if network_id is None else description.with_settings(network_id=network_id)
