"""A changed Network in, what would be added, changed, removed or refused out: a pair of plans per file in growth/.

A file names a preset, its `defaults` (2024 if omitted), what had been changed before (`history`, each applied in turn) and the `change`; paths are
dotted, a list element is its index, ``+`` appends, a value of null takes away. Nothing here meets a cluster.
"""

from __future__ import annotations

import copy
import functools
import re
from pathlib import Path
from typing import Any

import pytest
import yaml

from bevel_tui.network.changes.change_rules import list_effects
from bevel_tui.network.changes.history import RecordedState, of_data, to_data
from bevel_tui.network.load import parse
from bevel_tui.network.model import Network
from bevel_tui.operations.deploy.plan_diff import value_differences
from bevel_tui.plan.build import build
from bevel_tui.plan.decide.obsolete_releases import PREFIX, find_removal_steps
from bevel_tui.records.steps import ReleaseStep
from tests.laws.cluster_model import plan_network
from tests.sampling import sample_every, sample_presets

HERE = Path(__file__).parent / "growth"
#: which element of a list it is; the cases name the list
_NAMED = re.compile(r"\[[^\d\]][^\]]*\]$")
PRESETS = Path(__file__).parents[2] / "presets"


def changed(document: dict[str, Any], edits: dict[str, Any]) -> dict[str, Any]:
    result = copy.deepcopy(document)
    for path, value in edits.items():
        *parents, last = path.split(".")
        node: Any = result
        for part in parents:
            node = node[int(part)] if isinstance(node, list) else node.setdefault(part, {})
        if isinstance(node, list):
            if last == "+":
                node.append(value)
            elif value is None:
                del node[int(last)]
            else:
                node[int(last)] = value
        elif value is None:
            del node[last]
        else:
            node[last] = value
    return result


parse_once = functools.cache(parse)


def read_yaml(path: Path) -> Any:
    return yaml.load(path.read_text(), yaml.CSafeLoader)


def network(document: dict[str, Any]) -> Network:
    return parse_once(yaml.dump(document, Dumper=yaml.CSafeDumper))


def found(case: dict[str, Any]) -> dict[str, Any]:
    document = read_yaml(PRESETS / f"{case['preset']}.yaml")
    for channel in document["platform"].get("channels", ()):
        channel.pop("batch", None)  # cases replace whole channels
    return {**document, "defaults": case.get("defaults", 2024)}


def outcome(case: dict[str, Any]) -> dict[str, Any]:
    """What a change means, as the files have it."""
    document = found(case)
    recorded_state = RecordedState.of(network(document))
    for edits in case.get("history", ()):
        document = changed(document, edits)
        recorded_state = recorded_state.after(network(document))
    recorded_state = of_data(to_data(recorded_state), recorded_state.applied)  # as a cluster keeps it
    old = plan_network(recorded_state.applied, recorded_state.after(recorded_state.applied))
    wanted = network(changed(document, case["change"]))
    refused = [one for one in list_effects(recorded_state, wanted) if one.is_guarded]
    afresh: set[str] | None = {one.name for one in refused if one.kind == "move"}
    new = plan_network(wanted, recorded_state.after(wanted))
    gone = find_removal_steps(
        old.steps, new.steps, afresh=None if any(one.kind == "found" for one in refused) else afresh
    )
    before = {step.id: step for step in old.steps if isinstance(step, ReleaseStep)}
    after = {step.id: step for step in new.steps if isinstance(step, ReleaseStep)}
    names = [step.id.removeprefix(PREFIX) for step in gone.steps if isinstance(step, ReleaseStep)]
    return {
        "add": sorted(after.keys() - before.keys()),
        "change": {
            name: sorted({_NAMED.sub("", d.path) for d in value_differences(before[name].values, after[name].values)})
            for name in sorted(before.keys() & after.keys())
            if not after[name].once and list(value_differences(before[name].values, after[name].values))
        },
        "remove": names,
        "refuse": {one.path or one.name: one.name for one in refused},
    }


@pytest.mark.parametrize("path", sorted(HERE.glob("*.yaml")), ids=lambda path: path.stem)
def test_a_change_means(path: Path) -> None:
    case = read_yaml(path)
    expected = {"add": [], "change": {}, "remove": [], "refuse": {}, **case["expect"]}
    expected["add"] = sorted(expected["add"])
    expected["change"] = {name: sorted(paths) for name, paths in expected["change"].items()}
    assert outcome(case) == expected


def test_there_are_cases() -> None:
    assert len(list(HERE.glob("*.yaml"))) >= 15


@pytest.mark.parametrize("preset", sample_presets(sorted(p.stem for p in PRESETS.glob("*.yaml"))))
def test_founding_network_has_the_plan_of_a_new_one(preset: str) -> None:
    wanted = network(read_yaml(PRESETS / f"{preset}.yaml"))
    recorded_state = RecordedState.of(wanted)
    stored = of_data(to_data(recorded_state), wanted)
    assert stored == recorded_state
    new_id = build(wanted).id
    assert build(wanted, stored).id == new_id
    # only the run that creates a Besu genesis gathers the validators of the other organizations for it
    assert (build(wanted, recorded_state).id != new_id) == (preset in ("besu-consortium", "besu-three-clusters"))
    assert list_effects(recorded_state, wanted) == ()


@pytest.mark.parametrize("path", sample_every(4, sorted(HERE.glob("*.yaml"))), ids=lambda path: path.stem)
def test_changed_network_can_be_deployed_again_after_destroy(path: Path) -> None:
    case = read_yaml(path)
    document = found(case)
    recorded_state = RecordedState.of(network(document))
    for edits in (*case.get("history", ()), *([] if case["expect"].get("refuse") else [case["change"]])):
        document = changed(document, edits)
        recorded_state = recorded_state.after(network(document))
    without_inventory = of_data(to_data(recorded_state))
    assert list_effects(without_inventory, recorded_state.applied) == ()
    plans = [
        build(recorded_state.applied, known.after(recorded_state.applied)).id
        for known in (recorded_state, without_inventory)
    ]
    assert plans[0] == plans[1]
