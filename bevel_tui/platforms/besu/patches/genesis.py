"""Patches for the besu-genesis chart. The key tool patch also applies to the hook in besu-node."""

from __future__ import annotations

from bevel_tui.charts.chart_files import (
    Tree,
    read_metadata,
    replace_in,
    replace_in_templates,
)
from bevel_tui.charts.patches import define_patch
from bevel_tui.platforms import besu
from bevel_tui.platforms.besu.containers import OWN_KEY_TOOL
from bevel_tui.platforms.besu.founding import ADDRESS_FOLDER, ADDRESS_VARIABLE
from bevel_tui.platforms.besu.genesis import ADDITIONS_VALUE, GENESIS_ADDITIONS
from bevel_tui.platforms.common.patches.replacements import with_script
from bevel_tui.platforms.ethereum.patch_names import ALL_VALIDATORS, KEYS_ONCE


@define_patch(GENESIS_ADDITIONS, "besu-genesis")
def merge_genesis_additions(tree: Tree) -> Tree:
    """Merge the Helm value `ADDITIONS_VALUE` into the genesis. [besu-genesis/templates/genesis-job-init.yaml]"""
    additions = f"{{{{ toJson .Values.{ADDITIONS_VALUE} | squote }}}}"
    return replace_in_templates(
        tree,
        r"^( +)cp /tmp/genesis\.json\.raw (\S+)$",
        rf"\1jq --argjson additions {additions} '. * $additions' /tmp/genesis.json.raw > \2 || exit 1",
        what="the command that writes the genesis",
    )


@define_patch(OWN_KEY_TOOL, "besu-genesis", "besu-node", after=(KEYS_ONCE,))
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
    return with_script(tree, besu.__file__, "create_keys.js")


@define_patch(ALL_VALIDATORS, "besu-genesis", after=(OWN_KEY_TOOL,))
def add_other_validators(tree: Tree) -> Tree:
    """Add the addresses in the chart's folder `ADDRESS_FOLDER` to the validators of the genesis.

    [besu-genesis/templates/genesis-job-init.yaml]
    """
    variables = (
        rf'\1{{{{- range $path, $content := .Files.Glob "{ADDRESS_FOLDER}/*" }}}}\n'
        rf'\1- name: {ADDRESS_VARIABLE}{{{{ base $path | replace "-" "_" }}}}\n'
        r"\1  value: {{ toString $content | quote }}\n\1{{- end }}\n\g<0>"
    )
    tree = replace_in(
        tree, "templates/genesis-job-init.yaml", r"^( +)- name: VAULT_ADDR$", variables, what="VAULT_ADDR"
    )
    others = (
        f'Object.entries(process.env).filter(([name]) => name.startsWith("{ADDRESS_VARIABLE}"))'
        '.map(([, address]) => Buffer.from(address, "hex"))'
    )
    own = "validators.map((validator) => validator.address)"
    script = tree["files/create_keys.js"].decode().replace(own, f"{own}.concat({others})")
    return {**tree, "files/create_keys.js": script.encode()}
