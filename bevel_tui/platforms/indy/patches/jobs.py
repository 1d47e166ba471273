"""Patches of the charts for Indy's keys, genesis and identities, so that their Jobs can run again."""

from __future__ import annotations

from bevel_tui.platforms import indy
from bevel_tui.platforms.common.patches.replacements import indent_lines
from bevel_tui.platforms.indy.expected_objects import GENESIS_ONCE, KEYS_OF_ONE_RUN, REGISTERED_ONCE
from bevel_tui.records.chart_files import Tree, replace_in_templates
from bevel_tui.records.patches import define_patch
from bevel_tui.records.text.shell import read_script

#: Bash functions for the keys Job. `$1` is an identity, `$2` the JSON of its keys, `$namespace` the Job's namespace.
_KEY_FUNCTIONS = "namespace={{ .Release.Namespace }}\n" + read_script(indy.__file__, "key_functions.sh")
#: The script of the registration Job. CALL stands for `indy-ledger.sh` in the Job's image, which leaves a wallet, a pool
#: and `txn_result.txt`.
_REGISTRATION = read_script(indy.__file__, "register_once.sh")


@define_patch(KEYS_OF_ONE_RUN, "indy-key-mgmt")
def keys_of_one_run(tree: Tree) -> Tree:
    """Let an interrupted keys Job continue with the keys of its first run.

    Each run creates new keys, but writes only the missing Secrets. After an interruption, an identity had Secrets
    from two runs and could never sign. [indy-key-mgmt/templates/job.yaml]
    """
    tree = replace_in_templates(
        tree,
        r'^( +)(echo "Generating the secrets for each identity")$',
        rf"{indent_lines(_KEY_FUNCTIONS)}\n\1\2",
        what="the line before the first identity",
    )
    return replace_in_templates(
        tree,
        r'^( +)writeAllSecret ("\{\{ [.\w]+ \}\}") "\$json" "(\w+)"$',
        "\n".join(
            (
                r'\1json=$(keysToWrite \2 "$json") && [ -n "$json" ] || exit 1',
                r'\1writeAllSecret \2 "$json" "\3"',
                r'\1checkWritten \2 "$json"',
            )
        ),
        what="identities whose keys are written",
        times=3,
    )


@define_patch(GENESIS_ONCE, "indy-genesis")
def genesis_once(tree: Tree) -> Tree:
    """Let the genesis Job succeed if the same genesis exists already.

    The Job creates dtg and ptg without a check, so it always fails after an earlier run or an interruption. The
    genesis depends only on keys and addresses, so a repetition gives the same one. The Job still refuses a different
    genesis. [indy-genesis/templates/genesis-job.yaml]
    """
    return replace_in_templates(
        tree,
        r"^( +)(kubectl create configmap (--namespace \{\{ \.Release\.Namespace \}\} (?:dtg|ptg)) "
        r'--from-literal=(\w+)=("\$\(echo -e \$\w+\)"))$',
        r"""\1[ "$(kubectl get configmap \3 -o jsonpath='{.data.\4}' 2>/dev/null)" = \5 ] || \2""",
        what="commands that create a genesis",
        times=2,
    )


@define_patch(REGISTERED_ONCE, "indy-register-identity")
def registered_once(tree: Tree) -> Tree:
    """Let a registration succeed if the ledger already has the identity with the same key and role.

    The ledger refuses a second registration of an identity, so a repeated Job always failed.
    [indy-register-identity/templates/job.yaml]
    """
    return replace_in_templates(
        tree,
        r"^( +)(\./home/indy-ledger\.sh .*);$",
        indent_lines(_REGISTRATION).replace("CALL", r"\2"),
        what="calls of indy-ledger.sh",
    )
