"""Patches for the substrate-node chart."""

from __future__ import annotations

from bevel_tui.charts.chart_files import Tree, replace_in_templates
from bevel_tui.charts.patches import define_patch
from bevel_tui.platforms.substrate.expected_objects import (
    GENESIS,
    GENESIS_FOLDER,
    KEYS_FOLDER,
    KEYS_KEY,
    MOUNTED_KEYS,
)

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


@define_patch(MOUNTED_KEYS, "substrate-node")
def mount_keys(tree: Tree) -> Tree:
    """Make a node read its keys and the chain specification from volumes, so that it needs no API token.

    The upstream chart downloads kubectl and fetches them from inside the node's container.
    [substrate-node/templates/statefulset.yaml]
    """
    for what, pattern, new, times in (
        ("kubectl downloads", r'^ +echo "STEP-2: Download.*\n(?:.*kubectl.*\n){4}', "", 1),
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
        ("keystore mounts", r"^(?= {10}- mountPath: /secrets$)", _MOUNTS, 1),
        ("keystore volumes", r"^(?= {8}- name: keystore$)", _VOLUMES, 1),
    ):
        tree = replace_in_templates(tree, pattern, new, what=what, times=times)
    return tree
