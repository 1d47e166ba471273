"""Build the connection profiles that Fabric's client libraries use, one for each organization."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace

from bevel_tui.platforms.common.explorer.module_protocols import PublicText
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.platforms.fabric.names import channels, fabric_roles, find_msp_id, list_custom_msp_ids
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.steps import Endpoint


def wanted(network: Network, endpoints: Sequence[Endpoint]) -> tuple[PublicText, ...]:
    """Return the locations of the CA certificates that the profiles need for their TLS endpoints."""
    places = (_locate_certificate(endpoint) for endpoint in _select_endpoints(endpoints, "fabric-ca", "fabric-grpc"))
    return tuple(dict.fromkeys(place for place in places if place is not None))


def documents(network: Network, endpoints: Sequence[Endpoint], texts: Mapping[PublicText, str]) -> dict[str, object]:
    """Return a connection profile for each organization that has peers, by name. Profiles are also written as YAML.

    Behind a gateway, each organization gets a second profile for pods in its cluster. That one is in a subfolder,
    because scripts treat every JSON file in the folder as a profile that works on their machine.
    """
    profiles: dict[str, object] = {}
    for organization in network.organizations:
        if not fabric_roles(organization).peers:
            continue
        profiles[organization.name] = _make_profile(network, endpoints, texts, organization)
        if any(endpoint.exposed for endpoint in endpoints):
            inner_endpoints = [_use_service(endpoint, organization.cluster) for endpoint in endpoints]
            profiles[f"{organization.name}.in-cluster"] = _make_profile(network, inner_endpoints, texts, organization)
    return profiles


def _use_service(endpoint: Endpoint, cluster: str) -> Endpoint:
    """Return a peer or orderer in `cluster` with the address of its Service.

    The certificate is still checked against the public name. A CA keeps its address, as its clients cannot do that.
    """
    if endpoint.cluster != cluster or endpoint.probe != "fabric-grpc":
        return endpoint
    host = f"{endpoint.service_name}.{endpoint.namespace}"
    return replace(
        endpoint, host=host, port=endpoint.service_port, certificate_names=(_get_certificate_host(endpoint),)
    )


def _select_endpoints(endpoints: Sequence[Endpoint], *probes: str) -> list[Endpoint]:
    return [endpoint for endpoint in endpoints if endpoint.probe in probes]


def _locate_certificate(endpoint: Endpoint) -> PublicText | None:
    return None if endpoint.trust is None else (endpoint.cluster, *endpoint.trust)


def _make_profile(
    network: Network, endpoints: Sequence[Endpoint], texts: Mapping[PublicText, str], organization: Organization
) -> dict[str, object]:
    """Build an organization's Common Connection Profile, with its own peers and CA, its channels, and all orderers.

    Components are keyed by hostname, because several organizations have a peer called peer0.
    [hyperledger-fabric.readthedocs.io, Common Connection Profile; version 1.0.0]
    """
    name = organization.name
    orderers = {}
    peers = {}
    authorities = {}
    for endpoint in _select_endpoints(endpoints, "fabric-grpc", "fabric-ca"):
        is_own = endpoint.organization == name
        if endpoint.probe == "fabric-ca":
            if is_own:
                authorities[endpoint.host] = _build_ca_settings(endpoint, texts, namespace_of(network, organization))
        elif not endpoint.release.startswith("peer"):
            orderers[endpoint.host] = _build_node_settings(endpoint, texts)
        elif is_own:
            peers[endpoint.host] = _build_node_settings(endpoint, texts)
    joined = [channel.name for channel in channels(network) if name in channel.participants]
    msp = find_msp_id(list_custom_msp_ids(network), name)
    return {
        "name": f"{network.name}-{name}",
        "version": "1.0.0",
        "client": {"organization": name, "connection": {"timeout": {"peer": {"endorser": "300"}}}},
        "organizations": {name: {"mspid": msp, "peers": list(peers), "certificateAuthorities": list(authorities)}},
        "channels": {channel: _build_channel_settings(orderers, peers) for channel in joined},
        "orderers": orderers,
        "peers": peers,
        "certificateAuthorities": authorities,
    }


def _build_channel_settings(orderers: Iterable[str], peers: Iterable[str]) -> dict[str, object]:
    roles = ("endorsingPeer", "chaincodeQuery", "ledgerQuery", "eventSource")
    return {"orderers": list(orderers), "peers": {peer: dict.fromkeys(roles, True) for peer in peers}}


def _build_ca_settings(endpoint: Endpoint, texts: Mapping[PublicText, str], namespace: str) -> dict[str, object]:
    return {
        "url": f"https://{_get_certificate_host(endpoint)}:{endpoint.port}",
        # FABRIC_CA_SERVER_CA_NAME [fabric-ca-server/templates/statefulset.yaml]
        "caName": f"{endpoint.release}.{namespace}",
        "httpOptions": {"verify": True},
        **_build_certificate_settings(endpoint, texts, many=True),
    }


def _get_certificate_host(endpoint: Endpoint) -> str:
    """Return the hostname in an endpoint's certificate. CA clients must use it, as they have no hostname override."""
    return endpoint.certificate_names[0] if endpoint.certificate_names else endpoint.host


def _build_node_settings(endpoint: Endpoint, texts: Mapping[PublicText, str]) -> dict[str, object]:
    host = _get_certificate_host(endpoint)
    return {
        "url": f"grpcs://{endpoint.host}:{endpoint.port}",
        "grpcOptions": {"ssl-target-name-override": host, "hostnameOverride": host},
        **_build_certificate_settings(endpoint, texts),
    }


def _build_certificate_settings(
    endpoint: Endpoint, texts: Mapping[PublicText, str], *, many: bool = False
) -> dict[str, object]:
    place = _locate_certificate(endpoint)
    text = texts.get(place) if place is not None else None
    if not text:
        return {}
    return {"tlsCACerts": {"pem": [text] if many else text}}
