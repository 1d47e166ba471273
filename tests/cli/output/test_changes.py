"""What `plan --diff` prints."""

from bevel_tui.cli.output.changes import text
from bevel_tui.operations.deploy.plan_diff import Change, Preview


def test_changes_end_with_their_number_by_kind():
    repair = Change("east/org/node", "repair", "StatefulSet node is scaled to 0")
    install = Change("west/org/node", "install", "it is not installed", group="add")
    assert text("net", Preview(changes=(repair,))).splitlines()[-1] == "Plan: 1 to change."
    assert text("net", Preview(changes=(repair, install))).splitlines()[-1] == "Plan: 1 to add, 1 to change."
