"""If the way back is refused, or leaves something in the ledger, the way there has said so.

The edits are the cases of `test_field_changes`, which cover every field of Fabric and Besu, and for all ledgers the edits that
the schema suggests. Each is deployed to in-memory clusters, and then the previous preset is proposed there.
"""

from __future__ import annotations

import functools
import json

import pytest
from pydantic import ValidationError

from bevel_tui.network import rules
from bevel_tui.network.changes.node_effects import NodeChange, list_node_effects
from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.operations.deploy.admission.volumes import check_volume_changes
from bevel_tui.plan.decide.effects.permanence.grown_volumes import announce_grown_volumes
from bevel_tui.plan.decide.effects.permanence.way_back import announce_permanent_changes
from bevel_tui.plan.observed.node_volumes import plan_images
from bevel_tui.plan.planned_claims import list_planned_claims
from bevel_tui.plan.step_queries import list_rendered, select_releases
from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.records.effects import ACCESS
from bevel_tui.records.errors import BevelError
from bevel_tui.views.review.effects import format_effect
from tests.laws import cases
from tests.laws.cluster_model import ClusterModel
from tests.laws.fields import list_fields
from tests.laws.sample_networks import NEED_RANGES
from tests.network.documents import BASES, build_network, with_values

#: fields that give the same kinds of objects on every ledger, so CI tries most of them on one
SURROUNDINGS = ("pods", "placement", "dns", "clusters", "registry", "monitoring", "vault", "exposure", "gateway")
SIZES = ("size", "volume", "database_volume")


def suggest_edits(ledger):
    """Yield a path and a value for each other number, flag and choice of the ledger's own fields."""
    own = PLATFORMS[ledger]
    others = {model.__name__ for record in PLATFORMS.values() for model in (record.settings, record.roles)}
    others -= {own.settings.__name__, own.roles.__name__}
    base = resolve_defaults(build_network(BASES[ledger]))
    for field in list_fields(others.__contains__):
        model, _, key = field.name.partition(".")
        holders = {}
        if model == own.settings.__name__ and key != "type":
            holders = {"platform": base.platform}
        elif model == own.roles.__name__:
            for index, organization in enumerate(base.organizations):
                holders[f"organizations.{index}.{own.roles_field}"] = organization.nodes(own.roles_field, own.roles)
        for path, holder in holders.items():
            for value in list_other_values(getattr(holder, key, None), field.branches[0]):
                yield f"{path}.{key}", value
    yield "organizations.2", {"name": "insurer", "cluster": "west"}
    yield "organizations.1", ...
    yield "pods.volume", "61Gi"


def list_other_values(value, schema):
    if isinstance(value, bool):
        return [not value]
    if isinstance(value, int):
        return [value + 1, value - 1]
    return [other for other in schema.get("enum", ()) if other != value]


def list_edits():
    for ledger, ledger_cases in cases.CASES.items():
        for case in ledger_cases:
            parts = case.path.split(".")
            is_alike = parts[0] in SURROUNDINGS and parts[-1] not in SIZES
            is_alike |= ledger == "fabric" and case in cases.SHARED
            is_repeated = is_alike or case.fate in (cases.REFUSED, cases.REFUSED_BY_CLUSTER, cases.RUN_ONLY)
            documents = case.make_documents(cases.BASES[ledger])
            yield pytest.param(*documents, id=f"{ledger}-{case.path}", marks=[pytest.mark.repeated] * is_repeated)
    shanghai = with_values(cases.BASES["besu"], ("platform.evm_version", "shanghai"))
    yield pytest.param(shanghai, with_values(shanghai, ("platform.evm_version", "cancun")), id="besu-fork")
    for ledger, document in BASES.items():
        base = with_values(document, ("exposure.source_ranges", ["10.0.0.0/8"])) if ledger in NEED_RANGES else document
        for path, value in suggest_edits(ledger):
            # The founder, Besu and Corda have the same fields as these.
            is_alike = path.startswith(("organizations.1.", "pods.")) or ledger == "corda-enterprise"
            marks = [pytest.mark.repeated] * (is_alike or ledger in cases.CASES)
            yield pytest.param(base, with_values(base, (path, value)), id=f"{ledger}-{path}={value}", marks=marks)


def execute(model, proposal):
    """Carry out the proposal, and give the claims and StatefulSets their planned sizes."""
    model.execute(proposal)
    for step in list_stateful(proposal):
        objects = model.objects_in(proposal.running.clusters[step.cluster].context)
        claims = list_planned_claims(step, lambda _: None)
        for planned in claims:
            templates = [each.template for each in claims if each.stateful_set == planned.stateful_set]
            objects[planned.stateful_set] = {
                **objects[planned.stateful_set],
                "spec": {"volumeClaimTemplates": templates},
            }
            objects[planned.ref] = make_claim(planned)
    return proposal


