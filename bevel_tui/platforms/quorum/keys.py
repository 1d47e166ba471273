"""Generate the keys of a GoQuorum node, because the chart fails to do so.

If the node's key Secret does not exist, the pre-install hook of quorum-node creates one with seven empty values, and
adds a node with no public key to the peer list. If the Secret exists, the hook only reads the public key from it.
"""

from __future__ import annotations

from bevel_tui.platforms.ethereum.expected.expected_objects import QUORUM_KEYS
from bevel_tui.platforms.ethereum.node_keys import list_key_faults, make_node_keys

#: the value of `KeysStep.keys`
KIND = "quorum-node"
NAMES = QUORUM_KEYS
#: the equivalent command in the chart [quorum-node/templates/node-hooks-pre-install.yaml]
TOOL = "npx quorum-genesis-tool --validators 0 --members 1 --bootnodes 0"

make = make_node_keys
list_faults = list_key_faults
