"""Builds the discovery documents for groups, versions and resources, in both aggregated and unaggregated form."""

from __future__ import annotations

from bevel_tui.records.objects import Object
from bevel_tui.sandbox.apiserver.kinds import Kind, KindTable

AGGREGATED = "application/json;g=apidiscovery.k8s.io;v={version};as=APIGroupDiscoveryList"
#: the semver build metadata makes `kubectl version` show that the cluster is simulated
GIT_VERSION = "v1.34.2+simulated"


def version_info() -> dict[str, object]:
    """Return the response for /version."""
    return {
        "major": "1",
        "minor": "34",
        "emulationMajor": "1",
        "emulationMinor": "34",
        "minCompatibilityMajor": "1",
        "minCompatibilityMinor": "33",
        "gitVersion": GIT_VERSION,
        "gitCommit": "0" * 40,
        "gitTreeState": "clean",
        "buildDate": "2025-11-12T00:00:00Z",
        "goVersion": "go1.24.9",
        "compiler": "gc",
        "platform": "linux/amd64",
    }


def aggregated_discovery(kinds: KindTable, api_version: str, *, core: bool) -> dict[str, object]:
    """Return the APIGroupDiscoveryList (v2 or v2beta1) for /api if `core` is set, otherwise for /apis."""
    items = []
    for group, versions in kinds.group_versions().items():
        if (group == "") != core:
            continue
        version_entries = [
            {"version": v, "resources": [*map(_describe_resource, kinds.in_version(group, v))], "freshness": "Current"}
            for v in versions
        ]
        meta: dict[str, object] = {"name": group, "creationTimestamp": None} if group else {"creationTimestamp": None}
        items.append({"metadata": meta, "versions": version_entries})
    return {
        "kind": "APIGroupDiscoveryList",
        "apiVersion": f"apidiscovery.k8s.io/{api_version}",
        "metadata": {},
        "items": items,
    }


def _describe_resource(kind: Kind) -> dict[str, object]:
    def with_version(entry: Object) -> dict[str, object]:
        response = entry["responseKind"]
        if not response.get("version"):
            response = {"group": kind.group, "version": kind.version, "kind": response["kind"]}
        return {**entry, "responseKind": response}

    entry = with_version(kind.discovery)
    entry.pop("subresources", None)
    subresources = kind.discovery.get("subresources")
    if subresources:
        entry["subresources"] = [*map(with_version, subresources)]
    return entry


def legacy_versions(address: str) -> dict[str, object]:
    """Return the unaggregated response for /api."""
    return {
        "kind": "APIVersions",
        "versions": ["v1"],
        "serverAddressByClientCIDRs": [{"clientCIDR": "0.0.0.0/0", "serverAddress": address}],
    }


def list_groups(kinds: KindTable) -> dict[str, object]:
    """Return the unaggregated response for /apis."""
    group_entries = [_build_group(name, versions) for name, versions in kinds.group_versions().items() if name]
    return {"kind": "APIGroupList", "apiVersion": "v1", "groups": group_entries}


def describe_group(kinds: KindTable, name: str) -> dict[str, object] | None:
    """Return the response for /apis/<group>, or None if the group does not exist."""
    versions = kinds.group_versions().get(name)
    return {"kind": "APIGroup", "apiVersion": "v1", **_build_group(name, versions)} if versions and name else None


def _build_group(name: str, versions: list[str]) -> dict[str, object]:
    version_entries = [{"groupVersion": f"{name}/{v}", "version": v} for v in versions]
    return {"name": name, "versions": version_entries, "preferredVersion": version_entries[0]}


def list_resources(kinds: KindTable, group_name: str, version_name: str) -> dict[str, object] | None:
    """Return the response for /apis/<group>/<version>, or None if that version is not served."""
    resource_entries: list[dict[str, object]] = []
    for kind in kinds.in_version(group_name, version_name):
        entry: dict[str, object] = {
            "name": kind.plural,
            "singularName": kind.discovery.get("singularResource", ""),
            "namespaced": kind.namespaced,
            "kind": kind.kind,
            "verbs": sorted(kind.verbs),
        }
        for key in ("shortNames", "categories"):
            if kind.discovery.get(key):
                entry[key] = kind.discovery[key]
        resource_entries.append(entry)
        for sub in kind.discovery.get("subresources", ()):
            sub_entry = {
                "name": f"{kind.plural}/{sub['subresource']}",
                "singularName": "",
                "namespaced": kind.namespaced,
                "kind": sub["responseKind"]["kind"],
                "verbs": sub["verbs"],
            }
            for key in ("group", "version"):
                if sub["responseKind"].get(key):
                    sub_entry[key] = sub["responseKind"][key]
            resource_entries.append(sub_entry)
    if not resource_entries:
        return None
    group_version = f"{group_name}/{version_name}" if group_name else version_name
    return {"kind": "APIResourceList", "apiVersion": "v1", "groupVersion": group_version, "resources": resource_entries}
