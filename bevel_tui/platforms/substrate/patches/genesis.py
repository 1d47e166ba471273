"""Patches for the substrate-genesis chart."""

from __future__ import annotations

from bevel_tui.charts.chart_files import Tree, replace_in_templates
from bevel_tui.charts.patches import define_patch
from bevel_tui.platforms import substrate
from bevel_tui.platforms.substrate.expected_objects import (
    BASE58_WITH_JQ,
    GENESIS,
    SUDO_IN_SECRET,
    SUDO_KEY,
    SUDO_SECRET,
)
from bevel_tui.text.shell import read_script


@define_patch(SUDO_IN_SECRET, "substrate-genesis")
def store_sudo_in_secret(tree: Tree) -> Tree:
    """Store the seed phrase of the chain's sudo key in a Secret instead of the genesis ConfigMap.

    The ConfigMap is created last, because a rerun of the Job only generates a new chain if the ConfigMap is missing.
    [substrate-genesis/templates/genesis.yaml]
    """
    return replace_in_templates(
        tree,
        rf'^( +)(kubectl create configmap "{GENESIS}" (--namespace \{{\{{ \$org_name \}}\}}) \S+) (--from-file={SUDO_KEY}=\S+)$',
        rf'\1kubectl delete secret "{SUDO_SECRET}" \3 --ignore-not-found\n\1kubectl create secret generic "{SUDO_SECRET}" \3 \4 || exit 1\n\1\2',
        what="commands that store the genesis",
    )


@define_patch(BASE58_WITH_JQ, "substrate-genesis")
def decode_base58_with_jq(tree: Tree) -> Tree:
    """Decode node IDs with jq, so that the Job does not need base58, xxd or bc.

    [substrate-genesis/templates/genesis.yaml]
    """
    program = " ".join(read_script(substrate.__file__, "decode_base58.jq").split())
    tree = replace_in_templates(
        tree,
        r"^( +)base58=\$\(echo .*\n +arr_node_id=.*$",
        rf"""\1arr_node_id=($(echo "$node_id" | jq -R '{program}'))""",
        what="commands that decode a node ID",
        times=2,
    )
    return replace_in_templates(
        tree, r'\$\(echo "obase=10; ibase=16; \$byte" \| bc\)', "$byte", what="calls to bc", times=2
    )
