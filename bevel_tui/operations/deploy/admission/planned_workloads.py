"""The workloads that a run would create or change, and the pods and claims that their controllers would make.

Policies look at any field, so the objects come from the real charts. Each needs a Helm process. Therefore, one release
stands for all whose placeholder charts have the same images, resources and labels.
"""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping
from dataclasses import dataclass

from bevel_tui.operations.deploy.install.render_check import render_releases
from bevel_tui.operations.deploy.run.step_tools import StepTools
from bevel_tui.plan.chart_manifests import find_behaviour, manifests
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.running.release_records import objects
from bevel_tui.platforms.common.volumes import list_claims
from bevel_tui.records.objects import (
    MutableObject,
    Object,
    get_annotations,
    get_labels,
    get_metadata,
    get_name,
    get_pod_spec,
    get_spec,
)
from bevel_tui.records.steps import ReleaseStep

WORKLOADS = frozenset({"StatefulSet", "Deployment", "DaemonSet", "Job"})
_KINDS = WORKLOADS | {"PersistentVolumeClaim"}


@dataclass(frozen=True, slots=True)
class PlannedRelease:
    """A release that will change. `objects` are the workloads and claims of the release `model`, which is like it."""

    step: ReleaseStep
    is_new: bool
    model: str
    objects: tuple[Object, ...]


async def list_planned_releases(
    proposal: Proposal, tools: StepTools, rendered: Mapping[str, str | None]
) -> list[PlannedRelease]:
    """Return the changing releases with pods. `rendered` has the results of earlier `render_releases`. Raises BevelError."""
    models: dict[str, ReleaseStep] = {}
    by_model: dict[str, tuple[Object, ...]] = {}
    pairs = []
    for step in _list_changing_steps(proposal):
        workloads = tuple(obj for obj in manifests(step) if obj["kind"] in _KINDS)
        model = models.setdefault(_describe_shape(step, workloads), step)
        by_model.setdefault(model.id, workloads)
        pairs.append((step, model.id))
    real = [step for step in models.values() if step.origin != "own" and not _is_placeholder(proposal, step)]
    texts = {**rendered, **await render_releases(tools, (step for step in real if step.id not in rendered))}
    for name in by_model:
        if text := texts.get(name):
            by_model[name] = tuple(obj for obj in objects(text) if obj["kind"] in _KINDS)
    return [
        PlannedRelease(step, not proposal.decisions[step.id].records, model, by_model[model]) for step, model in pairs
    ]


def _list_changing_steps(proposal: Proposal) -> Iterator[ReleaseStep]:
    for step in proposal.plan.steps:
        decision = proposal.decisions.get(step.id)
        if not isinstance(step, ReleaseStep) or decision is None or not decision.changes:
            continue
        if find_behaviour(step.chart) is not None and any(item.ref.kind in _KINDS for item in step.expects):
            yield decision.form or step


def _is_placeholder(proposal: Proposal, step: ReleaseStep) -> bool:
    located = proposal.decisions[step.id].located
    return located is None or located.is_placeholder


def _describe_shape(step: ReleaseStep, workloads: tuple[Object, ...]) -> str:
    """Return a text that is equal for releases whose pods differ only in names. Adopted ones have values of their own."""
    shape: list[object] = [step.cluster, step.chart, step.patches, step.id if step.decided is not None else ""]
    for obj in workloads:
        pod = get_pod_spec(obj)
        shape += [(each.get("image"), each.get("resources")) for each in list_containers(pod)]
        shape += [pod.get("priorityClassName"), sorted(get_labels(get_spec(obj).get("template") or {}))]
        shape += [claim["spec"] for claim in list_claims(obj)]
    return json.dumps(shape, default=str)


def list_containers(pod_spec: Object) -> list[Object]:
    """Return the init containers and the containers of a pod."""
    return [*(pod_spec.get("initContainers") or ()), *(pod_spec.get("containers") or ())]


def is_created_now(obj: Object, *, is_new: bool) -> bool:
    """Whether Helm creates or changes an object in an installation or an upgrade. A complete Job stays as it is."""
    hooks = get_annotations(obj).get("helm.sh/hook")
    if hooks is None:
        return is_new or obj["kind"] != "Job"
    return ("-install" if is_new else "-upgrade") in hooks


def as_applied(obj: Object, namespace: str) -> MutableObject:
    """Return a copy of an object as Helm sends it to a namespace."""
    applied: MutableObject = json.loads(json.dumps(obj, default=str))
    labels = {**get_labels(applied), "app.kubernetes.io/managed-by": "Helm"}
    applied["metadata"] |= {"namespace": namespace, "labels": labels}
    return applied


def build_pod(workload: Object) -> MutableObject:
    """Return the pod that the controller of an applied workload would create, under a name that is not in use."""
    name = get_name(workload)
    claims = [
        {"name": get_name(claim), "persistentVolumeClaim": {"claimName": f"{get_name(claim)}-{name}-0"}}
        for claim in list_claims(workload)
    ]
    volumes = {volume["name"]: volume for volume in (*(get_pod_spec(workload).get("volumes") or ()), *claims)}
    # policies may refuse a pod without a controller
    owner = {
        "apiVersion": workload["apiVersion"],
        "kind": workload["kind"],
        "name": name,
        "uid": "0",
        "controller": True,
    }
    template = get_metadata(get_spec(workload)["template"])
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {
            **{key: template[key] for key in ("labels", "annotations") if template.get(key)},
            "name": f"{name[:55].rstrip('-')}-dry-run",
            "namespace": workload["metadata"]["namespace"],
            "ownerReferences": [owner],
        },
        "spec": {**get_pod_spec(workload), "volumes": list(volumes.values())},
    }


def build_claims(workload: Object) -> list[MutableObject]:
    """Return the claims that the controller of an applied StatefulSet would create for its first pod."""
    selector = (get_spec(workload).get("selector") or {}).get("matchLabels") or {}
    return [
        {
            "apiVersion": "v1",
            "kind": "PersistentVolumeClaim",
            "metadata": {
                "name": f"{get_name(claim)}-{get_name(workload)}-0",
                "namespace": workload["metadata"]["namespace"],
                "labels": {**selector, **get_labels(claim)},
            },
            "spec": claim["spec"],
        }
        for claim in list_claims(workload)
    ]
