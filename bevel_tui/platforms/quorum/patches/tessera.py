"""Patches for GoQuorum's transaction manager subcharts. Most of them port lines from the equivalent Besu charts."""

from __future__ import annotations

from bevel_tui.charts.chart_files import Tree, replace_in, replace_in_templates
from bevel_tui.charts.patches import define_patch
from bevel_tui.platforms.ethereum.expected.expected_tessera_objects import (
    TESSERA_MODE,
    TESSERA_SCRIPT,
    TESSERA_TABLES,
    TLS_HOST,
)


@define_patch(TLS_HOST, "quorum-node")
def tls_host(tree: Tree) -> Tree:
    """Issue the certificate for the release's hostname, as besu-tlscert-gen does.

    The upstream chart uses its own name instead, which tls.nameOverride sets to ``tls``, so the Host would serve
    clients a certificate for ``tls.<suffix>``. [quorum-tlscert-gen/templates/job.yaml, EXTERNAL_URL]
    """
    return replace_in_templates(
        tree,
        r'^(\s*value: ")\{\{ include "quorum-tlscert-gen\.name" \. \}\}(\.\{\{ \.Values\.global\.proxy\.externalUrlSuffix)',
        r"\1{{ .Release.Name }}\2",
        what="EXTERNAL_URL",
    )


@define_patch(TESSERA_SCRIPT, "quorum-node")
def tessera_script(tree: Tree) -> Tree:
    """Mount the Vault script and set its environment even when Vault is not used, as besu-tessera-node does.

    certificates-init always loads the script, and fails if the file is missing. The script's functions do nothing
    unless the Vault type is hashicorp. [quorum-tessera-node/templates/statefulset.yaml]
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
    """Create the tables that Tessera 22.1.0 and later require, as besu-tessera-node does.

    In the upstream chart, two tables are missing the PAYLOAD_CODEC column, and MySQL does not support ``CREATE INDEX IF
    NOT EXISTS``. [quorum-tessera-node/templates/statefulset.yaml]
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
    """Remove ``"mode": "orion"``, which makes Tessera compatible with Besu but not with GoQuorum.
    [quorum-tessera-node/templates/configmap.yaml]
    """
    return replace_in_templates(tree, r'^ *"mode": "orion",\n', "", what='"mode": "orion"')
