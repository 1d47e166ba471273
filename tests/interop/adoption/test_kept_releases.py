"""Releases that keep their values, and what is handed to them."""

from __future__ import annotations

import base64
import gzip
import json
from dataclasses import replace
from types import SimpleNamespace
from typing import Any, Literal

import pytest

from bevel_tui.network.load import load
from bevel_tui.network.model import Network
from bevel_tui.plan.build import build
from bevel_tui.plan.decide.decision import Action, Decision
from bevel_tui.plan.decide.neighbour_networks import OtherNetworks
from bevel_tui.plan.decide.steps.adopted_release_values import decide_adopted_release, with_values
from bevel_tui.plan.decide.steps.object_actions import _is_handoff_unnecessary
from bevel_tui.plan.observed.installed_values import RevisionValues
from bevel_tui.records.errors import BevelError
from bevel_tui.records.release_revision import Record
from bevel_tui.records.steps import HandoffStep, ReleaseStep
from tests.operations.deploy.cluster_rules import apply_rule
from tests.operations.deploy.conftest import MemoryCluster


def network(preset: str, state: Literal["new", "existing"]) -> Network:
    found = load(preset)
    organizations = tuple(one.model_copy(update={"state": state}) for one in found.organizations)
    return found.model_copy(update={"organizations": organizations})


@pytest.mark.parametrize(
    ("state", "action", "unneeded"),
    [("existing", "none", True), ("existing", "install", False), ("new", "none", False)],
)
def test_an_object_for_releases_that_stay_is_not_made(
    state: Literal["new", "existing"], action: Action, unneeded: bool
) -> None:
    plan = build(network("fabric-multi-orderer", state))
    blocks = [step for step in plan.steps if isinstance(step, HandoffStep) and step.target_object is not None]
    assert blocks
    made = {step.id: Decision(action, "") for step in plan.steps if isinstance(step, ReleaseStep)}
    context: Any = SimpleNamespace(plan=plan)
    assert {_is_handoff_unnecessary(context, block, made) for block in blocks} == {unneeded}


def test_only_decided_values_change() -> None:
    plan = build(network("besu-one-cluster", "existing"))
    step = next(step for step in plan.steps if isinstance(step, ReleaseStep) and step.chart == "besu-node")
    own = {"image": {"besu": {"repository": "registry.corp/besu"}}, "node": {"besu": {"account": {"password": "mine"}}}}
    running = RevisionValues(
        name="node",
        namespace="a",
        chart="besu-node",
        chart_version="1.1.0",
        given=own,
        defaults={"image": {"besu": {"tag": "23.10.1"}}},
    )
    assert "mine" not in repr(running)
    form = with_values(step, running)
    image = {"repository": "registry.corp/besu", "tag": "23.10.2"}
    assert form.values == {**own, "image": {"besu": image}}
    assert form.patches == ()


@pytest.mark.parametrize("is_exported", [True, False])
async def test_an_adopted_export_keeps_its_patched_chart(is_exported: bool) -> None:
    """Bevel's own chart would not fill in the passwords of a closed release."""
    steps = build(load("besu-one-cluster")).steps
    step = next(step for step in steps if isinstance(step, ReleaseStep) and step.chart == "besu-node")
    values = {"global": {"podPolicy": {}} if is_exported else {}, "image": {"besu": {"tag": "1"}}}
    record = {"name": step.release, "chart": {"metadata": {"version": "1"}}, "config": values}
    text = base64.b64encode(base64.b64encode(gzip.compress(json.dumps(record).encode()))).decode()
    cluster = MemoryCluster("east")
    metadata = {"name": "record", "namespace": step.namespace}
    cluster.put({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "data": {"release": text}})
    ctx = SimpleNamespace(
        shared=OtherNetworks(), plan=SimpleNamespace(network_name="n"), running=SimpleNamespace(time=0.0)
    )
    adopted = replace(step, values={"image": {"besu": {"tag": "2"}}}, decided=("image.besu.tag",))
    decision = await apply_rule(
        cluster, lambda view: decide_adopted_release(ctx, view, adopted, (Record(1, "deployed", "record"),), "1")
    )
    assert (decision.repair is None) == is_exported


async def test_remedy_for_an_unreadable_release_names_its_context() -> None:
    steps = build(load("besu-one-cluster")).steps
    step = next(step for step in steps if isinstance(step, ReleaseStep) and step.chart == "besu-node")
    running = SimpleNamespace(clusters={step.cluster: SimpleNamespace(context="prod", kubeconfig=None)})
    proposal = SimpleNamespace(shared=OtherNetworks(), plan=SimpleNamespace(network_name="n"), running=running)
    records = (Record(1, "deployed", "deleted-record"),)
    with pytest.raises(BevelError) as raised:
        await apply_rule(MemoryCluster("east"), lambda view: decide_adopted_release(proposal, view, step, records, "1"))
    command = f"helm --kube-context prod -n {step.namespace} history {step.release}"
    assert raised.value.remedy == f"Check that Helm can read the release: {command}"


@pytest.mark.parametrize("has_running_node", [True, False])
async def test_a_new_node_keeps_its_keys_in_the_vault_paths_of_its_organization(has_running_node: bool) -> None:
    adopted = network("besu-one-cluster", "existing")
    plan = build(adopted)
    running, new, *_ = (step for step in plan.steps if isinstance(step, ReleaseStep) and step.chart == "besu-node")
    vault = {"type": "hashicorp", "authPath": "legacy", "secretPrefix": "data/legacy"}
    cluster = MemoryCluster("east")
    if has_running_node:
        record = {"name": running.release, "config": {"global": {"vault": vault}}}
        text = base64.b64encode(base64.b64encode(gzip.compress(json.dumps(record).encode()))).decode()
        metadata = {
            "name": f"sh.helm.release.v1.{running.release}.v1",
            "namespace": running.namespace,
            "labels": {"owner": "helm", "name": running.release, "version": "1", "status": "deployed"},
        }
        cluster.put({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "data": {"release": text}})
    proposal = SimpleNamespace(shared=OtherNetworks(), plan=plan, network=adopted)
    decision = await apply_rule(cluster, lambda view: decide_adopted_release(proposal, view, new, (), "1"))
    assert decision.step.values["global"]["vault"] == new.values["global"]["vault"] | (
        vault if has_running_node else {}
    )
