"""Three laws for a change of each field, as pure functions over the table in `cases`.

1. It takes effect, or it is refused. A change that would need another genesis has not taken effect.
2. If it has failed, the former preset is accepted and gives the former network.
3. The records that `destroy` keeps and that `restore` brings back give the same verdict.
"""

from __future__ import annotations

import functools
import json

import pytest

from bevel_tui.network.changes.change_rules import list_effects
from bevel_tui.network.changes.history import RecordedState, of_data, to_data
from bevel_tui.network.load import parse_stored
from bevel_tui.network.model import Network
from bevel_tui.network.save import dump_record
from bevel_tui.plan.build import list_founder_ids
from bevel_tui.plan.chart_manifests import manifests
from bevel_tui.plan.decide.gate.destructive_changes import is_harmless
from bevel_tui.plan.decide.obsolete_releases import find_removal_steps
from bevel_tui.plan.unapplied_changes import UNAPPLIED, list_unapplied_changes
from bevel_tui.platforms.common.permanent_facts import Installed
from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.records.errors import BevelError
from bevel_tui.records.steps import ReleaseStep
from bevel_tui.records.value_paths import omit_paths
from tests.laws.cases import (
    ADOPTED,
    BASES,
    CASES,
    OTHER_CASES,
    REFUSED,
    REFUSED_BY_CLUSTER,
    RUN_ONLY,
    SURROUNDINGS,
    Announced,
    TakesEffect,
)
from tests.laws.cluster_model import plan_network
from tests.laws.fields import list_fields, name_fields
from tests.marks import repeated
from tests.network import documents
from tests.network.documents import build_network, with_values

WORKLOADS = ("StatefulSet", "Deployment", "DaemonSet")
PASSED_ON = ("pods.", "placement.", "clusters.", "monitoring.", "registry.")


def complete(recorded_state, steps):
    """The past after a run in which every step has succeeded."""
    releases = {step.id: Installed("done", step.values) for step in steps if isinstance(step, ReleaseStep)}
    return recorded_state.settle(releases, "complete")


@functools.cache
def found_network(text):
    """The past and the steps of a network that runs."""
    recorded_state = RecordedState.of(Network.model_validate_json(text))
    steps = plan_network(recorded_state.applied, recorded_state).steps
    return complete(recorded_state.as_begun(None), steps), steps


def list_all_effects(recorded_state, wanted):
    effects = list_effects(recorded_state, wanted)
    return (*effects, *list_unapplied_changes(recorded_state, wanted, effects, plan_network))


def evaluate(recorded_state, former_steps, wanted, effects):
    """The reasons for a refusal without consent, and the steps of the plan."""
    if any(effect.is_guarded for effect in effects):
        return [str(effect) for effect in effects if effect.is_guarded], ()
    try:
        steps = plan_network(wanted, recorded_state.after(wanted)).steps
    except BevelError as error:
        return list(error.details), ()
    removed = find_removal_steps(former_steps, steps, afresh=set()).steps
    return [str(each) for each in effects if each.is_guarded] + [
        step.id for step in removed if not is_harmless(step)
    ], steps


def through_records(recorded_state):
    return of_data(to_data(recorded_state), parse_stored(dump_record(recorded_state.applied), source="the inventory"))


def describe_releases(steps):
    """What decides whether Helm runs. A release of a genesis is never upgraded."""
    releases = (step for step in steps if isinstance(step, ReleaseStep))
    return {
        step.id: None if step.once else (step.chart, omit_paths(step.values, list_run_variables(step)), step.patches)
        for step in releases
    }


def list_run_variables(step):
    return [path for path in step.incidental_values if path.startswith("lifecycle.")]


def describe_genesis(network, steps):
    """The values of the founder's genesis release, apart from those that only say how its Job runs."""
    if network.platform.type == "fabric":  # channel updates amend its genesis
        return []
    ids = list_founder_ids(network, "genesis")
    of_job = ("global", "image", "node", "bevel-vault-mgmt")
    return [{key: part for key, part in step.values.items() if key not in of_job} for step in steps if step.id in ids]


def is_seen(seen, steps, kept=()):
    """Whether the objects of a plan contain the text. The releases in `kept` are not applied again."""
    for step in steps:
        if not isinstance(step, ReleaseStep):
            texts = [repr(step)] if seen.kind == "Step" else []
        elif step.id in kept:
            texts = []
        elif seen.kind == "Release":
            texts = [json.dumps(step.values, default=str)]
        else:
            kinds = WORKLOADS if seen.kind == "Pod" else (seen.kind,)
            texts = [json.dumps(each, default=str) for each in manifests(step) if each["kind"] in kinds]
        if any(seen.text in text for text in texts):
            return True
    return False


