"""Patches of quorum-node. Those that also fit Besu stand in `ethereum.patches`."""

from __future__ import annotations

from bevel_tui.platforms.ethereum import rpc_interfaces
from bevel_tui.platforms.quorum.expected_objects import (
    DATA_VOLUME,
    PTM_URL,
    WS_UPGRADE,
)
from bevel_tui.records.chart_files import Tree, replace_in, replace_in_templates
from bevel_tui.records.patches import define_patch

_NODE = "templates/node-statefulset.yaml"


@define_patch(WS_UPGRADE, "quorum-node")
def ws_upgrade(tree: Tree) -> Tree:
    """Let the Mapping for WebSockets upgrade connections, like that of besu-node."""
    return replace_in_templates(
        tree,
        r"^( *)(hostname: .*\.Release\.Name \}\}ws\..*)\n",
        r"\1\2\n\1allow_upgrade:\n\1- websocket\n",
        what="a host for WebSockets",
    )


@define_patch(PTM_URL, "quorum-node")
def ptm_url(tree: Tree) -> Tree:
    """Set the transaction manager's address for geth, and start geth when the manager answers. The chart installs
    Tessera with a node that never uses it.

    geth ends if the manager does not answer, which takes up to a minute after its start. ``--ptm.url`` is from the
    documentation of GoQuorum's command line. The image contains curl. [quorum-node/templates/node-statefulset.yaml]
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
    """Mount the volume that the chart claims but does not use. Without it, every restart begins an empty chain.

    The script stores keys, peers and chain under ``/<release>/data``. [quorum-node/templates/node-statefulset.yaml]
    """
    return replace_in_templates(
        tree,
        r"^( *)- name: static-nodes\n( *)mountPath: /staticNode/\n",
        r"\1- name: data\n\2mountPath: /{{ .Release.Name }}/data\n\g<0>",
        what="a mount of static-nodes",
    )


@define_patch(rpc_interfaces.LOCKED_ACCOUNT, "quorum-node")
def lock_account(tree: Tree) -> Tree:
    """Keep GoQuorum from signing transactions for its callers. Validators seal blocks with their node key instead.

    The chart's switch is a value that must be null, which Flux does not pass on. [quorum-node/templates/node-statefulset.yaml]
    """
    unlock = (
        r'\s*\{\{- if hasKey .* "unlock" \}\}\n *--unlock .*\n *\{\{- end \}\}'  # with the blanks after a backslash
    )
    return replace_in(tree, _NODE, unlock, "", what="--unlock")
