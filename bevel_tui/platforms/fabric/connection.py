"""Connection profiles of Fabric's organizations for its client libraries."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from bevel_tui.platforms.common.module_protocols import PublicText
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.platforms.fabric.names import channels, fabric_roles, find_msp_id, list_stated_ids
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.steps import Endpoint


def wanted(network: Network, endpoints: Sequence[Endpoint]) -> tuple[PublicText, ...]:
    """The CA certificates of TLS endpoints."""
    places = (_certificate_place(endpoint) for endpoint in _select_endpoints(endpoints, "fabric-ca", "fabric-grpc"))
    return tuple(dict.fromkeys(place for place in places if place is not None))


def documents(network: Network, endpoints: Sequence[Endpoint], texts: Mapping[PublicText, str]) -> dict[str, Any]:
    """A profile for each organization with peers, named after it. It is also written as YAML."""
    return {
        organization.name: _make_profile(network, endpoints, texts, organization)
        for organization in network.organizations
        if fabric_roles(organization).peers
    }


def _select_endpoints(endpoints: Sequence[Endpoint], *probes: str) -> list[Endpoint]:
    return [endpoint for endpoint in endpoints if endpoint.probe in probes]


def _certificate_place(endpoint: Endpoint) -> PublicText | None:
    return None if endpoint.trust is None else (endpoint.cluster, *endpoint.trust)


def _make_profile(
    network: Network, endpoints: Sequence[Endpoint], texts: Mapping[PublicText, str], organization: Organization
) -> dict[str, Any]:
    """The Common Connection Profile of an organization: its own peers and CA, all orderers, and its channels.

    [hyperledger-fabric.readthedocs.io, Common Connection Profile; version 1.0.0]
    """
    nodes = [e for e in _select_endpoints(endpoints, "fabric-grpc") if not e.id.endswith("/proxy")]
    peers = [e for e in nodes if e.organization == organization.name and e.release.startswith("peer")]
    orderers = [e for e in nodes if not e.release.startswith("peer")]
    authorities = [e for e in _select_endpoints(endpoints, "fabric-ca") if e.organization == organization.name]
    joined = [channel for channel in channels(network) if organization.name in channel.participants]
    msp = find_msp_id(list_stated_ids(network), organization.name)
    return {
        "name": f"{network.name}-{organization.name}",
        "version": "1.0.0",
        "client": {"organization": organization.name, "connection": {"timeout": {"peer": {"endorser": "300"}}}},
        "organizations": {
            organization.name: {
                "mspid": msp,
                "peers": [_profile_name(peer) for peer in peers],
                "certificateAuthorities": [_profile_name(authority) for authority in authorities],
            }
        },
        "channels": {
            channel.name: {
                "orderers": [_profile_name(orderer) for orderer in orderers],
                "peers": {
                    _profile_name(peer): {
                        "endorsingPeer": True,
                        "chaincodeQuery": True,
                        "ledgerQuery": True,
                        "eventSource": True,
                    }
                    for peer in peers
                },
            }
            for channel in joined
        },
        "orderers": {_profile_name(orderer): _node_settings(orderer, texts) for orderer in orderers},
        "peers": {_profile_name(peer): _node_settings(peer, texts) for peer in peers},
        "certificateAuthorities": {
            _profile_name(authority): {
                "url": f"https://{_certified_host(authority)}:{authority.port}",
                # FABRIC_CA_SERVER_CA_NAME [fabric-ca-server/templates/statefulset.yaml]
                "caName": f"{authority.release}.{namespace_of(network, organization)}",
                "httpOptions": {"verify": True},
                **_certificate_settings(authority, texts, many=True),
            }
            for authority in authorities
        },
    }


def _profile_name(endpoint: Endpoint) -> str:
    """A unique name within a profile, because peers of several organizations are called peer0."""
    return endpoint.host


def _certified_host(endpoint: Endpoint) -> str:
    """The host name in an endpoint's certificate. Clients of a CA have no option for another name."""
    return endpoint.certificate_names[0] if endpoint.certificate_names else endpoint.host


def _node_settings(endpoint: Endpoint, texts: Mapping[PublicText, str]) -> dict[str, Any]:
    host = _certified_host(endpoint)
    return {
        "url": f"grpcs://{endpoint.host}:{endpoint.port}",
        "grpcOptions": {"ssl-target-name-override": host, "hostnameOverride": host},
        **_certificate_settings(endpoint, texts),
    }


def _certificate_settings(endpoint: Endpoint, texts: Mapping[PublicText, str], *, many: bool = False) -> dict[str, Any]:
    place = _certificate_place(endpoint)
    text = texts.get(place) if place is not None else None
    if not text:
        return {}
    return {"tlsCACerts": {"pem": [text] if many else text}}
