"""Choose the container images for a Fabric network.

Bevel provides images for two Fabric versions, and all other versions use the upstream images. The upstream CA and tools
images are used with those other versions, and in any network that has the current defaults. Fabric 3 has no tools
image, but the 2.5 tools work with every channel that the charts create.
"""

from __future__ import annotations

import re

from bevel_tui.platforms.common.versions.version_facts import read_current
from bevel_tui.records.network import Network

#: the Fabric versions that Bevel provides images for
BEVEL_VERSIONS = ("2.2.2", "2.5.4")
#: later patch releases in these series use the same settings
_SUPPORTED = re.compile(r"2\.2\.2|2\.5\.(?:[4-9]|[1-9][0-9])|3\.1\.(?:0|[1-9][0-9]?)")
SUPPORTED_VERSIONS = "2.5.x (2.5.4 or later), 3.1.x or 2.2.2"

BEVEL_CA = "ghcr.io/hyperledger/bevel-fabric-ca"
BEVEL_ORDERER = "ghcr.io/hyperledger/bevel-fabric-orderer"
BEVEL_PEER = "ghcr.io/hyperledger/bevel-fabric-peer"
BEVEL_TOOLS = "ghcr.io/hyperledger/bevel-fabric-tools"

#: to be followed by ``peer``, ``orderer`` or ``ccenv`` and the version
UPSTREAM_PREFIX = "docker.io/hyperledger/fabric-"
#: Ubuntu with bash, but without curl and jq [fabric-ca: images/fabric-ca/Dockerfile]
CA_IMAGE = f"{UPSTREAM_PREFIX}ca:{read_current('fabric-ca')}"
#: Ubuntu with the Fabric binaries, Go, bash, curl, jq and openssl, but without kubectl and git [fabric:
#: images/tools/Dockerfile]
FABRIC_TOOLS_IMAGE = f"{UPSTREAM_PREFIX}tools:2.5.16"
#: the CouchDB series that Fabric 2.5.16 and 3.1.5 are tested with
COUCHDB_IMAGE = f"docker.io/library/couchdb:{read_current('couchdb')}"
CONSOLE_IMAGE = "ghcr.io/hyperledger-labs/fabric-console:v1.0.9-48"


def is_supported(version: str) -> bool:
    """Return whether the patched charts can run this Fabric version."""
    return _SUPPORTED.fullmatch(version) is not None


def read_version(network: Network) -> str:
    """Return the Fabric version of the network's orderers and peers."""
    return network.platform.read_version()


def has_upstream_nodes(network: Network) -> bool:
    """Return whether the network's orderers, peers and databases use the upstream images."""
    return read_version(network) not in BEVEL_VERSIONS


def has_upstream_tools(network: Network) -> bool:
    """Return whether the network's CAs and Jobs use the upstream images.

    With those images, the pods download nothing and can run under any user ID.
    """
    return network.has_current_defaults or has_upstream_nodes(network)


def chart_version(network: Network) -> str:
    """Return the Fabric version to put in the chart values.

    The charts treat any version that doesn't contain "2.5" as 2.2, so the tags of upstream images are set separately.
    """
    return BEVEL_VERSIONS[-1] if has_upstream_nodes(network) else read_version(network)


def choose_tools_image(network: Network) -> str:
    """Return the image for pods that run peer, configtxlator or osnadmin."""
    return FABRIC_TOOLS_IMAGE if has_upstream_tools(network) else f"{BEVEL_TOOLS}:{read_version(network)}"


def choose_ca_image(network: Network) -> str:
    """Return the image for pods that run fabric-ca-client."""
    return CA_IMAGE if has_upstream_tools(network) else f"{BEVEL_CA}:latest"
