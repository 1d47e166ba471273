"""Patches for the quorum-genesis chart."""

from __future__ import annotations

from bevel_tui.charts.chart_files import Tree, replace_in_templates
from bevel_tui.charts.patches import define_patch
from bevel_tui.platforms.quorum.expected_objects import (
    GENESIS_FUNCTION,
    KEPT,
    PRESERVE_GENESIS,
)


@define_patch(GENESIS_FUNCTION, "quorum-genesis")
def genesis_function(tree: Tree) -> Tree:
    """Define a no-op `safeWriteGenesis`, because the Job calls this Vault function even when Vault is not used.
    [quorum-genesis/templates/genesis-job-init.yaml]
    """
    return replace_in_templates(
        tree,
        r"^( *)(safeWriteSecret\(\) \{\n *# Placeholder:)",
        r"\1safeWriteGenesis() { return 0; }\n\1\2",
        what="a safeWriteSecret that does nothing",
    )


@define_patch(PRESERVE_GENESIS, "quorum-genesis")
def preserve_genesis(tree: Tree) -> Tree:
    """Preserve an existing genesis, as besu-genesis does.

    The upstream Job replaces the genesis on every run, but keeps the validators' keys. If a network were removed with
    its data retained and then redeployed, the new genesis would not match its keys and volumes.
    [quorum-genesis/templates/genesis-job-init.yaml]
    """
    return replace_in_templates(
        tree,
        r"^( *)# Use quorum-genesis-tool to generate genesis, keys and other required files\n",
        r'\1if kubectl get configmap "quorum-genesis" --namespace {{ .Release.Namespace }} &> /dev/null \\\n'
        r'\1  && kubectl get secret "quorum-node-validator-0-{{ .Release.Namespace }}-keys" '
        r"--namespace {{ .Release.Namespace }} &> /dev/null; then\n"
        rf'\1  echo "{KEPT}"\n'
        r"\1  exit 0\n"
        r"\1fi\n"
        r"\g<0>",
        what="the command that creates the genesis",
    )