def make_claim(planned):
    metadata = {"name": planned.ref.name, "namespace": planned.ref.namespace}
    return {"apiVersion": "v1", "kind": planned.ref.kind, "metadata": metadata, "spec": planned.template["spec"]}


def list_stateful(proposal):
    steps = select_releases(proposal.plan.steps)
    return [step for step in steps if proposal.running.is_own(step) and list_rendered(step, "StatefulSet")]


def list_changed(proposal):
    former = {step.id: step for step in select_releases(proposal.former_steps)}
    return [(former[step.id], step) for step in list_stateful(proposal) if former.get(step.id, step) != step]


def list_image_effects(proposal):
    nodes = []
    for former, step in list_changed(proposal):
        opened, planned = (frozenset().union(*plan_images(each).values()) for each in (former, step))
        nodes.append(NodeChange(step.id, step.organization, step.release, "node", "keep", planned, opened))
    return list(list_node_effects(nodes))


@functools.cache
def found_world(text):
    model = ClusterModel()
    assert execute(model, model.propose(build_network(json.loads(text)))).error is None
    return model


def propose_with_consent(model, preset):
    """Return the proposal for an edit that keeps the ledger, with the consent that it needs, or None if it is refused."""
    if any(map(rules.is_refusal, rules.problems(preset))):
        return None
    proposal = model.propose(preset)
    names = {refusal.effect.name for refusal in proposal.refusals} - {"", "genesis"}
    if names:
        proposal = model.propose(preset, allowed=tuple(names))
    return None if proposal.error else proposal


def travel(before, after):
    """Return the permanent effects of the way there and the obstacles on the way back, or None if there is no way."""
    try:
        model = found_world(json.dumps(before)).copy()
        there = propose_with_consent(model, build_network(after))
    except (BevelError, ValidationError):
        return None
    if there is None or list_volume_obstacles(there):
        return None
    announced = there.add(announce_permanent_changes(there))
    assert [each.name for each in announced.effects if each.is_guarded] == [
        each.name for each in there.effects if each.is_guarded
    ]
    changed = [step for _, step in list_changed(there)]
    effects = (*announced.effects, *announce_grown_volumes(there.running, changed), *list_image_effects(there))
    execute(model, there)

    # widening access again needs consent, but loses nothing
    back = model.propose(build_network(before), allowed=(ACCESS,))
    obstacles = [back.error.details or back.error.message] if back.error else []
    obstacles += [str(each) for each in list_image_effects(back) if each.is_guarded]
    obstacles += [str(each) for each in back.effects if "-stays" in each.code or each.code.endswith("-unmanaged")]
    obstacles += list_volume_obstacles(back)
    return [effect for effect in effects if effect.is_permanent], obstacles


def list_volume_obstacles(proposal):
    """Run the check of volumes, except where it would ask the cluster whether a claim can grow."""
    causes = []
    for _, step in list_changed(proposal):
        if not announce_grown_volumes(proposal.running, [step]):
            problems = check_volume_changes(proposal.running, step.cluster, [step], proposal.former_steps)
            causes += [problem.cause for problem in problems]
    return causes


@pytest.mark.parametrize(("before", "after"), list(list_edits()))
def test_the_way_there_announces_an_obstacle_on_the_way_back(before, after):
    permanent, obstacles = travel(before, after) or ([], [])
    assert permanent or not obstacles, obstacles
    assert all(format_effect(effect)[0] != "•" for effect in permanent)


@pytest.mark.parametrize(
    ("ledger", "edit", "sentences"),
    [
        ("besu", ("pods.labels", {"team": "a"}), []),
        ("fabric", ("platform.channels.0.batch.timeout", "750ms"), []),
        ("besu", ("pods.volume", "61Gi"), ["2 volumes grow from 100 GiB to 122 GiB in total, and cannot shrink again"]),
        (
            "besu",
            ("organizations.1.besu.members", 2),
            ["removing carrier/member-carrier-2 again would delete its keys and data, and needs --allow-destructive"],
        ),
        (
            "fabric",
            ("platform.channels.1", {"name": "bills"}),
            ["channel bills is created for supplychain and carrier, and can never be deleted"],
        ),
    ],
)
def test_an_edit_gets_one_line_if_it_is_permanent_and_none_otherwise(ledger, edit, sentences):
    permanent, _ = travel(cases.BASES[ledger], with_values(cases.BASES[ledger], edit))
    assert list(map(str, permanent)) == sentences
