"""Contract: what admission makes of pods and claims: priorities, Pod Security, webhooks, volumes in use. Answers in ``answers/``."""

from __future__ import annotations

from typing import Any

from tests.control_plane.contract import CORE, pod

GROUP = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations"


def named(name: str, **spec: Any) -> dict[str, Any]:
    return {"metadata": {"name": name}, "spec": pod(**spec)}


async def test_a_pod_has_the_priority_of_its_class(api_recorder: Any) -> None:
    classes = "/apis/scheduling.k8s.io/v1/priorityclasses"
    await api_recorder("POST", f"{CORE}/pods", named("a", priorityClassName="{ns}"))
    await api_recorder("POST", classes, {"metadata": {"name": "{ns}"}, "value": 1000})
    for _ in range(100):  # admission learns of classes through a watch
        status, _ = await api_recorder.raw("POST", f"{CORE}/pods", named("b", priorityClassName="{ns}"), dryRun="All")
        if status == 201:
            break
    made = await api_recorder("POST", f"{CORE}/pods", named("a", priorityClassName="{ns}"), only="spec.priority")
    api_recorder.note("its policy", made["spec"]["preemptionPolicy"])
    await api_recorder(
        "POST", f"{CORE}/pods", named("c", priorityClassName="system-node-critical"), only="spec.priority"
    )
    await api_recorder("DELETE", f"{classes}/{{ns}}", only="metadata.name")


async def test_pod_security_says_all_that_it_forbids(api_recorder: Any) -> None:
    space = "/api/v1/namespaces/{ns}"
    bad = {
        "hostPID": True, "hostIPC": False,
        "securityContext": {"runAsUser": 0, "sysctls": [{"name": "net.core.somaxconn", "value": "1"}]},
        "volumes": [{"name": "h", "hostPath": {"path": "/"}}, {"name": "n", "nfs": {"server": "s", "path": "/"}}],
        "containers": [
            {"name": "c", "image": "a", "ports": [{"containerPort": 80, "hostPort": 80}], "securityContext": {"capabilities": {"add": ["SYS_ADMIN"]}}},
            {"name": "d", "image": "a", "securityContext": {"runAsUser": 0, "runAsNonRoot": False, "seccompProfile": {"type": "Unconfined"}}},
        ],
    }  # fmt: skip
    good = {
        "securityContext": {"runAsNonRoot": True, "seccompProfile": {"type": "RuntimeDefault"}},
        "containers": [
            {"name": "c", "image": "a", "securityContext": {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}}}
        ],
    }  # fmt: skip
    for level in ("baseline", "restricted"):
        labels = {"metadata": {"labels": {"pod-security.kubernetes.io/enforce": level}}}
        await api_recorder("PATCH", space, labels, patch="merge", only="metadata.name")
        for _ in range(100):
            status, answer = await api_recorder.raw("POST", f"{CORE}/pods", named("p", **bad), dryRun="All")
            if status == 403 and level in answer["message"]:
                break
        await api_recorder("POST", f"{CORE}/pods", named("p", **bad))
        await api_recorder("POST", f"{CORE}/pods", named(level), only="metadata.name")
        await api_recorder("POST", f"{CORE}/pods", named(f"{level}-good", **good), only="metadata.name")


async def test_a_webhook_that_nobody_answers_for_refuses(api_recorder: Any) -> None:
    # its Service is not there: a Service would have an address, and a real API server would dial that
    service = {"namespace": "{ns}", "name": "policy", "path": "/check"}
    hook = {
        "name": "check.example.test", "failurePolicy": "Fail", "sideEffects": "None", "admissionReviewVersions": ["v1"],
        "clientConfig": {"service": service}, "timeoutSeconds": 3,
        "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "{ns}"}},
        "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods"]}],
    }  # fmt: skip
    await api_recorder("POST", GROUP, {"metadata": {"name": "{ns}"}, "webhooks": [hook]}, only="metadata.name")
    for _ in range(200):
        status, _ = await api_recorder.raw("POST", f"{CORE}/pods", named("p"), dryRun="All")
        if status == 500:
            break
    await api_recorder("POST", f"{CORE}/pods", named("p"))
    await api_recorder("POST", f"{CORE}/secrets", {"metadata": {"name": "s"}}, only="metadata.name")
    await api_recorder("DELETE", f"{GROUP}/{{ns}}", only="status")


async def test_claims_are_held_and_grow_as_their_class_allows(api_recorder: Any) -> None:
    claims = f"{CORE}/persistentvolumeclaims"
    spec = {"accessModes": ["ReadWriteOnce"], "storageClassName": "{ns}", "resources": {"requests": {"storage": "1Gi"}}}
    larger = {"spec": {"resources": {"requests": {"storage": "2Gi"}}}}
    await api_recorder("POST", claims, {"metadata": {"name": "c"}, "spec": spec}, only="metadata.finalizers")
    await api_recorder("PATCH", f"{claims}/c", larger, patch="merge")
    await api_recorder(
        "PATCH", f"{claims}/c/status", {"status": {"phase": "Bound"}}, patch="merge", only="status.phase"
    )
    status, answer = await api_recorder.raw("PATCH", f"{claims}/c", larger, patch="merge")
    api_recorder.note("no class allows it", [status, answer.get("message")])
    user = named("p", nodeName="nowhere", volumes=[{"name": "v", "persistentVolumeClaim": {"claimName": "c"}}])
    await api_recorder("POST", f"{CORE}/pods", user, only="metadata.name")
    await api_recorder("DELETE", f"{claims}/c", only="metadata.finalizers")
    await api_recorder("GET", f"{claims}/c", only="metadata.finalizers")
    await api_recorder("DELETE", f"{CORE}/pods/p", gracePeriodSeconds="0", only="metadata.name")
    await api_recorder.gone(f"{claims}/c")
