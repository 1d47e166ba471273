"""Substrate networks by the charts' README. [substrate/charts/README.md, values/noproxy-and-novault]"""

from __future__ import annotations

import base64
import json
from typing import Any

from bevel_tui.records.steps import ObjectRef
from tests.interop.adoption.manual_installation import HelmUser

GLOBAL: dict[str, Any] = {
    "serviceAccountName": "vault-auth",
    "cluster": {"provider": "azure", "cloudNativeServices": False},
    "vault": {"type": "kubernetes"},
}
#: key releases of each organization: validators, members
KEYS = {
    "oem": (["oem-validator-1", "oem-validator-2"], ["oem-member-1"]),
    "tierone": (["tierone-validator-3", "tierone-validator-4"], ["tierone-member-2"]),
    "tiertwo": ([], ["tiertwo-member-3"]),
}
BOOT = "oem-validator-1"


async def install_in_one_cluster(user: HelmUser) -> None:
    """README, "Without Proxy and Vault", with one IPFS node."""
    for organization, (validators, members) in KEYS.items():
        namespace, first = f"{organization}-subs", True
        for name in (*validators, *members):
            values = {
                "global": GLOBAL,
                "node": {"isValidator": name in validators, "isMember": name in members},
                "tags": {"bevel-vault-mgmt": first, "bevel-scripts": first},
            }
            await user.helm_install("east", name, "substrate-key-gen", namespace, values)
            if first:
                await user.ready("east", namespace)
            first = False
        await user.ready("east", namespace)
    await _genesis(user)
    boot_id = json.loads(await _keys(user, "oem", BOOT))["data"]["node_id"]
    dialled = {
        "enabled": True,
        "bootnodeName": BOOT,
        "bootnodeAddr": f"{BOOT}-node-substrate-node-0-rc-p2p.oem-subs",
        "bootnodePort": 30333,
        "boot_node_id": boot_id,
    }
    for organization, (validators, members) in KEYS.items():
        for name in (*validators, *members):
            node: dict[str, Any] = {"isBootnode": {"enabled": False} if name == BOOT else dialled}
            if name in members:
                node["role"] = "full"
            values = {"global": GLOBAL, "node": node, "node_keys_k8s": f"{name}-keys"}
            await user.helm_install("east", f"{name}-node", "substrate-node", f"{organization}-subs", values)
            if name == BOOT:
                await user.ready("east", "oem-subs")
    ipfs = {
        "global": GLOBAL,
        "proxy": {"provider": "none"},
        "config": {"nodeHost": "oem-member-1-node-substrate-node-0"},
    }
    await user.helm_install("east", "dscp-ipfs-node-1", "dscp-ipfs-node", "oem-subs", ipfs)
    for organization in KEYS:
        await user.ready("east", f"{organization}-subs")


async def _genesis(user: HelmUser) -> None:
    """The genesis of everybody's keys, in every namespace.

    The README gives its Job an account for all namespaces. Simulated accounts read their own one, so the keys are
    copied there for the time of the Job, and the genesis is copied from there.
    """
    client = user.box.clients["east"]
    copies = []
    for organization, (validators, members) in KEYS.items():
        if organization != "oem":
            for name in (*validators, *members):
                copies.append(ObjectRef("v1", "Secret", f"{name}-keys", "oem-subs"))
                text = await _keys(user, organization, name)
                meta = {"name": f"{name}-keys", "namespace": "oem-subs"}
                data = {"substrate-node-keys": text}
                await client.create({"apiVersion": "v1", "kind": "Secret", "metadata": meta, "stringData": data})
    entries = [{"oem-subs": {"validator": v, "member": m}} for v, m in KEYS.values()]
    values = {
        "global": GLOBAL,
        # a number with an exponent, which the chart makes of its own default, is none for the node
        "node": {"member": {"balance": "1152921504606846976"}},
        "org_namespaces": entries,
    }
    await user.helm_install("east", "oem-genesis", "substrate-genesis", "oem-subs", values)
    await user.ready("east", "oem-subs")
    for copy in copies:
        await client.delete(copy)
    genesis = {"genesis": await user.text("east", "oem-subs", "substrate-genesis", "genesis")}
    for organization in list(KEYS)[1:]:
        meta = {"name": "substrate-genesis", "namespace": f"{organization}-subs"}
        await client.create({"apiVersion": "v1", "kind": "ConfigMap", "metadata": meta, "data": genesis})


async def _keys(user: HelmUser, organization: str, name: str) -> str:
    ref = ObjectRef("v1", "Secret", f"{name}-keys", f"{organization}-subs")
    secret = await user.box.clients["east"].get(ref)
    assert secret is not None, ref
    return base64.b64decode(secret["data"]["substrate-node-keys"]).decode()
