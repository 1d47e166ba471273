"""The longest names that a preset may have give objects that Helm and Kubernetes accept."""

from __future__ import annotations

import os
import re
from pathlib import Path

import pytest

from bevel_tui.interop.network_yaml.write import write_network_yaml
from bevel_tui.network.changes.history import RecordedState
from bevel_tui.network.rules import problems
from bevel_tui.plan.build import build
from bevel_tui.plan.chart_manifests import manifests
from bevel_tui.platforms.common.shared_names import shorten_name
from bevel_tui.records.steps import ReleaseStep
from tests.charts.long_names import CHANNELS, make_longest
from tests.charts.rendering import from_bevels_charts
from tests.platforms.networks import fabric
from tests.tools import binaries

LABEL = re.compile(r"([A-Za-z0-9]([-\w.]{0,61}[A-Za-z0-9])?)?")


def list_releases(version):
    grown = make_longest(version)
    plan = build(grown, RecordedState.of(make_longest(version, CHANNELS[:2])).after(grown))
    steps = [step for step in plan.steps if isinstance(step, ReleaseStep)]
    return [step for step in steps if not re.search(r"peer[1-9]\b", step.release)]


def list_refused_names(objects):
    labels = []
    for one in objects:
        template = one.get("spec", {}).get("template", {})
        for owner in (one, template):
            labels += (owner.get("metadata", {}).get("labels") or {}).values()
        labels += [volume["name"] for volume in template.get("spec", {}).get("volumes") or ()]
        if one["kind"] in ("Job", "Service"):
            labels.append(one["metadata"]["name"])
        if one["kind"] == "StatefulSet":
            labels.append(one["metadata"]["name"] + "-0123456789")
    return [label for label in labels if not LABEL.fullmatch(str(label))]


@pytest.mark.parametrize("version", ["2.2.2", "2.5.4"])
def test_longest_names_give_valid_and_distinct_objects(version):
    steps = list_releases(version)
    assert max(len(step.release) for step in steps) == 53
    assert [name for step in steps for name in list_refused_names(manifests(step))] == []
    jobs = [expected.ref for step in steps for expected in step.expects if expected.ref.kind == "Job"]
    assert len(set(jobs)) == len(jobs)


@pytest.mark.bevel_charts
@pytest.mark.parametrize("version", ["2.2.2", "2.5.4"])
def test_bevels_charts_render_the_longest_names(version, tmp_path):
    longest = {}
    for step in sorted(list_releases(version), key=lambda step: len(step.release) + len(step.namespace or "") / 100):
        if step.origin == "ledger":
            longest[step.chart] = step
    steps = list(longest.values())
    rendered = from_bevels_charts(binaries.helm(), Path(os.environ["BEVEL_CHARTS"]), steps, tmp_path)
    for step, objects in zip(steps, rendered, strict=True):
        assert list_refused_names(objects) == [], step.id
        jobs = {one["metadata"]["name"] for one in objects if one["kind"] == "Job"}
        assert jobs == {expected.ref.name for expected in step.expects if expected.ref.kind == "Job"}


def test_name_that_fits_stays():
    assert shorten_name("peer0-allchannel", 16) == "peer0-allchannel"
    assert shorten_name("peer0-allchannels", 16) == "peer0-all-1a67f1"


def test_network_yaml_keeps_long_names_and_warns():
    written = write_network_yaml(make_longest("2.5.4"))
    assert f"channel_name: {CHANNELS[0]}" in written.text
    warned = {problem.path for problem in written.lost if problem.code == "playbooks"}
    assert {("platform", "channels", 0, "name"), ("organizations", 1, "name")} <= warned


def test_rules_refuse_only_a_label_with_a_final_hyphen():
    def list_errors(channels):
        return [problem.path for problem in problems(make_longest("2.5.4", channels)) if problem.severity == "error"]

    assert list_errors(CHANNELS) == []
    assert list_errors(["a" * 30 + "--b"]) == [("platform", "channels", 0, "name")]


def test_channel_may_begin_with_the_name_of_a_later_one():
    founded, grown = (
        fabric(platform={"channels": [{"name": n} for n in names]}) for names in (["sea-air"], ["sea-air", "sea"])
    )
    steps = build(grown, RecordedState.of(founded).after(grown)).steps
    made = {s.release: [p.ref.name for p in s.produces] for s in steps if getattr(s, "chart", "") == "fabric-genesis"}
    assert made == {"genesis": ["sea-air-genesis"], "genesis-sea": ["sea-genesis"]}
