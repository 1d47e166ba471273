"""Corda networks by the charts' README. [r3-corda/charts/README.md, values/noproxy-and-novault]"""

from __future__ import annotations

from typing import Any

from bevel_tui.records.steps import ObjectRef
from tests.interop.adoption.manual_installation import HelmUser

GLOBAL: dict[str, Any] = {
    "serviceAccountName": "bevel-auth",
    "cluster": {"provider": "aws", "cloudNativeServices": False},
    "vault": {"type": "kubernetes", "network": "corda"},
}
COMMON: dict[str, Any] = {
    "global": {**GLOBAL, "proxy": {"provider": "none", "externalUrlSuffix": "svc.cluster.local"}},
    "storage": {"size": "1Gi", "dbSize": "1Gi"},
    "tls": {"enabled": False},
}
SERVICES: dict[str, Any] = {
    **COMMON,
    "settings": {"removeKeysOnDelete": True},
    "doorman": {"username": "doorman", "authPassword": "admin", "dbPassword": "newdbnm"},
    "nms": {"username": "doorman", "authPassword": "admin", "dbPassword": "newdbnm"},
}


def node(legal_name: str, **notary: Any) -> dict[str, Any]:
    return {
        **COMMON,
        "image": {"corda": {"repository": "ghcr.io/hyperledger/bevel-corda", "tag": 4.9}},
        # without it the chart mounts a volume that it does not have
        "cordApps": {"getCordApps": False, "mavenSecret": "maven-secrets"},
        "nodeConf": {
            "removeKeysOnDelete": True,
            "legalName": legal_name,
            "notary": {"enabled": bool(notary), **notary},
            "networkMapURL": "http://supplychain-nms.supplychain-ns:8080",
            "doormanURL": "http://supplychain-doorman.supplychain-ns:8080",
        },
    }


async def install_in_one_cluster(user: HelmUser) -> None:
    """README, "Without Proxy or Vault", and "To setup another node in a different namespace"."""
    for namespace in ("supplychain-ns", "manufacturer-ns"):
        await user.helm_install("east", "init", "corda-init", namespace, {"global": GLOBAL})
        await _maven(user, "east", namespace)
    await user.helm_install("east", "supplychain", "corda-network-service", "supplychain-ns", SERVICES)
    await user.ready("east", "supplychain-ns")
    notary = node(
        "O=Notary,OU=Notary,L=London,C=GB",
        validating=True,
        serviceLegalName="O=Notary Service,OU=Notary,L=London,C=GB",
    )
    await user.helm_install("east", "notary", "corda-node", "supplychain-ns", notary)
    await user.ready("east", "supplychain-ns")
    manufacturer = node("O=Manufacturer,OU=Manufacturer,L=47.38/8.54/Zurich,C=CH")
    await user.helm_install("east", "manufacturer", "corda-node", "manufacturer-ns", manufacturer)
    await user.ready("east", "manufacturer-ns")


def make_gateway_values(organization: str, domain: str, **proxy: Any) -> dict[str, Any]:
    """What the values in proxy-and-vault say of every release, for an organization with a path of its own."""
    place = {"authPath": organization, "secretEngine": "secretsv2", "secretPrefix": f"data/{organization}"}
    vault = {"type": "hashicorp", "role": "vault-role", "address": "http://vault.url:8200", **place}
    cluster = {"provider": "aws", "cloudNativeServices": False, "kubernetesUrl": "https://yourkubernetes.com"}
    where = {"provider": "ambassador", "externalUrlSuffix": domain, **proxy}
    return {"global": {"serviceAccountName": "vault-auth", "cluster": cluster, "vault": vault, "proxy": where}}


async def install_in_two_clusters(user: HelmUser) -> None:
    """README, "With Ambassador proxy and Vault", the second node in another cluster."""
    east, west = "east.example.test", "west.example.test"
    for cluster, namespace in (("east", "supplychain-ns"), ("west", "manufacturer-ns")):
        await user.gateway(cluster, "ambassador", "edge-stack")
        await user.root_token(cluster, namespace)
        await _maven(user, cluster, namespace)
    first, second = make_gateway_values("supplychain", east), make_gateway_values("manufacturer", west)
    await user.helm_install("east", "init", "corda-init", "supplychain-ns", first)
    # the next chart's hook fails for good if Vault refuses it once, as it does until this Job has created the role
    await user.ready("east", "supplychain-ns", jobs=True)
    # simulated clusters know the Job of certificates by such a name
    tls = {"tls": {"enabled": True, "nameOverride": "supplychain-tls", "settings": {"networkServices": True}}}
    await user.helm_install("east", "supplychain", "corda-network-service", "supplychain-ns", SERVICES, first, tls)
    await user.ready("east", "supplychain-ns")
    urls = {
        f"{key}URL": f"https://supplychain-{host}.{east}"
        for key, host in (("networkMap", "nms"), ("doorman", "doorman"))
    }
    notary = node(
        "O=Notary,OU=Notary,L=London,C=GB",
        validating=True,
        serviceLegalName="O=Notary Service,OU=Notary,L=London,C=GB",
    )
    more = {"tls": {"enabled": True, "nameOverride": "notary-tls"}, "nodeConf": urls}
    values = make_gateway_values("supplychain", east, p2p=15010)
    await user.helm_install("east", "notary", "corda-node", "supplychain-ns", notary, more, values)
    await user.ready("east", "supplychain-ns")
    files = {}
    for name in ("nms", "doorman"):
        secret = await user.box.clients["east"].get(ObjectRef("v1", "Secret", f"{name}-tls-certs", "supplychain-ns"))
        assert secret is not None
        files[f"files/{name}.crt"] = secret["data"]["tls.crt"]
    settings = {"settings": {"secondaryInit": True}}
    await user.helm_install("west", "init", "corda-init", "manufacturer-ns", second, settings, files=files)
    await user.ready("west", "manufacturer-ns", jobs=True)
    more = {"tls": {"enabled": True, "nameOverride": "manufacturer-tls"}, "nodeConf": urls}
    values = make_gateway_values("manufacturer", west, p2p=15010)
    manufacturer = node("O=Manufacturer,OU=Manufacturer,L=47.38/8.54/Zurich,C=CH")
    await user.helm_install("west", "manufacturer", "corda-node", "manufacturer-ns", manufacturer, more, values)
    await user.ready("west", "manufacturer-ns")


async def _maven(user: HelmUser, cluster: str, namespace: str) -> None:
    """The node's chart mounts it whether there are applications or not."""
    meta = {"name": "maven-secrets", "namespace": namespace}
    login = {"username": "none", "password": "none"}
    await user.box.clients[cluster].create(
        {"apiVersion": "v1", "kind": "Secret", "metadata": meta, "stringData": login}
    )
