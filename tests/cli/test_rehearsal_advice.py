"""The simulated clusters of a rehearsal end with it, so none of its advice may need them."""

from __future__ import annotations

import pytest

from bevel_tui.records.commands import DEPLOY, STATUS, kubectl, next_command, repair_command
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.invocation import Invocation, set_invocation
from bevel_tui.records.remedy import Remedy, advise

REAL = Invocation("deploy", preset="net.yaml")
REHEARSAL = REAL._replace(options=(("--sandbox", ""),))
LOGS = kubectl("org", "logs job/a")


@pytest.mark.parametrize(
    ("remedy", "text"),
    [
        (advise("? Not tested by this run. To test them: ", STATUS), "? Not tested by this run."),
        (advise("Run ", STATUS, ". Then set `size` to 1.5Gi."), "Then set `size` to 1.5Gi."),
        (Remedy("Set the tag. See `bevel-tui diagnose`. Deploy again."), "Set the tag. Deploy again."),
        (advise("Fix the error. For details, run: ", LOGS), "Fix the error."),
        (Remedy("Raise the limit.", LOGS), "Raise the limit."),
        (advise("Repair it: ", repair_command("net")), ""),
        (advise("Compare: ", next_command("plan --diff")), ""),
        (advise("Fix it. Then run: ", DEPLOY), "Fix it. Then run: bevel-tui deploy net.yaml --sandbox"),
    ],
)
def test_commands_that_need_the_clusters_are_left_out(remedy, text):
    assert remedy.complete(REHEARSAL).render() == (text, None)
    assert remedy.complete(REAL).render() != (text, None)


def test_an_interrupted_rehearsal_starts_again():
    set_invocation(REHEARSAL)
    try:
        remedy = BevelError(Code.INTERRUPTED, "The command was interrupted.").remedy
    finally:
        set_invocation(Invocation())
    assert remedy == "To start again, run: bevel-tui deploy net.yaml --sandbox"
