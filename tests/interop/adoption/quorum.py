"""GoQuorum networks by the charts' README. [quorum/charts/README.md, values/noproxy-and-novault]"""

from __future__ import annotations

from typing import Any

from bevel_tui.platforms.quorum.keys import make
from tests.interop.adoption.manual_installation import HelmUser

GLOBAL: dict[str, Any] = {
    "serviceAccountName": "vault-auth",
    "cluster": {"provider": "aws", "cloudNativeServices": False},
    "vault": {"type": "kubernetes"},
}
NODE: dict[str, Any] = {
    "global": {**GLOBAL, "proxy": {"provider": "none", "externalUrlSuffix": "svc.cluster.local"}},
    "tessera": {"enabled": False},
    "tls": {"enabled": False},
    "node": {"goquorum": {"metrics": {"serviceMonitorEnabled": True}, "account": {"password": "password"}}},
}


def vault(organization: str) -> dict[str, Any]:
    """Account, cluster and Vault of the values in proxy-and-vault, for an organization with a path of its own."""
    place = {"authPath": organization, "secretEngine": "secretsv2", "secretPrefix": f"data/{organization}"}
    return {
        "serviceAccountName": "vault-auth",
        "cluster": {"provider": "aws", "cloudNativeServices": False, "kubernetesUrl": "https://kubernetes.url"},
        "vault": {
            "type": "hashicorp",
            "network": "quorum",
            "address": "http://vault.demo.com:8200",
            "role": "vault-role",
            **place,
        },
    }


def behind(organization: str, domain: str, port: int) -> dict[str, Any]:
    """What proxy-and-vault says of a node besides, with ``--set global.proxy.p2p=PORT``."""
    proxy = {"provider": "ambassador", "externalUrlSuffix": domain, "tmport": 443, "p2p": port}
    return {"global": {**vault(organization), "proxy": proxy}}


#: a member with a Tessera behind the gateway
EXPOSED_TESSERA: dict[str, Any] = {
    "tessera": {"enabled": True, "tessera": {"port": 443, "password": "password"}, "storage": {"enabled": False}},
    # without a name the certificate goes into a Secret that the gateway's Host does not name
    "tls": {
        "enabled": True,
        "nameOverride": "tls",
        "settings": {"certSubject": "CN=DLT Root CA,OU=DLT,O=DLT,L=London,C=GB", "tmTls": True},
    },
}


#: checks that fail behind a gateway: the chart's certificates do not name the transaction managers, which refuse each other
UNNAMED_MANAGERS = ("ledger-managers", "ledger-works")


async def install_in_two_clusters(user: HelmUser) -> None:
    """README, "With Ambassador Proxy and Vault", the second member in another cluster."""
    for cluster, namespace in (("east", "supplychain-quo"), ("west", "carrier-quo")):
        await user.gateway(cluster, "ambassador", "edge-stack")
        await user.root_token(cluster, namespace)
    await _genesis(user, {"global": vault("supplychain")})
    for number in range(4):
        values = behind("supplychain", "east.example.test", 15011 + number)
        await user.helm_install("east", f"validator-{number}", "quorum-node", "supplychain-quo", values)
    values = behind("supplychain", "east.example.test", 15015)
    await _member(user, "east", "supplychain-quo", "member-0", NODE, EXPOSED_TESSERA, values)
    await _copied_genesis(user, "west", {"global": vault("carrier")})
    peers = {"tessera": {"tessera": {"peerNodes": [{"url": "https://member-0.east.example.test"}]}}}
    values = behind("carrier", "west.example.test", 15016)
    await _member(user, "west", "carrier-quo", "member-0", NODE, EXPOSED_TESSERA, peers, values)


async def _genesis(user: HelmUser, values: dict[str, Any]) -> None:
    # the chart's own maxCodeSize reaches the genesis tool with an exponent, which it refuses
    genesis = {**values, "rawGenesisConfig": {"genesis": {"contractSizeLimit": "64"}}}
    await user.helm_install("east", "genesis", "quorum-genesis", "supplychain-quo", genesis)
    await user.ready("east", "supplychain-quo")


async def _copied_genesis(user: HelmUser, cluster: str, values: dict[str, Any]) -> None:
    files = {
        "files/genesis.json": await user.text("east", "supplychain-quo", "quorum-genesis", "genesis.json"),
        "files/static-nodes.json": await user.text("east", "supplychain-quo", "quorum-peers", "static-nodes.json"),
    }
    second = {**values, "settings": {"removeGenesisOnDelete": True, "secondaryGenesis": True}}
    await user.helm_install(cluster, "genesis", "quorum-genesis", "carrier-quo", second, files=files)
    await user.ready(cluster, "carrier-quo")


async def _member(user: HelmUser, cluster: str, namespace: str, node: str, *values: dict[str, Any]) -> None:
    """A member; its keys are made with quorum-genesis-tool, because the chart's hook would write an empty Secret."""
    meta = {"name": f"quorum-node-{node}-{namespace}-keys", "namespace": namespace}
    secret = {"apiVersion": "v1", "kind": "Secret", "metadata": meta, "stringData": make("password")}
    await user.box.clients[cluster].create(secret)
    await user.helm_install(cluster, node, "quorum-node", namespace, *values)
    await user.ready(cluster, namespace)
