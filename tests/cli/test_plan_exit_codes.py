"""The exit codes of `plan --diff` for a network that needs a restore."""

from __future__ import annotations

import pytest

from bevel_tui.cli.common.effects_prompt import decide_plan_exit_code
from bevel_tui.operations.deploy.plan_diff import Change, Preview
from bevel_tui.records.errors import BevelError, Code

LOST = Change(
    "west/carrier-bes",
    "refuse",
    "carrier: its keys are missing",
    "refuse",
    remedy="Restore the backup.",
    is_presumed=True,
)
TAKEN = Change("east/alpha-bes", "refuse", "it has keys of another network", "refuse", remedy="Choose other names.")
ERROR = BevelError(Code.DESTRUCTIVE, "The keys of carrier are missing.", remedy="Restore the backup.")


def test_plain_diff_only_warns_about_a_presumed_loss(capsys):
    assert decide_plan_exit_code(Preview(changes=(LOST,), error=ERROR), exit_code=False) == 0
    assert "Fix      Restore the backup." in capsys.readouterr().err


def test_a_presumed_loss_does_not_hide_a_refused_change():
    refusal = BevelError(Code.DESTRUCTIVE, "store would be removed.")
    with pytest.raises(BevelError):
        decide_plan_exit_code(Preview(changes=(LOST,), refusal=refusal, error=ERROR), exit_code=False)


@pytest.mark.parametrize(("changes", "exit_code"), [((LOST,), True), ((LOST, TAKEN), False)])
def test_exit_code_option_and_certain_losses_make_it_an_error(changes, exit_code):
    with pytest.raises(BevelError) as refusal:
        decide_plan_exit_code(Preview(changes=changes, error=ERROR), exit_code=exit_code)
    assert refusal.value is ERROR
