"""Patches that make the Jobs in Indy's key, genesis and identity charts safe to rerun."""

from __future__ import annotations

from bevel_tui.charts.chart_files import Tree, replace_in_templates
from bevel_tui.charts.patches import define_patch
from bevel_tui.platforms import indy
from bevel_tui.platforms.common.patches.replacements import indent_lines
from bevel_tui.platforms.indy.expected_objects import GENESIS_ONCE, REGISTERED_ONCE, RESUMABLE_KEYS
from bevel_tui.text.shell import read_script

#: Bash functions for the keys Job. `$1` is an identity, `$2` the JSON of its keys, `$namespace` the Job's namespace.
_KEY_FUNCTIONS = "namespace={{ .Release.Namespace }}\n" + read_script(indy.__file__, "key_functions.sh")
#: The script of the registration Job. CALL is a placeholder for `indy-ledger.sh` in the Job's image, which leaves
#: behind a wallet, a pool and `txn_result.txt`.
_REGISTRATION = read_script(indy.__file__, "register_once.sh")


@define_patch(RESUMABLE_KEYS, "indy-key-mgmt")
def keys_of_one_run(tree: Tree) -> Tree:
    """Make an interrupted key Job resume with the keys from its first run.

    The upstream Job generates new keys on every run but only writes the missing Secrets. After an interruption, an
    identity would have Secrets from two different runs and could never sign. [indy-key-mgmt/templates/job.yaml]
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
    """Make the genesis Job succeed if an identical genesis already exists.

    The upstream Job creates the dtg and ptg ConfigMaps unconditionally, so it always fails after an earlier or
    interrupted run. The genesis only depends on keys and addresses, so a rerun produces the same one. The Job still
    fails if the existing genesis is different. [indy-genesis/templates/genesis-job.yaml]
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
    """Make a registration succeed if the ledger already has the identity with the same key and role.

    The ledger rejects a second registration of the same identity, so the upstream Job always fails when it is rerun.
    [indy-register-identity/templates/job.yaml]
    """
    return replace_in_templates(
        tree,
        r"^( +)(\./home/indy-ledger\.sh .*);$",
        indent_lines(_REGISTRATION).replace("CALL", r"\2"),
        what="calls to indy-ledger.sh",
    )
