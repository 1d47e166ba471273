"""Adapt the releases of a network that joins an existing chain.

The partners' genesis changes with each fork, but upgrading a genesis release would reset the list of peers. So each
node's release has the genesis in a ConfigMap of its own, and a new file restarts the nodes one at a time.
"""

from __future__ import annotations

import base64
import json
from dataclasses import replace

from bevel_tui.platforms.ethereum.genesis_file import GenesisFile
from bevel_tui.records.steps import ReleaseStep

#: patch names
INITIAL_PEERS = "besu-initial-peers"
JOINED_GENESIS = "besu-joined-genesis"
#: the content of the ConfigMap besu-genesis, which no node reads
GENESIS_NOTE = json.dumps({"note": "The genesis of a joined chain is in the ConfigMaps besu-node-NAME-chain."})


def add_initial_peers(step: ReleaseStep, entries: str) -> ReleaseStep:
    """Give the first organization's genesis release its list of peers. The other organizations copy that list."""
    return replace(step, values={**step.values, "initialPeers": entries}, patches=(*step.patches, INITIAL_PEERS))


def add_genesis(step: ReleaseStep, genesis: GenesisFile) -> ReleaseStep:
    """Give a node's release the genesis. It is in Base64, because GitOps tools may expand templates in values."""
    chain = {
        "genesis": base64.b64encode(genesis.text.encode()).decode(),
        "identity": f"id{genesis.identity}",
        "digest": f"sha256:{genesis.digest}",
    }
    return replace(step, values={**step.values, "joinedChain": chain}, patches=(*step.patches, JOINED_GENESIS))


def format_call(data_path: str, identity: str, digest: str) -> str:
    """Return the line of a start script that calls `select_chain.sh`. The digest makes a new file restart the pod."""
    return f"select_chain {data_path} {identity} || exit 1 # genesis {digest}"
