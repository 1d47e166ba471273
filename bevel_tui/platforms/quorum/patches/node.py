"""Patches for the quorum-node chart. Patches that also apply to Besu are in `ethereum.patches`."""

from __future__ import annotations

from bevel_tui.charts.chart_files import Tree, replace_in, replace_in_templates
from bevel_tui.charts.patches import define_patch
from bevel_tui.platforms.ethereum import rpc_interfaces
from bevel_tui.platforms.quorum.expected_objects import (
    DATA_VOLUME,
    MAX_PEERS,
    PTM_URL,
    WS_UPGRADE,
)

_NODE = "templates/node-statefulset.yaml"


@define_patch(WS_UPGRADE, "quorum-node")
def ws_upgrade(tree: Tree) -> Tree:
    """Allow connection upgrades on the WebSocket Mapping, as besu-node does."""
    return replace_in_templates(
        tree,
        r"^( *)(hostname: .*\.Release\.Name \}\}ws\..*)\n",
        r"\1\2\n\1allow_upgrade:\n\1- websocket\n",
        what="a WebSocket hostname",
    )


@define_patch(PTM_URL, "quorum-node")
def ptm_url(tree: Tree) -> Tree:
    """Pass the transaction manager's URL to geth, and wait for the manager to respond before starting geth.

    The upstream chart installs Tessera, but never configures the node to use it. geth exits if the manager is not
    responding, and the manager takes up to a minute to start. ``--ptm.url`` comes from GoQuorum's command line
    reference. The image includes curl. [quorum-node/templates/node-statefulset.yaml]
    """
    url = (
        'http://{{ ternary .Release.Name (printf "tessera-%s" .Release.Name) (contains "tessera" .Release.Name) }}'
        ".{{ .Release.Namespace }}:9101"
    )
    tree = replace_in_templates(
        tree,
        r"^( *)--networkid (\{\{ \.Values\.node\.quorum\.networkId \}\} \\)\n",
        r"\1--networkid \2\n"
        r"\1{{- if .Values.tessera.enabled }}\n"
        rf"\1--ptm.url {url} \\\n"
        r"\1{{- end }}\n",
        what="--networkid",
    )
    return replace_in_templates(
        tree,
        r"^( *)# Start the node\n",
        r"\1{{- if .Values.tessera.enabled }}\n"
        r"\1trap 'exit 143' TERM\n"
        rf"\1until curl -sf -m 5 -o /dev/null {url}/upcheck; do\n"
        r"\1  command -v curl > /dev/null || break\n"
        r"\1  echo 'Waiting for the transaction manager'\n"
        r"\1  sleep 2\n"
        r"\1done\n"
        r"\1{{- end }}\n"
        r"\g<0>",
        what="the command that starts the node",
    )


@define_patch(DATA_VOLUME, "quorum-node")
def data_volume(tree: Tree) -> Tree:
    """Mount the data volume, which the chart claims but never uses.

    Without it, a node starts with an empty chain after every restart. The start script stores the keys, the peers and
    the chain under ``/<release>/data``. [quorum-node/templates/node-statefulset.yaml]
    """
    return replace_in_templates(
        tree,
        r"^( *)- name: static-nodes\n( *)mountPath: /staticNode/\n",
        r"\1- name: data\n\2mountPath: /{{ .Release.Name }}/data\n\g<0>",
        what="a mount of static-nodes",
    )


@define_patch(MAX_PEERS, "quorum-node")
def set_max_peers(tree: Tree) -> Tree:
    """Pass ``node.quorum.maxPeers`` to geth. [quorum-node/templates/node-statefulset.yaml]"""
    option = r"\1--maxpeers {{ .Values.node.quorum.maxPeers }} \\\n\g<0>"
    return replace_in_templates(tree, r"^( *)--syncmode ", option, what="--syncmode")


@define_patch(rpc_interfaces.LOCKED_ACCOUNT, "quorum-node")
def lock_account(tree: Tree) -> Tree:
    """Prevent GoQuorum from signing transactions on behalf of RPC clients.

    Validators still seal blocks with their node key. A patch is needed because the chart only disables this signing if
    a value is set to null, and Flux does not pass null values on. [quorum-node/templates/node-statefulset.yaml]
    """
    unlock = r'\s*\{\{- if hasKey .* "unlock" \}\}\n *--unlock .*\n *\{\{- end \}\}'  # includes the whitespace after a backslash
    return replace_in(tree, _NODE, unlock, "", what="--unlock")
