"""Create the keys of a Besu validator before the genesis. The hook of its chart then finds them, and creates none."""

from __future__ import annotations

from bevel_tui.platforms.ethereum.node_keys import make_node_keys

#: the value of `KeysStep.keys`
KIND = "besu-node"
#: the keys that both the genesis Job and the hook write; the genesis Job misspells another one as accountAdddress
NAMES = ("nodekey", "nodekey.pub", "enode", "accountPrivate.key", "accountPassword", "accountKeystore")
PRIVATE_NAMES = ("nodekey", "accountPrivate.key", "accountPassword", "accountKeystore")
#: the entry with the validator's address, in this Secret and in the node's ConfigMap
ADDRESS = "address"
#: creates the same files [besu-node/templates/node-hooks-pre-install.yaml]
TOOL = "npx quorum-genesis-tool --validators 0 --members 1 --bootnodes 0"


def make(password: str) -> dict[str, str]:
    """Create the values, under the names that the hook gives them."""
    keys = make_node_keys(password)
    keys["accountPrivate.key"] = keys.pop("accountPrivateKey")
    return {**keys, "enode": keys["nodekey.pub"]}
