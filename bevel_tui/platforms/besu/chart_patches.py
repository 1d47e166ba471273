"""Patches for Besu's charts only: for later versions than the charts know, the genesis, keys and the allowlist."""

from __future__ import annotations

import json
import re
from pathlib import Path

from bevel_tui.platforms.besu import allowlist
from bevel_tui.platforms.besu.containers import OWN_KEY_TOOL, UNREADY_ADDRESSES
from bevel_tui.platforms.besu.genesis import ADDITIONS_VALUE, GENESIS_ADDITIONS
from bevel_tui.platforms.besu.versions import CURRENT_OPTIONS, FOREST, LEGACY_ENCODING, NO_PRIVACY_APIS, PRIVACY_APIS
from bevel_tui.platforms.ethereum import chart_patches
from bevel_tui.platforms.ethereum.closing_patches import replace_in
from bevel_tui.records.chart_files import Tree, read_metadata, replace_in_templates

_NODE = "templates/node-statefulset.yaml"
_CONFIG = "templates/besu-config-configmap.yaml"

#: Metadata before 24.5.1 have only a number, which is 1 for Forest [besu: DatabaseMetadata.java]
_KEEP_FOREST = (
    """if grep -Eqs 'FOREST|^[{]"version":1[,}]' {{ .Values.node.besu.dataPath }}/DATABASE_METADATA.json; """
    "then export BESU_DATA_STORAGE_FORMAT=FOREST; fi"
)


def _replace_if_found(tree: Tree, path: str, pattern: str, new: str) -> Tree:
    """The user's own chart may be corrected already."""
    if path not in tree:
        return tree
    return {**tree, path: re.sub(pattern, new, tree[path].decode(), flags=re.MULTILINE).encode()}


def drop_removed_options(tree: Tree) -> Tree:
    """Remove the options that later versions refuse, and let a node open data in the Forest format.

    An export does not know the format of a running node, so the node looks at its volume.
    [besu-node/templates/node-statefulset.yaml, besu-config-configmap.yaml]
    """
    tree = _replace_if_found(tree, _NODE, r" --miner-enabled=false| --Xnat-kube-service-name=\{\{[^}]*\}\}", "")
    tree = _replace_if_found(tree, _NODE, r"^( +)exec(?= /opt/besu/|$)", rf"\1{_KEEP_FOREST}\n\g<0>")
    return _replace_if_found(tree, _CONFIG, r"^ +privacy-onchain-groups-enabled=.*\n", "")


def drop_privacy_apis(tree: Tree) -> Tree:
    """Remove the APIs for private transactions from the lists in the values, also from those of an adopted release.

    [besu-node/templates/besu-config-configmap.yaml]
    """
    removed = " ".join(f'"{api}"' for api in PRIVACY_APIS)
    apis = r"\{\{ (\.Values\.node\.besu\.(?:rpc|ws)\.api) \}\}"
    tree = _replace_if_found(tree, _CONFIG, apis, rf"{{{{ without (fromJsonArray \1) {removed} | toJson }}}}")
    return _replace_if_found(tree, _NODE, f",{','.join(PRIVACY_APIS)},", ",")


def keep_forest(tree: Tree) -> Tree:
    """Store data in the Forest format. [besu-node/templates/besu-config-configmap.yaml]"""
    if b"data-storage-format" in tree.get(_CONFIG, b""):
        return tree
    return replace_in_templates(
        tree, r"^( +)data-path=.*\n", r'\g<0>\1data-storage-format="FOREST"\n', what="data-path"
    )


def use_legacy_encoding(tree: Tree) -> Tree:
    """Let a validator write proposals that versions before 26.1.0 can read, so that an upgrade keeps the quorum.

    Later versions read both encodings. The option will be removed, and Besu ignores a variable that it does not know.
    [besu-node/templates/node-statefulset.yaml]
    """
    variable = r'\1- name: BESU_XBFT_LEGACY_PROTOCOL_ENCODING\n\1  value: "true"\n\g<0>'
    return replace_in(tree, _NODE, r"^( +)- name: POD_IP$", variable, what="the variable POD_IP")


def merge_genesis_additions(tree: Tree) -> Tree:
    """Merge the value `ADDITIONS_VALUE` into the genesis. [besu-genesis/templates/genesis-job-init.yaml]"""
    additions = f"{{{{ toJson .Values.{ADDITIONS_VALUE} | squote }}}}"
    return replace_in_templates(
        tree,
        r"^( +)cp /tmp/genesis\.json\.raw (\S+)$",
        rf"\1jq --argjson additions {additions} '. * $additions' /tmp/genesis.json.raw > \2 || exit 1",
        what="the last change of the genesis",
    )


def _with_script(tree: Tree, name: str) -> Tree:
    return {**tree, f"files/{name}": Path(__file__).with_name(name).read_bytes()}


def use_own_key_tool(tree: Tree) -> Tree:
    """Create keys and the genesis with `create_keys.js`.

    [besu-genesis/templates/genesis-job-init.yaml, besu-node/templates/node-hooks-pre-install.yaml]
    """
    is_node = read_metadata(tree)["name"] == "besu-node"
    path = "templates/node-hooks-pre-install.yaml" if is_node else "templates/genesis-job-init.yaml"
    tree = replace_in(tree, path, r"\$\(quorum-genesis-tool ", "$(create_keys ", what="quorum-genesis-tool")
    lines = (
        "function create_keys {",
        """  node - "$@" <<'END_OF_SCRIPT'""",
        '{{- .Files.Get "files/create_keys.js" | nindent 14 }}',
        "END_OF_SCRIPT",
        "}",
    )
    function = "".join(f"{' ' * 14}{line}\n" for line in lines)
    tree = replace_in(tree, path, r"^ {12}- \|\n", rf"\g<0>{function}", what="the start of a script")
    return _with_script(tree, "create_keys.js")


def publish_unready_addresses(tree: Tree) -> Tree:
    """Give a node's pod its DNS name before it is ready.

    Besu resolves its peers once, before it is ready itself. So nodes that start together would never connect.
    [besu-node/templates/node-service.yaml]
    """
    service, field = "templates/node-service.yaml", r"\g<0>  publishNotReadyAddresses: true\n"
    return replace_in(tree, service, r"^  type: ClusterIP\n", field, what="the type of the Service")


def add_peer_filter(tree: Tree) -> Tree:
    """Put the allowlist in front of the p2p port. [besu-node/templates/node-statefulset.yaml, besu-config-configmap.yaml]"""
    lines = "".join(rf"\1{line}\n" for line in allowlist.LOOPBACK_ONLY)
    tree = replace_in(tree, _CONFIG, r"^( +)p2p-port=.*\n", lines, what="p2p-port")
    container = json.dumps(allowlist.build_filter("SCRIPT")).replace(
        '"SCRIPT"', '{{ .Files.Get "files/peer_filter.js" | toJson }}'
    )
    tree = replace_in(tree, _NODE, r"^( +)volumes:\n", rf"\1- {container}\n\g<0>", what="the volumes of the pod")
    return _with_script(tree, "peer_filter.js")


#: by the names in release steps
PATCHES = {
    **chart_patches.PATCHES,
    CURRENT_OPTIONS: drop_removed_options,
    NO_PRIVACY_APIS: drop_privacy_apis,
    FOREST: keep_forest,
    LEGACY_ENCODING: use_legacy_encoding,
    GENESIS_ADDITIONS: merge_genesis_additions,
    OWN_KEY_TOOL: use_own_key_tool,
    UNREADY_ADDRESSES: publish_unready_addresses,
    allowlist.PEER_FILTER: add_peer_filter,
}
