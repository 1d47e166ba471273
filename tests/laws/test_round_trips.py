"""Events, check results, problems and reports are equal after they have been stored and read again.

The examples are derived from the types' annotations, so a new field is covered without changing this file.
"""

from __future__ import annotations

import dataclasses
import json
from functools import cache
from types import NoneType, UnionType
from typing import Literal, Union, get_args, get_origin, get_type_hints

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from pydantic import BaseModel

from bevel_tui.operations.deploy.run.event_log import Emitter
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.events import EVENT_VERSION, EVENTS, AnyEvent, CheckDone, FindingRaised, RunFinished, RunStarted
from bevel_tui.records.findings import Finding
from bevel_tui.records.node_traits import NodeDifference
from bevel_tui.records.problem import Problem
from bevel_tui.records.trace import Hop, HopAttempt, PathTrace
from bevel_tui.views.report import facts, saved_runs
from bevel_tui.views.report.stored_problems import dump_problem, load_problem
from bevel_tui.views.state import RunView
from tests.sampling import count_examples

EVENT_TYPES = get_args(get_args(AnyEvent)[0])
SCALARS = {
    str: st.text('ab 1:/"\\<|\n\r\x1b\x85\u2028é漢😀', max_size=6),
    int: st.integers(0, 65535),
    float: st.floats(0, 2e9),
    bool: st.booleans(),
    NoneType: st.none(),
}


@cache
def generate(annotation):
    """Return a strategy for a type. Unlike `st.from_type`, it also fills the fields that have defaults."""
    origin = get_origin(annotation)
    arguments = get_args(annotation)
    if annotation in SCALARS:
        return SCALARS[annotation]
    if origin is Literal:
        return st.sampled_from(arguments)
    if origin in (Union, UnionType):
        return st.one_of(*map(generate, arguments))
    if origin is tuple and arguments[-1] is ...:
        return st.lists(generate(arguments[0]), max_size=2).map(tuple)
    if origin is tuple:
        return st.tuples(*map(generate, arguments))
    if origin is dict:
        return st.dictionaries(*map(generate, arguments), max_size=2)
    hints = get_type_hints(annotation, localns={"PathTrace": PathTrace, "NodeDifference": NodeDifference})
    is_model = issubclass(annotation, BaseModel)
    names = annotation.model_fields if is_model else [field.name for field in dataclasses.fields(annotation)]
    fields = {name: generate(hints[name]) for name in names}
    if annotation is RunStarted:
        fields["version"] = st.integers(1, EVENT_VERSION)  # a journal of a newer format is refused
    return st.builds(annotation, **fields)


@pytest.fixture(scope="module")
def journal(tmp_path_factory):
    return tmp_path_factory.mktemp("run") / "events.jsonl"


def store_and_read(events, journal):
    journal.write_text("".join(f"{event.model_dump_json()}\n" for event in events), encoding="utf-8")
    return list(saved_runs.events(journal))


@pytest.mark.parametrize("event_type", EVENT_TYPES)
@settings(max_examples=count_examples(6, 12))
@given(data=st.data())
def test_event_is_equal_after_the_journal(event_type, journal, data):
    event = data.draw(generate(event_type))
    assert store_and_read([event], journal) == [event]


@settings(max_examples=40)
@given(generate(CheckResult))
def test_check_result_is_equal_after_json(result):
    assert CheckResult.model_validate(json.loads(json.dumps(result.model_dump(mode="json")))) == result


@settings(max_examples=40)
@given(generate(Problem))
def test_problem_is_equal_after_json(problem):
    assert load_problem(json.loads(json.dumps(dump_problem(problem)))) == problem


@settings(max_examples=30)
@given(result=generate(CheckResult), finding=generate(Finding))
def test_report_is_equal_after_json_and_after_the_journal(journal, result, finding):
    events = [
        RunStarted(network="trade", plan="p1", platform="besu", clusters=(result.cluster,)),
        CheckDone(step="check", result=result.model_copy(update={"status": "failed"})),
        FindingRaised(finding=finding),
        RunFinished(outcome="unreachable", exit_code=5, duration=1),
    ]
    report = facts.of(RunView.of(events))
    stored = json.loads(saved_runs.render(report, "json"))
    assert stored == report == facts.of(RunView.of(store_and_read(events, journal)))
    for form in saved_runs.NAMES:
        assert saved_runs.render(stored, form) == saved_runs.render(report, form)


def test_trace_stays_valid_if_a_secret_equals_one_of_its_fixed_words():
    hop = Hop("gateway", "edge", "failed", (HopAttempt("forward", "edge:443", "refused"),))
    trace = PathTrace("peer.example.test", "east", "refused", (hop,), stops_at="gateway")
    result = CheckResult(
        id="a", category="gateway", cluster="east", target="a", status="failed", summary="", trace=trace
    )
    emit = Emitter("r1", journal=False)
    emit.hide(["gateway", "forward"])
    emit(CheckDone(step="check", result=result))
    assert EVENTS.validate_json(emit.queue.get_nowait().model_dump_json()).result == result
