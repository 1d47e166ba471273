"""Indy networks by the charts' README. [hyperledger-indy/charts/README.md, values/noproxy-and-novault]"""

from __future__ import annotations

import base64
import json
from typing import Any

from bevel_tui.kubernetes_objects.readiness import balancer_addresses
from bevel_tui.records.steps import ObjectRef
from tests.interop.adoption.manual_installation import HelmUser

GLOBAL: dict[str, Any] = {
    "serviceAccountName": "bevel-auth",
    "cluster": {"provider": "azure", "cloudNativeServices": False},
    "vault": {"type": "kubernetes", "network": "indy"},
    "proxy": {"provider": "none"},
}
STEWARDS = {f"university-steward-{number}": 30001 + 10 * number for number in (1, 2, 3)}


def vault(organization: str) -> dict[str, Any]:
    """Account, cluster and Vault of the values in proxy-and-vault."""
    place = {"authPath": organization, "secretEngine": "secretsv2", "secretPrefix": f"data/{organization}"}
    return {
        "serviceAccountName": "vault-auth",
        "cluster": {"provider": "azure", "cloudNativeServices": False, "kubernetesUrl": "https://kubernetes.url"},
        "vault": {
            "type": "hashicorp",
            "role": "vault-role",
            "network": "indy",
            "address": "http://vault.url:8200",
            **place,
        },
        "proxy": {"provider": "ambassador"},
    }


async def install_in_one_cluster(user: HelmUser, address: str) -> None:
    """README, "Without Proxy or Vault"."""
    await _deploy(user, address, "east", GLOBAL, GLOBAL)


async def install_in_two_clusters(user: HelmUser) -> None:
    """README, "With Ambassador proxy and Vault", the stewards in another cluster."""
    for cluster, namespace in (("east", "authority-ns"), ("west", "university-ns")):
        await user.root_token(cluster, namespace)
    await user.gateway("west", "ambassador", "edge-stack")
    services = await user.box.clients["west"].list("v1", "Service")
    address = next(address for service in services for address in balancer_addresses(service))
    await _deploy(user, address, "west", vault("authority"), vault("university"))


async def _deploy(user: HelmUser, address: str, west: str, first: dict[str, Any], second: dict[str, Any]) -> None:
    exposed = first["proxy"]["provider"] != "none"

    def keys(values: dict[str, Any], **identities: Any) -> dict[str, Any]:
        return {"global": values, "settings": {"removeKeysOnDelete": True, "identities": identities}}

    trustee = keys(first, trustee="authority-trustee")
    await user.helm_install("east", "authority-keys", "indy-key-mgmt", "authority-ns", trustee)
    own = keys(second, trustee=None, endorser="university-endorser", stewards=list(STEWARDS))
    await user.helm_install(west, "university-keys", "indy-key-mgmt", "university-ns", own)
    await user.ready("east", "authority-ns")
    await user.ready(west, "university-ns")
    files = await public(user, "east", "authority-ns", "authority-trustee")
    for steward in STEWARDS:
        files |= await public(user, west, "university-ns", steward, steward=True)
    ports = {name: 15011 + 2 * i if exposed else port for i, (name, port) in enumerate(STEWARDS.items())}
    stewards = [
        {"name": name, "publicIp": address, "nodePort": port, "clientPort": port + 1} for name, port in ports.items()
    ]
    settings = {
        "removeGenesisOnDelete": True,
        "secondaryGenesis": False,
        "trustees": [{"name": "authority-trustee", "stewards": stewards}],
    }
    genesis = {"global": first, "settings": settings}
    await user.helm_install("east", "genesis", "indy-genesis", "authority-ns", genesis, files=files)
    await user.ready("east", "authority-ns")
    copied = {
        "files/domain_transactions_genesis.json": await user.text(
            "east", "authority-ns", "dtg", "domain_transactions_genesis"
        ),
        "files/pool_transactions_genesis.json": await user.text(
            "east", "authority-ns", "ptg", "pool_transactions_genesis"
        ),
    }
    copy = {"global": second, "settings": {"removeGenesisOnDelete": True, "secondaryGenesis": True}}
    await user.helm_install(west, "genesis", "indy-genesis", "university-ns", copy, files=copied)
    for name, port in ports.items():
        inner = (9711, 9712) if exposed else (port, port + 1)
        values = {
            "global": {key: one for key, one in second.items() if key != "vault"},
            "storage": {"keys": "512Mi", "data": "4Gi"},
            "image": {"indyNode": {"repository": "ghcr.io/hyperledger/bevel-indy-node", "tag": "1.12.6"}},
            "settings": {
                "serviceType": "ClusterIP" if exposed else "NodePort",
                "node": {"publicIp": address, "port": inner[0], "externalPort": port},
                "client": {"publicIp": address, "port": inner[1], "externalPort": port + 1},
            },
        }
        await user.helm_install(west, name, "indy-node", "university-ns", values)
    await user.ready(west, "university-ns")
    endorser = await public(user, west, "university-ns", "university-endorser")
    register = {"admin": "authority-trustee", "newIdentity": {"name": "university-endorser", "role": "ENDORSER"}}
    await user.helm_install(
        "east", "university-endorser-id", "indy-register-identity", "authority-ns", register, files=endorser
    )
    await user.ready("east", "authority-ns")


async def public(
    user: HelmUser, cluster: str, namespace: str, identity: str, *, steward: bool = False
) -> dict[str, str]:
    """The public keys of an identity as chart files, read with kubectl and jq."""
    from bevel_tui.platforms.indy.planner import IDENTITY_FILES, STEWARD_FILES

    found = {}
    for file, (what, member) in (STEWARD_FILES if steward else IDENTITY_FILES).items():
        ref = ObjectRef("v1", "Secret", f"{identity}-{what}", namespace)
        secret = await user.box.clients[cluster].get(ref)
        assert secret is not None, ref
        value = json.loads(base64.b64decode(secret["data"]["value"]))
        found[f"files/{identity}-{file}.json"] = json.dumps(value[member])
    return found
