"""Patches for the charts that vote for a validator."""

from __future__ import annotations

from bevel_tui.charts.chart_files import (
    Tree,
    replace_in_templates,
)
from bevel_tui.charts.patches import define_patch
from bevel_tui.platforms.ethereum.patch_names import (
    VOTE_ADDRESS,
    VOTE_METHOD,
)


@define_patch(VOTE_METHOD, "besu-propose-validator")
def vote_method(tree: Tree) -> Tree:
    """Make the shell expand the name of the voting method.

    The chart has the variable in single quotes, so it calls a method literally named ``$CONSENSUS_METHOD``, and the Job
    succeeds whatever the response. [besu-propose-validator/templates/besu-propose-validator.yaml]
    """
    return replace_in_templates(
        tree,
        r'"method":"\$CONSENSUS_METHOD"',
        '"method":"\'"$CONSENSUS_METHOD"\'"',
        what="$CONSENSUS_METHOD within single quotes",
    )


@define_patch(VOTE_ADDRESS, "besu-propose-validator", "quorum-propose-validator")
def vote_address(tree: Tree) -> Tree:
    """Make sure that the address has exactly one ``0x`` prefix, which nodes require but the key generator omits."""
    return replace_in_templates(
        tree,
        r"""\["'"\$propose_val_addr"'",""",
        r"""["0x'"${propose_val_addr#0x}"'",""",
        what="$propose_val_addr in a request",
    )
