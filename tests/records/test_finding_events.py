"""A journal keeps what a view needs to show a finding as the live run did."""

from __future__ import annotations

import json
from dataclasses import replace

import pytest
from pydantic import ValidationError

from bevel_tui.records.events import EVENTS, FindingRaised
from bevel_tui.records.findings import Facts, Finding
from bevel_tui.views.findings.problems import from_finding

FINDING = Finding(code="POD-INIT", cluster="east", kind="Pod", name="a", cause="It exited: boom", remedy="Fix it.")
SHORT = Facts(problem="It exited.", details=("Twice.",), change="Its image was changed.", quotation="boom")


@pytest.mark.parametrize(("symptom", "cause"), [("", "It exited."), ("The node is down.", "The node is down.")])
def test_a_replayed_finding_has_its_short_form(symptom, cause):
    event = FindingRaised(finding=FINDING.with_facts(replace(SHORT, symptom=symptom)))
    replayed = EVENTS.validate_json(event.model_dump_json())
    problem = from_finding(replayed.finding)
    assert (problem.cause, problem.details, problem.change) == (cause, ("Twice.",), "Its image was changed.")
    assert (replayed, problem) == (event, from_finding(event.finding))
    assert event.finding.facts.quotation == "boom"


def test_an_event_of_an_earlier_release_has_the_whole_cause():
    line = json.dumps({"type": "finding-raised", "finding": FINDING.model_dump(mode="json")})
    assert from_finding(EVENTS.validate_json(line).finding).cause == "It exited: boom"


def test_an_event_without_a_valid_finding_is_invalid():
    with pytest.raises(ValidationError):
        EVENTS.validate_json('{"type": "finding-raised", "finding": {}}')