def list_faults(case, base):
    before, after = case.make_documents(base)
    recorded_state, former_steps = found_network(json.dumps(before))
    former, wanted = build_network(before), build_network(after)
    effects = list_all_effects(recorded_state, wanted)
    refusals, steps = evaluate(recorded_state, former_steps, wanted, effects)

    if bool(refusals) != (case.fate == REFUSED) and case.fate != REFUSED_BY_CLUSTER:
        yield f"law 1: {refusals or 'accepted'}"
    elif case.fate == RUN_ONLY and describe_releases(steps) != describe_releases(former_steps):
        yield "law 1: it changes releases"
    elif isinstance(case.fate, Announced) and case.fate.code not in {effect.code for effect in effects}:
        yield "law 1: it is not announced"
    elif isinstance(case.fate, TakesEffect):
        kept = {step.id for step in former_steps if isinstance(step, ReleaseStep) and step.once}
        shown = (is_seen(case.fate, former_steps, kept), is_seen(case.fate, steps, kept))
        if shown != (case.fate.is_gone, not case.fate.is_gone):
            yield f"law 1: seen before and after: {shown}"

    if not refusals and describe_genesis(former, steps) != describe_genesis(former, former_steps):
        yield "law 1: it is accepted, but the genesis keeps the former value"

    if list_all_effects(restore_records(json.dumps(before)), wanted) != effects:
        yield "law 3: the stored records give another verdict"
    if refusals:
        return

    # the run has stored its wish, and has then failed before its first step
    installed = {step.id: Installed("done", step.values) for step in former_steps if isinstance(step, ReleaseStep)}
    releases = {step.id: installed.get(step.id, Installed("absent")) for step in steps if isinstance(step, ReleaseStep)}
    failed = through_records(recorded_state.after(wanted).as_begun(recorded_state)).settle(releases)
    refusals, reverted_steps = evaluate(failed, former_steps, former, list_all_effects(failed, former))
    if refusals:
        yield f"law 2: {refusals}"
    elif not case.is_one_way:
        reverted, first = describe_releases(reverted_steps), describe_releases(former_steps)
        if others := [name for name in {*reverted, *first} if reverted.get(name, ()) != first.get(name, ())]:
            yield f"law 2: the former preset changes {sorted(others)}"

    changed = complete(recorded_state.after(wanted).as_begun(recorded_state), steps)
    if list_effects(through_records(changed), former) != list_effects(changed, former):
        yield "law 3: the stored records give another verdict on the way back"


@functools.cache
def restore_records(text):
    return through_records(found_network(text)[0])


def is_tried_on_besu(ledger, case):
    """Whether Besu has a case for the same field, which code that all ledgers share passes on to the objects."""
    if ledger != "fabric" or case.fate in (REFUSED, REFUSED_BY_CLUSTER) or "volume" in case.path:
        return False
    path = case.path.replace("roles.peer", "roles.validator")
    return path.startswith(PASSED_ON) and any(other.path == path for other in CASES["besu"])


@pytest.mark.parametrize(
    ("ledger", "case"),
    [
        (repeated if is_tried_on_besu(ledger, case) else pytest.param)(ledger, case, id=f"{ledger}-{case.path}")
        for ledger, cases in (CASES | OTHER_CASES).items()
        for case in cases
    ],
)
def test_a_change_obeys_the_three_laws(ledger, case):
    assert not (faults := list(list_faults(case, (documents.BASES | BASES)[ledger]))), faults


@pytest.mark.parametrize("ledger", CASES)
def test_every_field_has_a_case(ledger):
    own = PLATFORMS[ledger]
    others = {model.__name__ for record in PLATFORMS.values() for model in (record.settings, record.roles)}
    others -= {own.settings.__name__, own.roles.__name__}
    needed = {
        field.name
        for field in list_fields(others.__contains__)
        if not field.name.endswith("[]") and not field.name.startswith("SecretRef.")
    }
    covered = {name for case in (*SURROUNDINGS, *CASES[ledger]) for name in name_fields(case.path, ledger)}
    assert needed - covered == {"Network.apiVersion", "Network.kind"}  # they have one value


@pytest.mark.parametrize("ledger", sorted(PLATFORMS.keys() - CASES.keys()))
def test_every_field_of_the_other_ledgers_has_a_case(ledger):
    own = PLATFORMS[ledger]
    needed = {f"platform.{name}" for name in own.settings.model_fields if name != "type"}
    needed |= {f"{own.roles_field}.{name}" for name in own.roles.model_fields}
    assert needed <= {".".join(case.path.split(".")[-2:]) for case in OTHER_CASES[ledger]}


def list_unapplied(recorded_state, document):
    return [(effect.kind, effect.name) for effect in list_unapplied_changes(recorded_state, build_network(document))]


def test_a_value_that_was_never_applied_locks_nobody_out():
    base = BASES["fabric"]
    renamed = with_values(base, ("organizations.1.subject", "O=Other,L=Paris,C=FR"))
    recorded_state, _ = found_network(json.dumps(base))
    assert list_unapplied(recorded_state, renamed) == [("risk", "organizations.carrier.subject")]
    recorded_state = recorded_state.after(build_network(renamed))
    assert list_unapplied(recorded_state, with_values(renamed, ("pods.labels", {"a": "b"}))) == []
    assert list_unapplied(recorded_state, base) == []


def test_settings_for_later_nodes_of_adopted_organizations_are_announced():
    adopted = with_values(BASES["besu"], *ADOPTED)
    recorded_state, _ = found_network(json.dumps(adopted))
    (effect,) = list_unapplied_changes(recorded_state, build_network(adopted, ("clusters.1.provider", "gcp")))
    assert (effect.kind, effect.code, effect.path) == ("warning", UNAPPLIED, "clusters[1].provider")
