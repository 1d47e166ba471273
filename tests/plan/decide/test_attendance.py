"""Each organization has one standing in a run, and the rules have no other source for it."""

import re
from pathlib import Path

import bevel_tui.plan
from bevel_tui.network.ownership import seen_by
from bevel_tui.plan.decide.attendance import find_attendance
from bevel_tui.plan.decide.command import Command
from bevel_tui.records.errors import BevelError, Code
from tests.laws.sample_networks import make_network

FAILURE = BevelError(Code.CLUSTER_UNREACHABLE, "It does not respond.")


def name_standings(attendance):
    return {name: standing.name for name, standing in attendance.standings.items()}


def test_the_standing_tells_why_an_organization_is_absent():
    away = {"west": FAILURE, "south": FAILURE}
    command = Command("deploy", left_alone=("alpha", "beta"), away=away, silent=frozenset({"south"}))
    attendance = find_attendance(make_network("besu"), None, command)
    assert name_standings(attendance) == {"alpha": "LEFT_OUT", "beta": "UNREACHABLE", "gamma": "SILENT"}
    assert attendance.away_names == ("beta", "gamma")
    assert attendance.skipped_clusters == {"east", "west", "south"}


def test_a_dropped_organization_leaves_unless_its_cluster_is_lost():
    command = Command("deploy", forgotten=("south",))
    attendance = find_attendance(make_network("besu", members=("alpha",)), make_network("besu"), command)
    assert name_standings(attendance) == {"alpha": "PRESENT", "beta": "LEAVING", "gamma": "LOST"}


def test_another_operator_is_never_absent():
    network = seen_by(make_network("besu"), ["alpha"])
    attendance = find_attendance(network, network, Command("deploy", away={"west": FAILURE}))
    assert name_standings(attendance) == {"alpha": "PRESENT", "beta": "FOREIGN", "gamma": "FOREIGN"}
    assert not attendance.absent_names and not attendance.skipped_clusters


def test_no_rule_reads_the_flags_behind_the_standings():
    files = Path(bevel_tui.plan.__file__).parent.rglob("*.py")
    flag = re.compile(r"command\.(left_alone|away|silent|forgotten)\b")
    assert [file.name for file in files if flag.search(file.read_text(encoding="utf-8"))] == ["attendance.py"]
