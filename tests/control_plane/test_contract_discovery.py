"""Contract: where the API serves what, so that every client finds its way. Answers in ``answers/``."""

from __future__ import annotations

from typing import Any

from bevel_tui.kubernetes_objects import kinds

#: groups that a gateway or a GitOps engine brings along
BROUGHT = ("getambassador.io", "helm.toolkit.fluxcd.io")


async def test_the_kinds_that_we_use_are_served_where_we_look(api_recorder: Any) -> None:
    for group_version, table in kinds._GROUPS.items():
        if group_version.startswith(BROUGHT):
            continue
        _, found = await api_recorder.raw("GET", kinds.url_prefix(group_version))
        served = {(r["kind"], r["name"], r["namespaced"]) for r in found["resources"]}
        assert {(kind, r.plural, r.namespaced) for kind, r in table.items()} <= served
        names = {resource.plural for resource in table.values()}
        for entry in sorted(found["resources"], key=lambda r: r["name"]):
            if entry["name"].partition("/")[0] in names and entry["name"].partition("/")[2] in {"", "status", "log"}:
                entry.pop("storageVersionHash", None)
                entry.pop("categories", None)
                api_recorder.note(f"{group_version} {entry['name']}", entry)


async def test_the_list_of_groups(api_recorder: Any) -> None:
    _, core = await api_recorder.raw("GET", "/api")
    api_recorder.note("core", {key: core[key] for key in ("kind", "versions")})
    _, groups = await api_recorder.raw("GET", "/apis")
    wanted = {version.partition("/")[0] for version in kinds._GROUPS} - {"v1", *BROUGHT}
    for group in sorted(groups["groups"], key=lambda g: g["name"]):
        if group["name"] in wanted:
            api_recorder.note(group["name"], group["preferredVersion"])
    aggregated = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"
    _, found = await api_recorder.raw("GET", "/apis", headers={"Accept": aggregated})
    api_recorder.note("aggregated", [found["kind"], found["apiVersion"]])
    _, found = await api_recorder.raw("GET", "/version")
    api_recorder.note("version", sorted(set(found) & {"major", "minor", "gitVersion", "platform"}))


async def test_custom_kinds_come_and_go(api_recorder: Any) -> None:
    crds = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
    name = f"things.{api_recorder.namespace}.example.com"
    schema = {"type": "object", "properties": {"spec": {"type": "object", "required": ["size"], "properties": {
        "size": {"type": "integer", "minimum": 1}, "colour": {"type": "string", "default": "red"}}}}}  # fmt: skip
    body = {
        "metadata": {"name": name},
        "spec": {
            "group": "{ns}.example.com", "scope": "Namespaced", "names": {"kind": "Thing", "plural": "things"},
            "versions": [{"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": schema}}],
        },
    }  # fmt: skip
    things = "/apis/{ns}.example.com/v1/namespaces/{ns}/things"
    status, _ = await api_recorder.raw("GET", things)
    api_recorder.note("before", status)
    await api_recorder("POST", crds, body)

    def established(_: int, found: Any) -> bool:
        return any(
            c["type"] == "Established" and c["status"] == "True"
            for c in found.get("status", {}).get("conditions") or ()
        )

    await api_recorder.until(f"{crds}/{name}", established)
    await api_recorder.until("/apis/{ns}.example.com/v1", lambda status, _: status == 200)
    await api_recorder.until(things, lambda status, _: status == 200)
    thing: dict[str, Any] = {
        "apiVersion": "{ns}.example.com/v1",
        "kind": "Thing",
        "metadata": {"name": "a"},
        "spec": {"size": 1},
    }
    await api_recorder("POST", things, thing)
    await api_recorder("POST", things, {**thing, "metadata": {"name": "b"}, "spec": {"size": 0}})
    await api_recorder("POST", things, {**thing, "metadata": {"name": "b"}, "spec": {}})
    await api_recorder("POST", things, {**thing, "metadata": {"name": "b"}, "spec": {"size": "x"}})
    await api_recorder(
        "POST", things, {**thing, "metadata": {"name": "b"}, "spec": {"size": 1, "odd": 1}}, fieldValidation="Strict"
    )
    await api_recorder("PATCH", f"{things}/a", {"spec": {"size": 2}}, patch="merge")
    await api_recorder("PATCH", f"{things}/a", {"spec": {"size": 2}}, patch="strategic")
    await api_recorder("DELETE", f"{crds}/{name}", only="metadata.name")
    await api_recorder.gone(f"{crds}/{name}")
    await api_recorder.until(things, lambda status, _: status == 404)
    api_recorder.note("after", 404)
