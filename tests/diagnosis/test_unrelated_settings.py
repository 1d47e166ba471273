"""A user's revocation is routine, so it is not blamed for a later fault that it cannot cause.

In both snapshots, carrier revoked a user within the last hour, and then another operator's part stopped.
"""

from dataclasses import replace

from bevel_tui.diagnosis.diagnose import diagnose
from tests.diagnosis.stored_snapshots import read


def test_a_revocation_does_not_explain_a_channel_without_a_leader():
    diagnosis = diagnose(read("fabric-their-orderers-stopped"))
    assert "LEDGER-CHANGED" not in {finding.code for finding in diagnosis.findings}


def test_a_revocation_does_not_explain_a_gateway_at_which_every_request_times_out():
    snapshot = read("fabric-their-gateway-stopped")
    timeout = "no response within 5 s"
    answers = (replace(one, detail=timeout) if one.partner == "maker" else one for one in snapshot.answers)
    roots = diagnose(replace(snapshot, answers=tuple(answers))).roots
    assert [(root.code, root.cluster) for root in roots] == [("NET-PARTITION", "east")]
