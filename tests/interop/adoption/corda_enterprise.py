"""Corda Enterprise networks by the charts' README. [r3-corda-ent/charts/README.md, values/noproxy-and-novault]"""

from __future__ import annotations

from typing import Any

from bevel_tui.records.steps import ObjectRef
from tests.interop.adoption.corda import make_gateway_values
from tests.interop.adoption.manual_installation import HelmUser

GLOBAL: dict[str, Any] = {
    "serviceAccountName": "bevel-auth",
    "cluster": {"provider": "azure", "cloudNativeServices": False},
    "vault": {"type": "kubernetes"},
}
COMMON: dict[str, Any] = {
    "global": {**GLOBAL, "proxy": {"provider": "none", "externalUrlSuffix": "svc.cluster.local"}},
    "tls": {"enabled": False},
}
#: selects Vault's policy
NETWORK: dict[str, Any] = {"global": {"vault": {"network": "corda-enterprise"}}}
CENM: dict[str, Any] = {
    **COMMON,
    "storage": {"size": "1Gi", "dbSize": "5Gi", "allowedTopologies": {"enabled": False}},
    "settings": {"removeKeysOnDelete": True},
}


def node(legal_name: str, kind: str = "node", **conf: Any) -> dict[str, Any]:
    return {
        **COMMON,
        "image": {kind: {"repository": "corda/corda-enterprise", "tag": "4.10.3-zulu-openjdk8-alpine"}},
        "network": {"creds": {"truststore": "password"}},
        "nodeConf": {
            "legalName": legal_name,
            "networkMapPort": 10000,
            "doormanDomain": "idman.supplychain-ent",
            "networkMapDomain": "cenm-networkmap.supplychain-ent",
            "networkMapURL": "http://cenm-networkmap.supplychain-ent:10000",
            "doormanURL": "http://idman.supplychain-ent:10000",
            **conf,
        },
    }


async def install_in_two_clusters(user: HelmUser) -> None:
    """README, "With Ambassador proxy and Vault", the second node in another cluster."""
    east, founder, other = "east.example.test", "supplychain-ent", "manufacturer-ent"
    for cluster, namespace in (("east", founder), ("west", other)):
        await user.gateway(cluster, "ambassador", "edge-stack")
        await user.root_token(cluster, namespace)
    first, second = make_gateway_values("supplychain", east), make_gateway_values("manufacturer", "west.example.test")
    await user.helm_install("east", "init", "enterprise-init", founder, first, NETWORK)
    # the hooks need the role in Vault that this Job creates
    await user.ready("east", founder, jobs=True)
    tls = {"tls": {"enabled": True, "nameOverride": "cenm-tls", "settings": {"networkServices": True}}}
    await user.helm_install("east", "cenm", "cenm", founder, CENM, first, tls)
    await user.ready("east", founder)
    conf = {
        "doormanPort": 443,
        "networkMapPort": 443,
        "doormanDomain": f"cenm-doorman.{east}",
        "networkMapDomain": f"cenm-nms.{east}",
        "networkMapURL": f"https://cenm-nms.{east}",
        "doormanURL": f"https://cenm-doorman.{east}",
    }
    service = {"validating": True, "serviceLegalName": "O=Notary,OU=Notary Service,L=London,C=GB"}
    notary = node("O=Notary,OU=Notary,L=London,C=GB", "notary", **conf, notary=service)
    named = {"tls": {"enabled": True, "nameOverride": "notary-tls"}}
    await user.helm_install("east", "notary", "enterprise-node", founder, notary, first, named)
    await user.object("east", "Secret", founder, "notary-info")
    # without the prefix the host would begin with a dash
    await user.helm_install("east", "networkmap", "cenm-networkmap", founder, CENM, first, {"prefix": "cenm"})
    await user.ready("east", founder)
    await user.helm_install("west", "init", "enterprise-init", other, second, NETWORK)
    await user.ready("west", other, jobs=True)
    for name, key in (
        ("cenm-certs", "network-root-truststore.jks"),
        ("doorman-tls-certs", "tls.crt"),
        ("nms-tls-certs", "tls.crt"),
    ):
        await _copy(user, name, key, "west")
    manufacturer = node("O=Manufacturer,OU=Node,L=London,C=GB", **conf)
    named = {"tls": {"enabled": True, "nameOverride": "node-tls"}}
    await user.helm_install("west", "node", "enterprise-node", other, manufacturer, second, named)
    await user.ready("west", other)


async def _copy(user: HelmUser, name: str, key: str, cluster: str) -> None:
    """``kubectl get secret``, ``kubectl create secret generic --from-file``, from the founder to the other namespace."""
    found = await user.box.clients["east"].get(ObjectRef("v1", "Secret", name, "supplychain-ent"))
    assert found is not None, name
    meta = {"name": name, "namespace": "manufacturer-ent"}
    secret = {"apiVersion": "v1", "kind": "Secret", "metadata": meta, "data": {key: found["data"][key]}}
    await user.box.clients[cluster].create(secret)
