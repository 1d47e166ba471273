"""Patches for the Tessera subchart and its certificate subchart."""

from __future__ import annotations

import re

from bevel_tui.charts.chart_files import Tree, replace_in_templates
from bevel_tui.charts.patches import define_patch
from bevel_tui.platforms.ethereum import rpc_interfaces
from bevel_tui.platforms.ethereum.expected.expected_tessera_objects import MEMBER_NUMBERS
from bevel_tui.platforms.ethereum.patch_names import (
    CERTIFICATE_NAMES,
    STOP_SIGNAL,
)

#: the lines that replace the end of Tessera's script; they write to an in-memory volume
_START_TESSERA = r"""empty='"password": ""'
printf '%s"password": "%s"%s' "${CONFIG_TMPL%%"$empty"*}" "$PASSWORD" "${CONFIG_TMPL#*"$empty"}" > $TESSERA_HOME/crypto/config.json
exec /tessera/bin/tessera --configfile $TESSERA_HOME/crypto/config.json"""


@define_patch(CERTIFICATE_NAMES, "besu-node", "quorum-node")
def certificate_names(tree: Tree) -> Tree:
    """Add the hostnames of the organization's other members to the certificate of its transaction managers.

    Each namespace has one certificate, which the chart issues for the first member only, so other organizations reject
    every other member ("No subject alternative DNS name matching ..."). The chart never replaces an existing
    certificate, so the names of future members are included too. [(besu|quorum)-tlscert-gen/templates/job.yaml]
    """
    member = '{{ regexReplaceAll "[0-9]+$" $.Release.Name "" }}{{ $i }}'
    return replace_in_templates(
        tree,
        r"^( *)DNS\.3 = tessera-\{\{ \.Release\.Name \}\}\.\{\{ \.Release\.Namespace \}\}\n",
        r"\g<0>"
        rf"\1{{{{- range $i := until {len(MEMBER_NUMBERS)} }}}}\n"
        rf"\1DNS.{{{{ add 4 (mul 2 $i) }}}} = {member}.{{{{ $.Values.global.proxy.externalUrlSuffix }}}}\n"
        rf"\1DNS.{{{{ add 5 (mul 2 $i) }}}} = tessera-{member}.{{{{ $.Release.Namespace }}}}\n"
        r"\1{{- end }}\n",
        what="the names in the transaction manager's certificate",
    )


@define_patch(rpc_interfaces.PRIVATE_DATABASE, "besu-node", "quorum-node", after=(STOP_SIGNAL,))
def hide_database(tree: Tree) -> Tree:
    """Make MySQL accept connections only from its own pod, and keep its password out of ConfigMaps and arguments.

    An existing database keeps its password, which also protects Tessera's key.
    [(besu|quorum)-tessera-node/templates/configmap.yaml, service.yaml, statefulset.yaml]
    """
    start = "".join(rf"\1{line}\n" for line in _START_TESSERA.splitlines())
    replacements = (
        (r'^( +"password": ).*,$', r'\1"",', "the database's password"),
        (r"jdbc:mysql://\{\{[^}]*\}\}", "jdbc:mysql://127.0.0.1", "the database's address"),
        (r"^  - name: mysql-db\n    protocol: .*\n(?:    .*\n)+", "", "the database's port"),
        (
            r"^( +)- name: mysql-db\n(?= +image:)",
            r'\g<0>\1  args: ["--bind-address=127.0.0.1", "--loose-mysqlx=0"]\n',
            "the database's container",
        ),
        (
            rf"^( +)(?:exec )?/tessera/bin/tessera .*{re.escape('jdbc.password=$PASSWORD')};\n",
            start,
            "Tessera's start command",
        ),
    )
    for pattern, new, what in replacements:
        tree = replace_in_templates(tree, pattern, new, what=what)
    return tree
