"""Contract: what is refused of workloads, what may not change, quotas and limits. Answers in ``answers/``."""

from __future__ import annotations

import copy
from typing import Any

from tests.control_plane.contract import CORE, pod

APPS = "/apis/apps/v1/namespaces/{ns}"
JOBS = "/apis/batch/v1/namespaces/{ns}/jobs"
LABELS = {"app": "x"}


def template(**more: Any) -> dict[str, Any]:
    return {"metadata": {"labels": LABELS}, "spec": pod(**more)}


def deployment(**more: Any) -> dict[str, Any]:
    spec = {"replicas": 0, "selector": {"matchLabels": LABELS}, "template": template(), **more}
    return {"metadata": {"name": "d"}, "spec": spec}


async def test_pods_that_cannot_be(api_recorder: Any) -> None:
    async def refuse(**spec: Any) -> None:
        await api_recorder(
            "POST", f"{CORE}/pods", {"metadata": {"name": "p"}, "spec": pod(**spec)}, only="metadata.name"
        )

    await refuse(containers=[])
    await refuse(containers=[{"name": "c"}])
    await refuse(containers=[{"name": "c", "image": "a"}, {"name": "c", "image": "b"}])
    await refuse(containers=[{"name": "C_1", "image": "a"}])
    await refuse(containers=[{"name": "c", "image": "a", "volumeMounts": [{"name": "v", "mountPath": "/x"}]}])
    await refuse(containers=[{"name": "c", "image": "a", "ports": [{"containerPort": 0}]}])
    await refuse(
        containers=[{"name": "c", "image": "a", "ports": [{"containerPort": 80, "name": "much-too-long-a-name"}]}]
    )
    await refuse(containers=[{"name": "c", "image": "a", "env": [{"name": "a=b", "value": "x"}]}])
    await refuse(
        containers=[{"name": "c", "image": "a", "resources": {"limits": {"cpu": "1"}, "requests": {"cpu": "2"}}}]
    )
    await refuse(containers=[{"name": "c", "image": "a", "resources": {"limits": {"memory": "lots"}}}])
    await refuse(volumes=[{"name": "v"}, {"name": "v"}])
    await refuse(volumes=[{"name": "v", "configMap": {}}])
    await refuse(restartPolicy="Sometimes")
    await refuse(serviceAccountName="nobody-has-this")
    await refuse(terminationGracePeriodSeconds=-1)


async def test_workloads_that_cannot_be(api_recorder: Any) -> None:
    path = f"{APPS}/deployments"
    await api_recorder("POST", path, deployment(selector={"matchLabels": {"app": "y"}}))
    await api_recorder("POST", path, deployment(selector=None))
    await api_recorder("POST", path, deployment(template=template(restartPolicy="Never")))
    await api_recorder("POST", path, deployment(replicas=-1))
    await api_recorder("POST", f"{APPS}/statefulsets", {"metadata": {"name": "s"}, "spec": {"serviceName": "s"}})
    await api_recorder("POST", JOBS, {"metadata": {"name": "j"}, "spec": {"template": {"spec": pod()}}})
    await api_recorder(
        "POST", JOBS, {"metadata": {"name": "j"}, "spec": {"template": {"spec": pod(restartPolicy="Always")}}}
    )
    await api_recorder("POST", JOBS, {"metadata": {"name": "j"}, "spec": {"backoffLimit": -1, "template": {"spec": pod(restartPolicy="Never")}}})  # fmt: skip
    await api_recorder("POST", f"{CORE}/services", {"metadata": {"name": "s"}, "spec": {}})
    await api_recorder("POST", f"{CORE}/services", {"metadata": {"name": "1s"}, "spec": {"ports": [{"port": 80}]}})
    await api_recorder(
        "POST", f"{CORE}/services", {"metadata": {"name": "s"}, "spec": {"ports": [{"port": 80}, {"port": 81}]}}
    )
    await api_recorder("POST", f"{CORE}/services", {"metadata": {"name": "s"}, "spec": {"ports": [{"port": 70000}]}})
    await api_recorder("POST", f"{CORE}/secrets", {"metadata": {"name": "s"}, "type": "kubernetes.io/tls", "data": {}})
    await api_recorder("POST", f"{CORE}/secrets", {"metadata": {"name": "s"}, "data": {"a": "not base64"}})
    # what stands in a file ends with the end of a line
    await api_recorder("POST", f"{CORE}/secrets", {"metadata": {"name": "s"}, "data": {"a": "YmFzZT\nY0\n"}})
    claim = {"metadata": {"name": "c"}, "spec": {"resources": {"requests": {"storage": "1Gi"}}}}
    await api_recorder("POST", f"{CORE}/persistentvolumeclaims", claim)
    claim["spec"] = {"accessModes": ["ReadWriteOnce"]}
    await api_recorder("POST", f"{CORE}/persistentvolumeclaims", claim)
    ingress = {"metadata": {"name": "i"}, "spec": {"rules": [{"host": "a.b", "http": {"paths": [{"path": "/"}]}}]}}
    await api_recorder("POST", "/apis/networking.k8s.io/v1/namespaces/{ns}/ingresses", ingress)


