"""Generate a Besu validator's keys before the genesis is created.

The chart's hook then uses them instead of creating new ones.
"""

from __future__ import annotations

from bevel_tui.platforms.ethereum.node_keys import list_key_faults, make_node_keys

#: the value of `KeysStep.keys`
KIND = "besu-node"
#: the keys that both the genesis Job and the hook write; accountAddress is omitted because the genesis Job spells it
#: accountAdddress
NAMES = ("nodekey", "nodekey.pub", "enode", "accountPrivate.key", "accountPassword", "accountKeystore")
PRIVATE_NAMES = ("nodekey", "accountPrivate.key", "accountPassword", "accountKeystore")
#: the key that holds the validator's address, in both this Secret and the node's ConfigMap
ADDRESS = "address"
#: the equivalent command in the chart [besu-node/templates/node-hooks-pre-install.yaml]
TOOL = "npx quorum-genesis-tool --validators 0 --members 1 --bootnodes 0"

list_faults = list_key_faults


def make(password: str) -> dict[str, str]:
    """Generate a node's keys, using the same entry names as the chart's hook."""
    keys = make_node_keys(password)
    keys["accountPrivate.key"] = keys.pop("accountPrivateKey")
    return {**keys, "enode": keys["nodekey.pub"]}
