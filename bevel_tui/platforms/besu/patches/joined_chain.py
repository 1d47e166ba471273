"""Patches for a network that joins an existing chain. `partners.joined_chain` explains the design."""

from __future__ import annotations

from textwrap import indent

from bevel_tui.charts.chart_files import Tree, replace_in
from bevel_tui.charts.patches import define_patch
from bevel_tui.platforms import besu
from bevel_tui.platforms.besu.partners.joined_chain import GENESIS_NOTE, INITIAL_PEERS, JOINED_GENESIS, format_call
from bevel_tui.platforms.besu.versions import CURRENT_OPTIONS
from bevel_tui.platforms.ethereum.patch_names import STOP_SIGNAL
from bevel_tui.platforms.ethereum.rpc_interfaces import RPC_PROXY, TOKEN_PROXY
from bevel_tui.text.shell import read_script

_NODE = "templates/node-statefulset.yaml"
_NAME = '{{ include "besu-node.fullname" . }}-chain'
_CONFIG_MAP = """\
apiVersion: v1
kind: ConfigMap
metadata:
  name: NAME
  namespace: {{ .Release.Namespace }}
data:
  genesis.json: {{ b64dec .Values.joinedChain.genesis | quote }}
"""


@define_patch(INITIAL_PEERS, "besu-genesis")
def use_initial_peers(tree: Tree) -> Tree:
    """Take the list of peers from the Helm value ``initialPeers``. [besu-genesis/templates/configmap.yaml]"""
    file = r'\.Files\.Get "files/static-nodes\.json"'
    tree = replace_in(tree, "templates/configmap.yaml", file, ".Values.initialPeers", what="the list of peers")
    return {**tree, "files/genesis.json": GENESIS_NOTE.encode()}


@define_patch(JOINED_GENESIS, "besu-node", after=(STOP_SIGNAL, CURRENT_OPTIONS, RPC_PROXY, TOKEN_PROXY))
def use_joined_genesis(tree: Tree) -> Tree:
    """Start Besu with the genesis in the Helm value ``joinedChain``. [besu-node/templates/node-statefulset.yaml]"""
    values = ("node.besu.dataPath", "joinedChain.identity", "joinedChain.digest")
    call = format_call(*(f"{{{{ .Values.{name} }}}}" for name in values))
    script = indent(f"{read_script(besu.__file__, 'select_chain.sh')}{call}\n", r"\g<1>")
    tree = replace_in(
        tree, _NODE, r"^( +)exec(?= /opt/besu/|$)", script + r"\g<0>", what="the command that starts Besu"
    )
    tree = replace_in(tree, _NODE, r"name: besu-genesis$", f"name: {_NAME}", what="the genesis volume")
    return {**tree, "templates/joined-chain.yaml": _CONFIG_MAP.replace("NAME", _NAME).encode()}
