"""An edit of each field of a Fabric or Besu preset, as an operation ``set:PATH``.

The table does not say which fields a running network can change. A deployment either carries an edit out or refuses it,
and `command_checker` judges both.
"""

from __future__ import annotations

import copy
from random import Random
from typing import Any

from bevel_tui.network.model import Network
from tests.platforms.besu.partners import AUDITOR
from tests.sequences.commands import deploy_edit
from tests.sequences.operations import Operation, register
from tests.sequences.operator import Operator

#: a variable of the operator's shell
_SECRET = {"env": "EXPLORER_SECRET"}
_CHAINCODE = {"name": "assets", "external": {"image": "example.test/assets:1"}}
_NEXT = {"version": "2", "sequence": 2}

#: By path, the new value. `organization` is the last organization, `channel` and `chaincode` the first of their lists.
_OF_ALL: dict[str, Any] = {
    "access": "public",
    "defaults": 2024,
    "gateway.type": "haproxy",
    "gateway.p2p_ports": "16010-16050",
    "dns.ttl": 60,
    "exposure.source_ranges": ["0.0.0.0/1", "128.0.0.0/1"],
    "registry": {"server": "registry.example.test"},
    "placement.node_selector": {"kubernetes.io/os": "linux"},
    "pods.labels": {"team": "ledger"},
    "pods.volume": "200Gi",
    "pods.network_policy": False,
    "probe.timeout": 7,
    "platform.service_names": "full",
    "monitoring": {},
    "ignore_drift": [{"kind": "StatefulSet", "field": "metadata.annotations"}],
    "organization.name": "omega",
    "organization.namespace": "beta-elsewhere",
    "organization.domain": "beta.example.test",
    "organization.managed": False,
    "organization.subject": "O=Beta,L=Oslo,C=NO",
    "organization.exposure": "open",
}
CHANGES: dict[str, dict[str, Any]] = {
    "besu": {
        **_OF_ALL,
        "exposure.rpc": "token",
        "exposure.rpc_token": _SECRET,
        "platform.version": "26.11.2",
        "platform.consensus": "ibft2",
        "platform.chain_id": 2027,
        "platform.block_period": 3,
        "platform.empty_block_period": 30,
        "platform.evm_version": "shanghai",
        "platform.gas_limit": 9_000_000,
        "platform.accounts": [{"address": "0x" + "a1" * 20}],
        "platform.transaction_manager": "tessera",
        "platform.external_nodes": [AUDITOR],
        "organization.besu.archive_members": [1],
        "platform.bootnodes": True,
        "platform.node_allowlist": True,
        "platform.account_password": _SECRET,
        "organization.besu.validators": 2,
        "organization.besu.members": 2,
    },
    "fabric": {
        **_OF_ALL,
        "platform.version": "2.5.16",
        "platform.state_database": "leveldb",
        "platform.channels": [{"name": "goods", "participants": ["alpha", "beta"]}, {"name": "money"}],
        "platform.chaincodes": [_CHAINCODE],
        "channel.name": "wares",
        "channel.participants": ["alpha"],
        "channel.creator": "beta",
        "channel.batch.timeout": "500ms",
        "channel.batch.max_messages": 50,
        "channel.batch.preferred_kib": 512,
        "chaincode.name": "bonds",
        "chaincode.version": "2",
        "chaincode.sequence": 2,
        "chaincode.channel": "goods",
        "chaincode.channels": ["goods"],
        "chaincode.organizations": ["alpha"],
        "chaincode.external.image": "example.test/assets:2",
        "chaincode.env": {"LEVEL": "debug"},
        "chaincode.endorsement": "OR('alphaMSP.peer','betaMSP.peer')",
        "chaincode.collections": [{"name": "prices", "organizations": ["alpha"]}],
        "chaincode.init": ["InitLedger"],
        "chaincode.check": ["GetAllAssets"],
        "organization.fabric.orderers": 2,
        "organization.fabric.peers": 2,
        "organization.fabric.msp_id": "Org2MSP",
        "organization.fabric.cli": True,
        "organization.fabric.console": True,
        "organization.fabric.users": [{"name": "clerk"}],
        "organization.fabric.ca_admin": _SECRET,
    },
}
_CONSENTS = {"access": "--allow-destructive access", "channel.participants": "--allow-destructive beta"}
#: fields of a chaincode's definition, which need a new sequence
_DEFINING = (
    "chaincode.version",
    "chaincode.external",
    "chaincode.endorsement",
    "chaincode.collections",
    "chaincode.init",
)


def edit_preset(preset: dict[str, Any], path: str, value: Any) -> dict[str, Any] | None:
    """A copy of the preset with a value. None if it lacks the channel or the chaincode."""
    document = copy.deepcopy(preset)
    *parents, key = path.split(".")
    lists = {
        "organization": document["organizations"][-1:],
        "channel": document["platform"].get("channels"),
        "chaincode": document["platform"].get("chaincodes"),
    }
    node = document
    if parents and parents[0] in lists:
        if not (entries := lists[parents.pop(0)]):
            return None
        node = entries[0]
    node |= _NEXT if path.startswith(_DEFINING) else {}
    for parent in parents:
        node = node.setdefault(parent, {})
    node[key] = copy.deepcopy(value)
    if path == "gateway.type":
        for cluster in document["clusters"]:
            cluster["domain"] = f"{cluster['context']}.example.test"
    return document


def edit_network(network: Network, edits: dict[str, Any]) -> Network:
    """A copy of the network with new values, by the paths of `edit_preset`."""
    preset = network.model_dump(mode="json", by_alias=True, exclude_unset=True)
    for path, value in edits.items():
        preset = edit_preset(preset, path, value)
    return Network.model_validate(preset)


def _set_field(path: str) -> Operation:
    async def set_field(operator: Operator, _: Random) -> bool:
        values = CHANGES.get(operator.platform, {})
        document = edit_preset(operator.preset, path, values[path]) if path in values else None
        if document is None or document == operator.preset:
            return False
        return await deploy_edit(operator, document, f"{path}: {values[path]}", _CONSENTS.get(path, ""))

    return set_field


#: the edits that have most seams with other features
_FREQUENT = ("platform.block_period", "platform.evm_version", "platform.node_allowlist", "channel.batch.timeout")
#: an edit with the weight 0 is only played by `test_edits`, and leaves the sequences of fixed seeds as they are
_WEIGHTS = {**dict.fromkeys(_FREQUENT, 5), "platform.service_names": 0, "access": 0}

for _path in dict.fromkeys(path for values in CHANGES.values() for path in values):
    _platforms = tuple(platform for platform, values in CHANGES.items() if _path in values)
    register(f"set:{_path}", _set_field(_path), weight=_WEIGHTS.get(_path, 0.4), platforms=_platforms)
