"""Evidence decides between remedies and groups failures, whatever the order of the clues or their wording."""

from __future__ import annotations

from dataclasses import replace
from functools import reduce
from itertools import permutations
from typing import get_args

from bevel_tui.diagnosis.catalogue import BY_CODE, CodeRole
from bevel_tui.diagnosis.causes.traced_causes import has_same_stop
from bevel_tui.diagnosis.finding import ClusterItem
from bevel_tui.diagnosis.finish import finish_finding
from bevel_tui.records.findings import Clue, FindingDraft
from bevel_tui.records.remedy import Basis, Remedy
from bevel_tui.records.trace import PathFacts, PathTrace

CRASH = ClusterItem("east", "Pod", "org", "a").report("POD-CRASH", "It exits", "Read its log.")


def test_the_strongest_clue_wins_in_any_order():
    for clues in permutations(Clue(remedy=basis.name, basis=basis) for basis in Basis):
        assert finish_finding(reduce(FindingDraft.add, clues, CRASH)).remedy == "TRACE"


def test_a_secret_in_a_clue_is_masked_everywhere():
    line = "cannot reach https://admin:tr0ub4dor@ca.test"
    finding = finish_finding(CRASH.add(Clue(line, line, quotation=line, evidence=(line,))))
    assert "ca.test" in finding.cause
    assert "tr0ub4dor" not in repr((finding, finding.facts, finding.advice))


def test_traces_are_grouped_by_the_failing_part():
    def fail_at(service, remedy):
        trace = PathTrace("a.test", "east", "closed", (), PathFacts(service=service), stops_at="service", cause="x")
        return replace(CRASH, trace=trace, remedies=(Remedy(remedy),))

    assert has_same_stop(fail_at("org/a", "Fix it."), fail_at("org/a", "Repair it."))
    assert not has_same_stop(fail_at("org/a", "Fix it."), fail_at("org/b", "Fix it."))


def test_each_role_is_declared_and_has_a_code():
    assert {role for entry in BY_CODE.values() for role in entry.roles} == set(get_args(CodeRole))
