"""Builds small networks with pod settings, and finds the releases, pods and containers in their plans."""

from __future__ import annotations

from typing import Any

import yaml

from bevel_tui.network.load import parse
from bevel_tui.network.model import Network
from bevel_tui.plan.build import build
from bevel_tui.plan.chart_manifests import manifests
from bevel_tui.platforms.common.pod_policy import WORKLOADS
from bevel_tui.records.steps import ReleaseStep

NODES = {
    "fabric": ({"orderers": 3, "peers": 1}, {"peers": 1}),
    "besu": ({"validators": 4, "members": 1}, {"members": 1}),
    "quorum": ({"validators": 4, "members": 1}, {"members": 1}),
}
MIRROR = "registry.example.test/ledger"


def make_document(kind: str = "fabric", cluster: dict[str, Any] | None = None, **more: Any) -> dict[str, Any]:
    return {
        "apiVersion": "bevel-tui/v1",
        "kind": "Network",
        "name": "corp",
        "defaults": 2026,
        "platform": {"type": kind},
        "gateway": {"type": "haproxy" if kind == "fabric" else "ambassador"},
        "clusters": [{"name": "east", "context": "east", "domain": "east.example.test", **(cluster or {})}],
        "organizations": [
            {"name": name, "cluster": "east", "namespace": name, kind: nodes}
            for name, nodes in zip(("one", "two"), NODES[kind], strict=True)
        ],
        **more,
    }


def make_network(kind: str = "fabric", cluster: dict[str, Any] | None = None, **more: Any) -> Network:
    return parse(yaml.safe_dump(make_document(kind, cluster, **more)))


def list_releases(network: Network) -> list[ReleaseStep]:
    return [step for step in build(network).steps if isinstance(step, ReleaseStep)]


def find_objects(network: Network, *kinds: str) -> dict[str, Any]:
    """Objects by ``namespace/name``."""
    return {
        f"{step.namespace}/{manifest['metadata']['name']}": manifest
        for step in list_releases(network)
        for manifest in manifests(step)
        if manifest["kind"] in kinds
    }


def find_pods(network: Network) -> dict[str, Any]:
    return {name: workload["spec"]["template"] for name, workload in find_objects(network, *WORKLOADS).items()}


def list_containers(pod: Any) -> list[Any]:
    return [*(pod["spec"].get("initContainers") or ()), *pod["spec"]["containers"]]


def is_restricted(pod: Any) -> bool:
    contexts = [
        {**pod["spec"].get("securityContext", {}), **one.get("securityContext", {})} for one in list_containers(pod)
    ]
    return all(
        context.get("runAsNonRoot")
        and context.get("runAsUser") != 0
        and context["seccompProfile"] == {"type": "RuntimeDefault"}
        and context["allowPrivilegeEscalation"] is False
        and context["capabilities"] == {"drop": ["ALL"]}
        for context in contexts
    )


def make_chaincodes(env, role_env=None, **fields):
    chaincodes = [
        {"name": "asset", "external": {"image": "example.test/asset:1"}, "env": env, **fields},
        {"name": "other", "external": {"image": "example.test/other:1"}},
    ]
    pods = {"roles": {"chaincode": {"env": role_env}}} if role_env else {}
    return make_network(platform={"type": "fabric", "chaincodes": chaincodes}, pods=pods)
