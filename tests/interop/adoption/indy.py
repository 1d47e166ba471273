"""Indy networks by the charts' README. [hyperledger-indy/charts/README.md, values/noproxy-and-novault]"""

from __future__ import annotations

import base64
import json
from typing import Any

from bevel_tui.kubernetes_objects.readiness import balancer_addresses
from bevel_tui.records.steps import ObjectRef
from tests.interop.adoption.installing import Person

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


async def one_cluster(person: Person, address: str) -> None:
    """README, "Without Proxy or Vault"."""
    await _deploy(person, address, "east", GLOBAL, GLOBAL)


async def two_clusters(person: Person) -> None:
    """README, "With Ambassador proxy and Vault", the stewards in another cluster."""
    for cluster, namespace in (("east", "authority-ns"), ("west", "university-ns")):
        await person.root_token(cluster, namespace)
    await person.gateway("west", "ambassador", "edge-stack")
    services = await person.box.clients["west"].list("v1", "Service")
    address = next(address for service in services for address in balancer_addresses(service))
    await _deploy(person, address, "west", vault("authority"), vault("university"))


async def _deploy(person: Person, address: str, west: str, first: dict[str, Any], second: dict[str, Any]) -> None:
    exposed = first["proxy"]["provider"] != "none"

    def keys(values: dict[str, Any], **identities: Any) -> dict[str, Any]:
        return {"global": values, "settings": {"removeKeysOnDelete": True, "identities": identities}}

    trustee = keys(first, trustee="authority-trustee")
    await person.helm_install("east", "authority-keys", "indy-key-mgmt", "authority-ns", trustee)
    own = keys(second, trustee=None, endorser="university-endorser", stewards=list(STEWARDS))
    await person.helm_install(west, "university-keys", "indy-key-mgmt", "university-ns", own)
    await person.ready("east", "authority-ns")
    await person.ready(west, "university-ns")
    files = await public(person, "east", "authority-ns", "authority-trustee")
    for steward in STEWARDS:
        files |= await public(person, west, "university-ns", steward, steward=True)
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
    await person.helm_install("east", "genesis", "indy-genesis", "authority-ns", genesis, files=files)
    await person.ready("east", "authority-ns")
    copied = {
        "files/domain_transactions_genesis.json": await person.text(
            "east", "authority-ns", "dtg", "domain_transactions_genesis"
        ),
        "files/pool_transactions_genesis.json": await person.text(
            "east", "authority-ns", "ptg", "pool_transactions_genesis"
        ),
    }
    copy = {"global": second, "settings": {"removeGenesisOnDelete": True, "secondaryGenesis": True}}
    await person.helm_install(west, "genesis", "indy-genesis", "university-ns", copy, files=copied)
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
        await person.helm_install(west, name, "indy-node", "university-ns", values)
    await person.ready(west, "university-ns")
    endorser = await public(person, west, "university-ns", "university-endorser")
    register = {"admin": "authority-trustee", "newIdentity": {"name": "university-endorser", "role": "ENDORSER"}}
    await person.helm_install(
        "east", "university-endorser-id", "indy-register-identity", "authority-ns", register, files=endorser
    )
    await person.ready("east", "authority-ns")


async def public(
    person: Person, cluster: str, namespace: str, identity: str, *, steward: bool = False
) -> dict[str, str]:
    """The public keys of an identity as chart files, read with kubectl and jq."""
    from bevel_tui.platforms.indy.planner import IDENTITY_FILES, STEWARD_FILES

    found = {}
    for file, (what, member) in (STEWARD_FILES if steward else IDENTITY_FILES).items():
        ref = ObjectRef("v1", "Secret", f"{identity}-{what}", namespace)
        secret = await person.box.clients[cluster].get(ref)
        assert secret is not None, ref
        value = json.loads(base64.b64decode(secret["data"]["value"]))
        found[f"files/{identity}-{file}.json"] = json.dumps(value[member])
    return found
