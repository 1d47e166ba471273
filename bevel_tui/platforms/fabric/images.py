"""The images of a Fabric network.

Bevel has images for two versions of Fabric. All other versions come from Fabric's makers. A network with such a version,
or with the current defaults, also gets the makers' CA and tools. Fabric 3 has no image with tools, and those of 2.5 work
with every channel that the charts create.
"""

from __future__ import annotations

import re

from bevel_tui.platforms.common.versions.version_facts import read_current
from bevel_tui.records.network import Network

#: the versions of Bevel's images
BEVEL_VERSIONS = ("2.2.2", "2.5.4")
#: every later patch release of these lines has the same settings
_SUPPORTED = re.compile(r"2\.2\.2|2\.5\.(?:[4-9]|[1-9][0-9])|3\.1\.(?:0|[1-9][0-9]?)")
SUPPORTED_VERSIONS = "2.5.x (2.5.4 or later), 3.1.x or 2.2.2"

BEVEL_CA = "ghcr.io/hyperledger/bevel-fabric-ca"
BEVEL_ORDERER = "ghcr.io/hyperledger/bevel-fabric-orderer"
BEVEL_PEER = "ghcr.io/hyperledger/bevel-fabric-peer"
BEVEL_TOOLS = "ghcr.io/hyperledger/bevel-fabric-tools"

#: followed by ``peer``, ``orderer`` or ``ccenv`` and the version
MAKERS_PREFIX = "docker.io/hyperledger/fabric-"
#: Ubuntu with bash, but without curl and jq [fabric-ca: images/fabric-ca/Dockerfile]
CA_IMAGE = f"{MAKERS_PREFIX}ca:{read_current('fabric-ca')}"
#: Ubuntu with Fabric's programs, Go, bash, curl, jq and openssl, but without kubectl and git [fabric: images/tools/Dockerfile]
FABRIC_TOOLS_IMAGE = f"{MAKERS_PREFIX}tools:2.5.16"
#: the line with which Fabric 2.5.16 and 3.1.5 are tested
COUCHDB_IMAGE = f"docker.io/library/couchdb:{read_current('couchdb')}"
CONSOLE_IMAGE = "ghcr.io/hyperledger-labs/fabric-console:v1.0.9-48"


def is_supported(version: str) -> bool:
    """Whether the patched charts can start this version."""
    return _SUPPORTED.fullmatch(version) is not None


def read_version(network: Network) -> str:
    """The version of its orderers and peers."""
    return network.platform.read_version()


def has_makers_nodes(network: Network) -> bool:
    """Whether its orderers, peers and their databases have the makers' images."""
    return read_version(network) not in BEVEL_VERSIONS


def has_makers_tools(network: Network) -> bool:
    """Whether its CAs and Jobs have the makers' images. Their pods download nothing and work with any user id."""
    return network.has_current_defaults or has_makers_nodes(network)


def chart_version(network: Network) -> str:
    """The version for the charts' values. They take every version without "2.5" for 2.2, so the makers' tags are set apart from it."""
    return BEVEL_VERSIONS[-1] if has_makers_nodes(network) else read_version(network)


def choose_tools_image(network: Network) -> str:
    """The image for a pod with peer, configtxlator or osnadmin."""
    return FABRIC_TOOLS_IMAGE if has_makers_tools(network) else f"{BEVEL_TOOLS}:{read_version(network)}"


def choose_ca_image(network: Network) -> str:
    """The image for a pod with fabric-ca-client."""
    return CA_IMAGE if has_makers_tools(network) else f"{BEVEL_CA}:latest"
