"""Patches of the Substrate charts for closed organizations, and for scripts that install no packages."""

from __future__ import annotations

from bevel_tui.platforms.substrate.placeholder_charts import (
    GENESIS,
    GENESIS_FOLDER,
    KEYS_FOLDER,
    KEYS_KEY,
    MOUNTED_KEYS,
    SUDO_IN_SECRET,
    SUDO_KEY,
    SUDO_SECRET,
)
from bevel_tui.records.chart_files import Tree, replace_in_templates
from bevel_tui.records.shell import read_script

BASE58_WITH_JQ = "substrate-base58-with-jq"

_NAMESPACE = r"--namespace \{\{ \.Release\.Namespace \}\}"

_MOUNTS = f"""\
          - name: genesis
            mountPath: {GENESIS_FOLDER}
            readOnly: true
          - name: node-keys
            mountPath: {KEYS_FOLDER}
            readOnly: true
"""
_VOLUMES = f"""\
        - name: genesis
          configMap:
            name: {GENESIS}
            items:
              - key: genesis
                path: genesis
        - name: node-keys
          secret:
            secretName: {{{{ .Values.node_keys_k8s }}}}
"""


def mount_keys(tree: Tree) -> Tree:
    """Let a node read its keys and the chain's specification from volumes, so that it needs no token.

    The original downloads kubectl and reads them in the node's own container. [substrate-node/templates/statefulset.yaml]
    """
    for what, pattern, new, times in (
        ("downloads of kubectl", r'^ +echo "STEP-2: Download.*\n(?:.*kubectl.*\n){4}', "", 1),
        (
            "reads of the genesis",
            rf"\$\(kubectl get configmap \"{GENESIS}\" {_NAMESPACE} .*\)$",
            f"$(cat {GENESIS_FOLDER}/genesis)",
            1,
        ),
        (
            "checks for the keys",
            r'if kubectl get secret "\$\{secretName\}" .*; then$',
            f"if [ -s {KEYS_FOLDER}/{KEYS_KEY} ]; then",
            1,
        ),
        (
            "reads of the keys",
            rf"kubectl get secret \S+ {_NAMESPACE} -o json \| jq -r '\.data\[\"{KEYS_KEY}\"\]' \| base64 -d",
            f"cat {KEYS_FOLDER}/{KEYS_KEY}",
            3,
        ),
        ("mounts of the key store", r"^(?= {10}- mountPath: /secrets$)", _MOUNTS, 1),
        ("volumes for the key store", r"^(?= {8}- name: keystore$)", _VOLUMES, 1),
    ):
        tree = replace_in_templates(tree, pattern, new, what=what, times=times)
    return tree


def store_sudo_in_secret(tree: Tree) -> Tree:
    """Write the phrase of the chain's sudo key into a Secret. The original writes it into the ConfigMap with the genesis.

    The ConfigMap comes last, because a repeated Job creates a new chain unless it exists. [substrate-genesis/templates/genesis.yaml]
    """
    return replace_in_templates(
        tree,
        rf'^( +)(kubectl create configmap "{GENESIS}" (--namespace \{{\{{ \$org_name \}}\}}) \S+) (--from-file={SUDO_KEY}=\S+)$',
        rf'\1kubectl delete secret "{SUDO_SECRET}" \3 --ignore-not-found\n\1kubectl create secret generic "{SUDO_SECRET}" \3 \4 || exit 1\n\1\2',
        what="commands that store the genesis",
    )


def decode_base58_with_jq(tree: Tree) -> Tree:
    """Let jq turn a node's id into its bytes, so that the Job needs no base58, xxd and bc. [substrate-genesis/templates/genesis.yaml]"""
    program = " ".join(read_script(__file__, "decode_base58.jq").split())
    tree = replace_in_templates(
        tree,
        r"^( +)base58=\$\(echo .*\n +arr_node_id=.*$",
        rf"""\1arr_node_id=($(echo "$node_id" | jq -R '{program}'))""",
        what="decodings of a node's id",
        times=2,
    )
    return replace_in_templates(
        tree, r'\$\(echo "obase=10; ibase=16; \$byte" \| bc\)', "$byte", what="calls of bc", times=2
    )


#: by the names in release steps
PATCHES = {MOUNTED_KEYS: mount_keys, SUDO_IN_SECRET: store_sudo_in_secret, BASE58_WITH_JQ: decode_base58_with_jq}
