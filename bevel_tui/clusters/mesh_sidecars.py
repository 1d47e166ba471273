"""Jobs in a namespace where a service mesh injects its proxy. A pod with such a container never ends.

Dry runs of the Job's pod show what the mesh does. A proxy that is a native sidecar ends with the pod, and is preferred,
because a mesh with strict mutual TLS lets no pod without a proxy reach the nodes. Otherwise the pod leaves the mesh. The
marks depend on the cluster at that moment, so they are not part of a release's digest, and only Jobs get them.
"""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import replace

from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.clusters.kube.api_errors import ApiError, suppress_status
from bevel_tui.plan.chart_manifests import find_behaviour, manifests
from bevel_tui.platforms.common.pod_policy import POD_POLICY, extend_policy, read_policy
from bevel_tui.records.objects import KubeObject, MutableObject, Object, Pod, Workload
from bevel_tui.records.steps import ObjectRef, ReleaseStep
from bevel_tui.tasks import gather_all

#: ``labels`` and ``annotations`` for a pod
Marks = Mapping[str, Mapping[str, str]]

#: Istio 1.24 and Linkerd 2.15, with Kubernetes 1.29
NATIVE: Marks = {
    "annotations": {
        "sidecar.istio.io/nativeSidecar": "true",
        "config.alpha.linkerd.io/proxy-enable-native-sidecar": "true",
    }
}
OUTSIDE: Marks = {
    "labels": {"sidecar.istio.io/inject": "false", "kuma.io/sidecar-injection": "disabled"},
    "annotations": {
        "linkerd.io/inject": "disabled",
        "consul.hashicorp.com/connect-inject": "false",
        "openservicemesh.io/sidecar-injection": "disabled",
        "appmesh.k8s.aws/sidecarInjectorWebhook": "disabled",
    },
}
#: labels and annotations of a namespace that ask for injection. They count if the user may not try a pod
_NAMESPACE_MARKS = (
    "istio-injection",
    "istio.io/rev",
    "linkerd.io/inject",
    "kuma.io/sidecar-injection",
    "openservicemesh.io/sidecar-injection",
    "appmesh.k8s.aws/sidecarInjectorWebhook",
)


async def let_job_finish(client: ClusterClient, job: Object) -> Object:
    """Return a Job with the marks that it needs in its namespace. Raises ApiError."""
    manifest = Workload(job)
    metadata = _add_marks(manifest.template.meta, await choose_marks(client, manifest))
    return {**job, "spec": {**manifest.spec, "template": {**manifest.template, "metadata": metadata}}}


async def let_release_finish(client: ClusterClient, step: ReleaseStep) -> ReleaseStep:
    """Return a release whose pod policy gives its Jobs the marks that they need. Raises ApiError."""
    if all(item.ref.kind != "Job" for item in step.expects) or find_behaviour(step.chart) is None:
        return step
    job = next((obj for obj in manifests(step) if obj["kind"] == "Job"), None)
    if job is None:
        return step
    # a manifest may refer to files and secrets, whose content does not matter for the trial
    marks = await choose_marks(client, json.loads(json.dumps(job, default=str)))
    return _mark_jobs(step, marks) if marks else step


def _mark_jobs(step: ReleaseStep, marks: Marks) -> ReleaseStep:
    rules = [*read_policy(step.values).get("rules", ()), {"job": True}]
    values = extend_policy(step.values, rules=[_add_marks(rule, marks) if rule["job"] else rule for rule in rules])
    if POD_POLICY in step.patches:
        return replace(step, values=values)
    return replace(step, values=extend_policy(values, keepsToken=True), patches=(*step.patches, POD_POLICY))


async def choose_marks(client: ClusterClient, job: Object) -> Marks:
    """Return `NATIVE`, `OUTSIDE`, or no marks if the Job ends as it is. Raises ApiError."""
    job = Workload(job)

    proxy, is_asked_for = await gather_all([_try_pod(client, job, {}), _asks_for_proxy(client, str(job.namespace))])
    if proxy == "native" or not (proxy or is_asked_for):
        return {}
    return NATIVE if await _try_pod(client, job, NATIVE) == "native" else OUTSIDE


async def _try_pod(client: ClusterClient, job: Workload, marks: Marks) -> str:
    """The kind of sidecar that the Job's pod gets: ``lasting`` or ``native``. Empty for none, or if the trial is refused."""
    # the release may not have created its ServiceAccount yet
    spec = {key: value for key, value in job.pod_spec.items() if not key.startswith("serviceAccount")}
    owner = {"apiVersion": "batch/v1", "kind": "Job", "name": job.name, "uid": "0", "controller": True}
    identity = {"name": "bevel-tui-dry-run", "namespace": job.namespace, "ownerReferences": [owner]}
    metadata = _add_marks(job.template.meta, marks) | identity
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec}
    try:
        admitted = Pod(await client.try_create(pod)).pod_spec
    except ApiError as error:
        if error.status in (0, 401):
            raise
        return ""
    if len(admitted.containers) > len(job.pod_spec.containers):
        return "lasting"
    is_native = any(container.text("restartPolicy") == "Always" for container in admitted.init_containers)
    return "native" if is_native else ""


async def _asks_for_proxy(client: ClusterClient, name: str) -> bool:
    with suppress_status(403):
        namespace = KubeObject(await client.get(ObjectRef("v1", "Namespace", name)))
        stated = {**namespace.labels, **namespace.annotations}
        return any(stated.get(key, "disabled") not in ("disabled", "false") for key in _NAMESPACE_MARKS)
    return False


def _add_marks(owner: Object, marks: Marks) -> MutableObject:
    """`owner` is the metadata of a pod, or a rule of the pod policy."""
    return {**owner, **{part: {**owner.get(part, {}), **entries} for part, entries in marks.items()}}
