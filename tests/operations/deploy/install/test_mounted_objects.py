"""Deleted objects whose files a running pod still has."""

from __future__ import annotations

from typing import Any

import pytest

from bevel_tui.plan.observed.mounted_objects import find_mounted
from bevel_tui.records.steps import ObjectRef, Produced

KEYS = Produced(ObjectRef("v1", "Secret", "node-keys", "ns"), ("nodekey", "nodekey.pub"), ("nodekey",))


def pod(state: str, volume: dict[str, Any], mount: dict[str, Any]) -> dict[str, Any]:
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": "node-0", "namespace": "ns"},
        "spec": {
            "volumes": [{"name": "keys", "secret": {"secretName": "node-keys", **volume}}],
            "containers": [{"name": "node", "volumeMounts": [{"name": "keys", "mountPath": "/keys/", **mount}]}],
        },
        "status": {"containerStatuses": [{"name": "node", "state": {state: {}}}]},
    }


@pytest.mark.parametrize(
    ("state", "volume", "mount", "paths"),
    [
        ("running", {}, {}, {"nodekey": "/keys/nodekey", "nodekey.pub": "/keys/nodekey.pub"}),
        ("running", {"items": [{"key": "nodekey", "path": "key"}]}, {}, {"nodekey": "/keys/key"}),
        ("running", {}, {"mountPath": "/key", "subPath": "nodekey"}, {"nodekey": "/key"}),
        ("running", {}, {"mountPath": "/key", "subPath": "nodekey.pub"}, None),
        ("terminated", {}, {}, None),
    ],
)
def test_all_private_keys_must_be_in_a_running_container(
    state: str, volume: dict[str, Any], mount: dict[str, Any], paths: dict[str, str] | None
) -> None:
    mounted = find_mounted("east", [pod(state, volume, mount)], KEYS)
    assert (mounted and dict(mounted.paths)) == paths


@pytest.mark.parametrize("is_kept", [True, False])
def test_a_config_map_is_recovered_if_it_is_ledger_data(is_kept: bool) -> None:
    node = pod("running", {}, {})
    node["spec"]["volumes"] = [{"name": "keys", "configMap": {"name": "peers"}}]
    mounted = find_mounted(
        "east", [node], Produced(ObjectRef("v1", "ConfigMap", "peers", "ns"), ("list",), keep=is_kept)
    )
    assert (mounted and dict(mounted.paths)) == ({"list": "/keys/list"} if is_kept else None)
