"""Which nodes a backup of volumes stops."""

from __future__ import annotations

from typing import Any

from bevel_tui.operations.backup.decide.decide_volumes import list_volume_nodes
from bevel_tui.records.objects import Workload


def deployment(name: str, *volumes: dict[str, Any]) -> Workload:
    labels = {"app": name}
    pod = {"containers": [{"name": "main", "image": "image"}], "volumes": list(volumes)}
    return Workload(
        {
            "apiVersion": "apps/v1",
            "kind": "Deployment",
            "metadata": {"name": name, "namespace": "default"},
            "spec": {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}},
        }
    )


def test_releases_without_volumes_keep_running() -> None:
    with_volume = deployment("cli", {"name": "v", "persistentVolumeClaim": {"claimName": "files"}})
    nodes = list_volume_nodes("org", "east", "default", [deployment("chaincode"), with_volume], ())
    assert [(node.release, node.claims) for node in nodes] == [("cli", ("files",))]
