"""Build the two files that Hyperledger Explorer 2.0 reads: its configuration and its connection profile.

Explorer can't use the profile that `connect` writes for client libraries. If a profile lists a CA, Explorer ignores the
key in it, and enrols with the password of the CA's administrator instead. [app/platform/fabric/FabricConfig.ts]
"""

from __future__ import annotations

import hashlib
import hmac
import json

from bevel_tui.platforms.fabric.names import channels
from bevel_tui.platforms.fabric.queries.peer_gateway import PEER_PORT
from bevel_tui.platforms.fabric.steps.release_builder import FabricView, msp_id
from bevel_tui.records.network import Organization

#: the suffix makes the file readable only by its owner
PROFILE = "profile.private.json"
_LOGIN = "exploreradmin"


def build_explorer_files(
    view: FabricView, organization: Organization, *, certificate: str, key: str, tls_roots: str
) -> dict[str, str]:
    """Return the files by name, or none if the organization has no channel to show. The profile contains `key`."""
    network = view.network
    peers = _build_peer_settings(view, organization, tls_roots)
    joined = [channel.name for channel in channels(network) if organization.name in channel.participants]
    if not peers or not joined:
        return {}
    msp = msp_id(organization)
    identity = {"mspid": msp, "peers": list(peers), "signedCert": {"pem": certificate}, "adminPrivateKey": {"pem": key}}
    channel_peers: dict[str, object] = {peer: {} for peer in peers}
    profile = {
        "name": network.name,
        "version": "1.0.0",
        "client": {
            "organization": msp,  # Explorer uses this as both the key of `organizations` and an MSP ID
            "tlsEnable": True,
            "enableAuthentication": True,
            "adminCredential": {"id": _LOGIN, "password": _derive_password(key)},
            "connection": {"timeout": {"peer": {"endorser": "300"}, "orderer": "300"}},
        },
        "organizations": {msp: identity},
        "channels": {channel: {"peers": channel_peers} for channel in joined},
        "peers": peers,
    }
    entry = {"name": network.name, "profile": f"./connection-profile/{PROFILE}"}
    configuration = {"network-configs": {network.name: entry}}
    return {"config.json": json.dumps(configuration, indent=2) + "\n", PROFILE: json.dumps(profile, indent=2) + "\n"}


def _build_peer_settings(view: FabricView, organization: Organization, tls_roots: str) -> dict[str, object]:
    peers: dict[str, object] = {}
    for peer in view.of_role(organization, "peer"):
        address = view.address(organization, peer.name, PEER_PORT)
        host = address.rpartition(":")[0]
        peers[host] = {"url": f"grpcs://{address}", "tlsCACerts": {"pem": tls_roots}}
    return peers


def _derive_password(key: str) -> str:
    """Return a password that only the key's holder can know.

    Explorer stores the password at its first start, so a random one would be wrong in files that are written again.
    """
    return hmac.new(key.encode(), b"Hyperledger Explorer login", hashlib.sha256).hexdigest()[:32]
