"""Small Kubernetes objects and changes to them, for the tests of a run's effects."""

from bevel_tui.plan.decide.effects.object_change import ObjectChange
from bevel_tui.records.objects import POD_NAME_LABEL, KubeObject

NAMESPACE = "alpha-bes"
_API_VERSIONS = {
    "StatefulSet": "apps/v1",
    "Deployment": "apps/v1",
    "DaemonSet": "apps/v1",
    "Job": "batch/v1",
    "Ingress": "networking.k8s.io/v1",
    "NetworkPolicy": "networking.k8s.io/v1",
}


def make_object(kind, name, namespace=NAMESPACE, *, annotations=None, labels=None, **content):
    metadata = {"name": name, "namespace": namespace, "annotations": annotations or {}, "labels": labels or {}}
    return {"apiVersion": _API_VERSIONS.get(kind, "v1"), "kind": kind, "metadata": metadata, **content}


def make_stateful_set(name="node", image="node:1", *, replicas=1, size="1Gi", pod_annotations=None, env=None, **spec):
    container = {"name": "node", "image": image}
    if env:
        container["env"] = [{"name": variable, "value": value} for variable, value in env.items()]
    template = {"metadata": {"annotations": pod_annotations or {}}, "spec": {"containers": [container]}}
    claim = {"metadata": {"name": "data"}, "spec": {"resources": {"requests": {"storage": size}}}}
    spec = {"replicas": replicas, "template": template, "volumeClaimTemplates": [claim], **spec}
    return make_object("StatefulSet", name, spec=spec, status={"readyReplicas": replicas})


def make_first_pod(stateful_set):
    name = f"{stateful_set}-0"
    return make_object("Pod", name, labels={POD_NAME_LABEL: name}, status={"phase": "Running"})


def make_policy(*ports, name="policy", source="10.0.0.0/8"):
    rule = {"from": [{"ipBlock": {"cidr": source}}], "ports": [{"port": port} for port in ports]}
    return make_object("NetworkPolicy", name, spec={"ingress": [rule]})


def make_change(before, after, *, step_id="east/alpha-bes/node", cluster="east", **fields):
    ref = KubeObject(before or after or fields["installed"]).ref
    return ObjectChange(step_id=step_id, cluster=cluster, ref=ref, before=before, after=after, **fields)


def add_results(effects):
    """Pair each effect with its sentence for after the run, which a comparison of effects ignores."""
    return [(effect, effect.result) for effect in effects]
