"""Patches of GoQuorum's subcharts for the transaction manager, mostly with lines that Besu's have."""

from __future__ import annotations

from bevel_tui.platforms.ethereum.expected.expected_tessera_objects import (
    TESSERA_MODE,
    TESSERA_SCRIPT,
    TESSERA_TABLES,
    TLS_HOST,
)
from bevel_tui.records.chart_files import Tree, replace_in, replace_in_templates
from bevel_tui.records.patches import define_patch


@define_patch(TLS_HOST, "quorum-node")
def tls_host(tree: Tree) -> Tree:
    """Create the certificate for the release's host, like besu-tlscert-gen.

    The chart uses its own name instead, which tls.nameOverride sets to ``tls``. The Host and clients would get a
    certificate for ``tls.<suffix>``. [quorum-tlscert-gen/templates/job.yaml, EXTERNAL_URL]
    """
    return replace_in_templates(
        tree,
        r'^(\s*value: ")\{\{ include "quorum-tlscert-gen\.name" \. \}\}(\.\{\{ \.Values\.global\.proxy\.externalUrlSuffix)',
        r"\1{{ .Release.Name }}\2",
        what="EXTERNAL_URL",
    )


@define_patch(TESSERA_SCRIPT, "quorum-node")
def tessera_script(tree: Tree) -> Tree:
    """Mount the Vault script and set its environment also without Vault, like besu-tessera-node.

    certificates-init always loads the script and fails if the file does not exist. With a Vault type other than
    hashicorp, the script's functions do nothing. [quorum-tessera-node/templates/statefulset.yaml]
    """
    return replace_in(
        tree,
        "charts/quorum-tessera-node/templates/statefulset.yaml",
        r'^\{\{- if eq \.Values\.global\.vault\.type "hashicorp" \}\}\n((?:(?!\{\{-).*\n)+?)\{\{- end \}\}\n',
        r"\1",
        what="conditions on hashicorp in quorum-tessera-node's StatefulSet",
        times=3,
    )


@define_patch(TESSERA_TABLES, "quorum-node")
def tessera_tables(tree: Tree) -> Tree:
    """Create the tables that Tessera needs since 22.1.0, like besu-tessera-node.

    Two of them lack the column PAYLOAD_CODEC, and MySQL does not support ``CREATE INDEX IF NOT EXISTS``.
    [quorum-tessera-node/templates/statefulset.yaml]
    """
    tree = replace_in_templates(
        tree,
        r"(ENCRYPTED_TRANSACTION \(ENCODED_PAYLOAD BLOB NOT NULL|ST_TRANSACTION\(ID BIGINT\(19\) NOT NULL), HASH",
        r"\1, PAYLOAD_CODEC VARCHAR(50), HASH",
        what="tables for payloads",
        times=2,
    )
    return replace_in_templates(tree, r"CREATE INDEX IF NOT EXISTS", "CREATE INDEX", what="CREATE INDEX IF NOT EXISTS")


@define_patch(TESSERA_MODE, "quorum-node")
def tessera_mode(tree: Tree) -> Tree:
    """Remove ``"mode": "orion"``, with which Tessera answers Besu but not GoQuorum.

    [quorum-tessera-node/templates/configmap.yaml]
    """
    return replace_in_templates(tree, r'^ *"mode": "orion",\n', "", what='"mode": "orion"')
