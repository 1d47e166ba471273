"""Describe a running GoQuorum network from its Helm releases, so that it can be adopted. This module does no I/O."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from bevel_tui.platforms.common.interop.adoption_records import AdoptedNamespace, Description
from bevel_tui.platforms.ethereum.interop.adoption import EthereumPlatform
from bevel_tui.records.steps import Endpoint, ReleaseStep

_CHAIN = EthereumPlatform("quorum", first=0)
#: the chart's default [quorum-node/values.yaml]
_NETWORK_ID = 10

DECIDED = {"quorum-node": ("image.quorum.tag",)}
COMMON = ()

shared = _CHAIN.shared


def endpoints(step: ReleaseStep) -> tuple[Endpoint, ...]:
    """Return the endpoints of an adopted release. See `Adoption.endpoints`.

    The upstream chart has no working WebSocket route, and issues every Tessera certificate for the same name.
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
    """Describe the running network, including a non-default network ID. See `Adoption.describe`."""
    description = _CHAIN.describe(places)
    numbers = {node.value("node.quorum.networkId", _NETWORK_ID) for place in places for node in place.of("quorum-node")}
    network_id = next(iter(numbers - {_NETWORK_ID}), None)
    return description if network_id is None else description.with_settings(network_id=network_id)