async def test_what_may_not_change(api_recorder: Any) -> None:
    job = {"metadata": {"name": "j"}, "spec": {"suspend": True, "template": {"spec": pod(restartPolicy="Never")}}}
    await api_recorder("POST", JOBS, job, only="metadata.name")
    change = {"spec": {"template": {"spec": {"terminationGracePeriodSeconds": 5}}}}
    status, answer = await api_recorder.raw("PATCH", f"{JOBS}/j", {"spec": {"completions": 2}}, patch="merge")
    api_recorder.note("a Job's completions", [status, answer["reason"], answer["details"]["causes"]])
    unsuspended = {"spec": {"suspend": False}}
    await api_recorder("PATCH", f"{JOBS}/j", unsuspended, patch="merge", only="spec.suspend")
    changed = copy.deepcopy(change)
    changed["spec"]["template"]["spec"]["containers"] = [{"name": "c", "image": "other"}]  # type: ignore[assignment]
    status, answer = await api_recorder.raw("PATCH", f"{JOBS}/j", changed, patch="strategic")
    api_recorder.note(
        "a Job's template", [status, answer["reason"], answer["details"]["causes"][0]["field"], answer["message"][-20:]]
    )
    sets = f"{APPS}/statefulsets"
    claim = {"metadata": {"name": "data"}, "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}  # fmt: skip
    spec = {"replicas": 0, "serviceName": "s", "selector": {"matchLabels": LABELS}, "template": template(), "volumeClaimTemplates": [claim]}  # fmt: skip
    await api_recorder("POST", sets, {"metadata": {"name": "s"}, "spec": spec}, only="metadata.name")
    await api_recorder("PATCH", f"{sets}/s", {"spec": {"serviceName": "t"}}, patch="merge")
    await api_recorder("PATCH", f"{sets}/s", {"spec": {"volumeClaimTemplates": []}}, patch="merge")
    await api_recorder(
        "PATCH", f"{sets}/s", {"spec": {"minReadySeconds": 1}}, patch="merge", only="spec.minReadySeconds"
    )
    await api_recorder("POST", f"{APPS}/deployments", deployment(), only="metadata.name")
    status, answer = await api_recorder.raw("PATCH", f"{APPS}/deployments/d", {"spec": {"selector": {"matchLabels": {"b": "c"}}}}, patch="merge")  # fmt: skip
    api_recorder.note("a Deployment's selector", [status, [c["field"] for c in answer["details"]["causes"]]])
    await api_recorder(
        "POST", f"{CORE}/secrets", {"metadata": {"name": "s"}, "immutable": True, "stringData": {"a": "b"}}
    )
    await api_recorder("PATCH", f"{CORE}/secrets/s", {"stringData": {"a": "c"}}, patch="merge")
    await api_recorder("PATCH", f"{CORE}/secrets/s", {"type": "x/y"}, patch="merge")
    await api_recorder("PATCH", f"{CORE}/secrets/s", {"immutable": False}, patch="merge")
    claim["metadata"]["name"] = "c"
    await api_recorder("POST", f"{CORE}/persistentvolumeclaims", claim, only="spec")
    await api_recorder("PATCH", f"{CORE}/persistentvolumeclaims/c", {"spec": {"accessModes": ["ReadWriteMany"]}}, patch="merge", only="spec")  # fmt: skip
    classes = "/apis/storage.k8s.io/v1/storageclasses"
    await api_recorder("POST", classes, {"metadata": {"name": "{ns}"}, "provisioner": "a"})
    await api_recorder("PATCH", f"{classes}/{{ns}}", {"reclaimPolicy": "Retain"}, patch="merge")
    await api_recorder("DELETE", f"{classes}/{{ns}}", only="metadata.name")


async def test_a_quota_refuses_what_is_too_much(api_recorder: Any) -> None:
    quota = {"metadata": {"name": "q"}, "spec": {"hard": {"count/secrets": "1", "pods": "1", "requests.cpu": "1", "persistentvolumeclaims": "0"}}}  # fmt: skip
    await api_recorder("POST", f"{CORE}/resourcequotas", quota, only="spec")
    await api_recorder.until(f"{CORE}/resourcequotas/q", lambda _, q: q.get("status", {}).get("used"))
    claim = {"metadata": {"name": "c"}, "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}  # fmt: skip
    for _ in range(100):  # admission learns of quotas through a watch
        status, _ = await api_recorder.raw("POST", f"{CORE}/persistentvolumeclaims", claim, dryRun="All")
        if status == 403:
            break
    await api_recorder("POST", f"{CORE}/secrets", {"metadata": {"name": "a"}})
    await api_recorder("POST", f"{CORE}/secrets", {"metadata": {"name": "b"}})
    await api_recorder("POST", f"{CORE}/persistentvolumeclaims", claim)
    await api_recorder("POST", f"{CORE}/pods", {"metadata": {"name": "p"}, "spec": pod()})
    big = {"name": "c", "image": "a", "resources": {"requests": {"cpu": "2"}}}
    await api_recorder("POST", f"{CORE}/pods", {"metadata": {"name": "p"}, "spec": pod(containers=[big])})
    small = {"name": "c", "image": "a", "resources": {"requests": {"cpu": "500m"}}}
    await api_recorder(
        "POST", f"{CORE}/pods", {"metadata": {"name": "p"}, "spec": pod(containers=[small])}, only="metadata.name"
    )
    await api_recorder("POST", f"{CORE}/pods", {"metadata": {"name": "p2"}, "spec": pod(containers=[small])})
    # an object that is there already needs nothing more
    await api_recorder("PATCH", f"{CORE}/secrets/a", {"stringData": {"x": "y"}}, patch="merge")


async def test_limits_are_filled_in_and_kept(api_recorder: Any) -> None:
    limit = {"type": "Container", "default": {"cpu": "1"}, "defaultRequest": {"cpu": "100m"}, "max": {"cpu": "2"}, "min": {"cpu": "50m"}}  # fmt: skip
    await api_recorder(
        "POST", f"{CORE}/limitranges", {"metadata": {"name": "l"}, "spec": {"limits": [limit]}}, only="spec"
    )
    big = {"name": "c", "image": "a", "resources": {"limits": {"cpu": "4"}, "requests": {"cpu": "3"}}}
    for _ in range(100):  # admission learns of limits through a watch
        status, _ = await api_recorder.raw("POST", f"{CORE}/pods", {"metadata": {"name": "q"}, "spec": pod(containers=[big])}, dryRun="All")  # fmt: skip
        if status == 403:
            break
    await api_recorder("POST", f"{CORE}/pods", {"metadata": {"name": "p"}, "spec": pod(containers=[big])})
    small = {"name": "c", "image": "a", "resources": {"requests": {"cpu": "10m"}}}
    await api_recorder("POST", f"{CORE}/pods", {"metadata": {"name": "p"}, "spec": pod(containers=[small])})
    status, made = await api_recorder.raw("POST", f"{CORE}/pods", {"metadata": {"name": "p"}, "spec": pod()})
    api_recorder.note("defaults", [status, made["spec"]["containers"][0]["resources"], made["status"]["qosClass"]])
    # a bound of containers is a default too; one of pods is none
    bounds = [{"type": "Container", "min": {"memory": "1Mi"}, "max": {"memory": "2Gi"}}, {"type": "Pod", "min": {"memory": "1Gi"}}]  # fmt: skip
    await api_recorder(
        "PUT", f"{CORE}/limitranges/l", {"metadata": {"name": "l"}, "spec": {"limits": bounds[:1]}}, only="spec"
    )
    await api_recorder.until(f"{CORE}/limitranges/l", lambda _, found: found["spec"]["limits"][0].get("default"))
    await api_recorder(
        "PUT", f"{CORE}/limitranges/l", {"metadata": {"name": "l"}, "spec": {"limits": bounds[1:]}}, only="spec"
    )
    for _ in range(100):
        status, _ = await api_recorder.raw(
            "POST", f"{CORE}/pods", {"metadata": {"name": "q"}, "spec": pod()}, dryRun="All"
        )
        if status == 403:
            break
    await api_recorder("POST", f"{CORE}/pods", {"metadata": {"name": "q"}, "spec": pod()})


async def test_a_pod_as_it_is_created(api_recorder: Any) -> None:
    body = {"metadata": {"name": "p", "labels": LABELS}, "spec": pod(automountServiceAccountToken=False)}
    made = await api_recorder("POST", f"{CORE}/pods", body)
    api_recorder.note("its quality", made["status"]["qosClass"])
    await api_recorder("PATCH", f"{CORE}/pods/p/status", {"status": {"qosClass": "Burstable"}}, patch="merge")
    await api_recorder("PATCH", f"{CORE}/pods/p", {"spec": {"hostNetwork": True}}, patch="merge", only="metadata.name")
