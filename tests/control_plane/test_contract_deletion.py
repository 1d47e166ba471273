"""Contract: finalizers, owners, and the end of a namespace. Answers in ``answers/``."""

from __future__ import annotations

from typing import Any

CORE = "/api/v1/namespaces/{ns}"
MAPS = f"{CORE}/configmaps"


def config(name: str, **meta: Any) -> dict[str, Any]:
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name, **meta}}


async def test_a_finalizer_holds_an_object(api_recorder: Any) -> None:
    await api_recorder("POST", MAPS, config("a", finalizers=["example.com/hold"]))
    await api_recorder("DELETE", f"{MAPS}/a")
    await api_recorder("DELETE", f"{MAPS}/a")
    await api_recorder("PATCH", f"{MAPS}/a", {"data": {"still": "changes"}}, patch="merge")
    await api_recorder(
        "PATCH", f"{MAPS}/a", {"metadata": {"finalizers": ["example.com/hold", "example.com/more"]}}, patch="merge"
    )
    await api_recorder("POST", MAPS, config("a"))
    await api_recorder("PATCH", f"{MAPS}/a", {"metadata": {"finalizers": []}}, patch="merge")
    await api_recorder("GET", f"{MAPS}/a")
    await api_recorder("POST", MAPS, config("b", finalizers=["no domain"]))


async def test_owners_take_their_own_with_them(api_recorder: Any) -> None:
    async def family(name: str) -> None:
        _, owner = await api_recorder.raw("POST", MAPS, config(name))
        ref = {"apiVersion": "v1", "kind": "ConfigMap", "name": name, "uid": owner["metadata"]["uid"]}
        status, _ = await api_recorder.raw("POST", MAPS, config(f"{name}-child", ownerReferences=[ref]))
        assert status == 201

    for policy in ("Background", "Foreground"):
        name = policy.lower()
        await family(name)
        await api_recorder("DELETE", f"{MAPS}/{name}", {"propagationPolicy": policy})
        await api_recorder.gone(f"{MAPS}/{name}")
        await api_recorder.gone(f"{MAPS}/{name}-child")
        api_recorder.note(f"{policy}: both are gone", True)
    await family("orphan")
    await api_recorder("DELETE", f"{MAPS}/orphan", {"propagationPolicy": "Orphan"})
    await api_recorder.gone(f"{MAPS}/orphan")
    await api_recorder("GET", f"{MAPS}/orphan-child", only="metadata.ownerReferences")
    await api_recorder("DELETE", f"{MAPS}/orphan-child", {"propagationPolicy": "Sideways"})


async def test_a_namespace_ends(api_recorder: Any) -> None:
    space = "/api/v1/namespaces/{ns}-x"
    maps = f"{space}/configmaps"
    await api_recorder("POST", "/api/v1/namespaces", {"metadata": {"name": "{ns}-x"}})
    await api_recorder("POST", "/api/v1/namespaces", {"metadata": {"name": "{ns}-x"}})
    await api_recorder.raw("POST", maps, config("a"))
    await api_recorder.raw("POST", maps, config("held", finalizers=["example.com/hold"]))
    await api_recorder("DELETE", space, only="status.phase")
    await api_recorder("POST", maps, config("late"))
    await api_recorder.gone(f"{maps}/a")

    def told(_: int, found: Any) -> bool:
        kinds = {c["type"]: c["status"] for c in found["status"].get("conditions") or ()}
        return kinds.get("NamespaceFinalizersRemaining") == "True"

    found = await api_recorder.until(space, told)
    for condition in found["status"]["conditions"]:
        if condition["type"] in {"NamespaceContentRemaining", "NamespaceFinalizersRemaining"}:
            condition.pop("lastTransitionTime")
            api_recorder.note(condition["type"], condition)
    await api_recorder("PATCH", f"{maps}/held", {"metadata": {"finalizers": None}}, patch="merge", only="metadata.name")
    await api_recorder.gone(space)
    api_recorder.note("gone", True)
    await api_recorder("DELETE", "/api/v1/namespaces/default")
    await api_recorder("DELETE", space)


async def test_a_pod_waits_for_its_kubelet(api_recorder: Any) -> None:
    pod = {"metadata": {"name": "p"}, "spec": {"nodeName": "nowhere", "containers": [{"name": "c", "image": "a"}]}}
    await api_recorder("POST", f"{CORE}/pods", pod, only="metadata.name")
    marked = await api_recorder("DELETE", f"{CORE}/pods/p", only="metadata.deletionGracePeriodSeconds")
    api_recorder.note("it is marked", sorted(marked["metadata"]))
    await api_recorder(
        "DELETE", f"{CORE}/pods/p", {"gracePeriodSeconds": 0}, only="metadata.deletionGracePeriodSeconds"
    )
    await api_recorder.gone(f"{CORE}/pods/p")
    unplaced = {
        "metadata": {"name": "q"},
        "spec": {"schedulerName": "nobody", "containers": [{"name": "c", "image": "a"}]},
    }
    await api_recorder("POST", f"{CORE}/pods", unplaced, only="metadata.name")
    await api_recorder("DELETE", f"{CORE}/pods/q", only="metadata.name")
    await api_recorder("GET", f"{CORE}/pods/q")
