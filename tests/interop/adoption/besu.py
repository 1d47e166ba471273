"""Besu networks by the charts' README. [hyperledger-besu/charts/README.md, values/noproxy-and-novault, values/proxy-and-vault]"""

from __future__ import annotations

from typing import Any

from tests.interop.adoption.manual_installation import HelmUser

GLOBAL: dict[str, Any] = {
    "serviceAccountName": "bevel-auth",
    "cluster": {"provider": "aws", "cloudNativeServices": False},
    "vault": {"type": "kubernetes", "network": "besu"},
}
GENESIS: dict[str, Any] = {
    "global": GLOBAL,
    "rawGenesisConfig": {
        "genesis": {
            "config": {
                "chainId": 1337,
                "algorithm": {
                    "consensus": "qbft",
                    "blockperiodseconds": 10,
                    "epochlength": 30000,
                    "requesttimeoutseconds": 20,
                },
            },
            "gasLimit": "0x1fffffffffffff",
            "difficulty": "0x1",
            "coinbase": "0x0000000000000000000000000000000000000000",
        },
        "blockchain": {"nodes": {"generate": True, "count": 4}, "accountPassword": "password"},
    },
}
SECOND_GENESIS: dict[str, Any] = {
    "global": GLOBAL,
    "settings": {"removeGenesisOnDelete": True, "secondaryGenesis": True},
}
NODE: dict[str, Any] = {
    "global": {**GLOBAL, "proxy": {"provider": "none", "externalUrlSuffix": "svc.cluster.local"}},
    "storage": {"size": "2Gi"},
    "tessera": {"enabled": False},
    "tls": {"enabled": False},
    "node": {
        "removeKeysOnDelete": False,
        "isBootnode": False,
        "usesBootnodes": False,
        "besu": {
            "resources": {"cpuLimit": 0.25, "cpuRequest": 0.05, "memLimit": "1G", "memRequest": "300M"},
            "account": {"password": "password"},
        },
    },
}
TESSERA: dict[str, Any] = {
    "tessera": {
        "enabled": True,
        "tessera": {"tlsMode": "OFF"},
        "storage": {"enabled": False, "size": "1Gi", "dbSize": "2Gi", "allowedTopologies": {"enabled": False}},
    }
}


def make_gateway_values(domain: str, port: int) -> dict[str, Any]:
    """The values of a node behind Ambassador: ``--set global.proxy.p2p=PORT`` and the files of proxy-and-vault."""
    return {
        "global": {"proxy": {"provider": "ambassador", "externalUrlSuffix": domain, "p2p": port, "tmport": 443}},
        "image": {"besu": {"repository": "hyperledger/besu", "tag": "23.10.2"}},
    }


async def install_in_one_cluster(user: HelmUser) -> None:
    """README, "Without Proxy or Vault", and "To setup another member in a different namespace"."""
    await user.gateway("east", "ambassador")  # the charts render a Mapping whatever the proxy is
    await install_genesis(user)
    for number in range(1, 5):
        await user.helm_install("east", f"validator-{number}", "besu-node", "supplychain-bes", NODE)
    await user.helm_install("east", "member-1", "besu-node", "supplychain-bes", NODE, TESSERA)
    await user.ready("east", "supplychain-bes")
    await install_second_organization(user, "east", "east", "member-2", NODE, TESSERA)


async def install_in_two_clusters(user: HelmUser) -> None:
    """README, "With Ambassador proxy and Vault", the second member in another cluster; keys stay in Secrets."""
    await user.gateway("east", "ambassador", "edge-stack")
    await user.gateway("west", "ambassador", "edge-stack")
    await install_genesis(user)
    for number in range(1, 5):
        port = make_gateway_values("east.example.test", 15010 + number)
        await user.helm_install("east", f"validator-{number}", "besu-node", "supplychain-bes", NODE, port)
    port = make_gateway_values("east.example.test", 15015)
    await user.helm_install("east", "supplychain", "besu-node", "supplychain-bes", NODE, port)
    await user.ready("east", "supplychain-bes")
    await install_second_organization(
        user, "east", "west", "carrier", NODE, make_gateway_values("west.example.test", 15016)
    )


async def install_genesis(user: HelmUser, *more: dict[str, Any]) -> None:
    """The founder's genesis; its Job makes the validators' keys."""
    await user.helm_install("east", "genesis", "besu-genesis", "supplychain-bes", GENESIS, *more)
    await user.ready("east", "supplychain-bes")


async def install_second_organization(
    user: HelmUser, source: str, target: str, node: str, *values: dict[str, Any]
) -> None:
    """The founder's genesis and static nodes as chart files, then a member."""
    files = {
        "files/genesis.json": await user.text(source, "supplychain-bes", "besu-genesis", "genesis.json"),
        "files/static-nodes.json": await user.text(source, "supplychain-bes", "besu-peers", "static-nodes.json"),
    }
    await user.helm_install(target, "genesis", "besu-genesis", "carrier-bes", SECOND_GENESIS, files=files)
    await user.ready(target, "carrier-bes")
    await user.helm_install(target, node, "besu-node", "carrier-bes", *values)
    await user.ready(target, "carrier-bes")
