"""Which changes of an installed object count."""

from __future__ import annotations

from typing import Any

from bevel_tui.operations.watch.changed_objects import compare_objects, find_additions, has_manual_image


def _edited(fields: dict[str, Any], manager: str = "kubectl-edit") -> dict[str, Any]:
    return {"managedFields": [{"manager": manager, "fieldsV1": fields}]}


def test_data_that_people_added_counts() -> None:
    wanted = {"data": {"a": "1"}}
    fields = {"f:data": {"f:a": {}, "f:b": {}}}
    live = {"data": {"a": "1", "b": "2"}, "metadata": _edited(fields)}
    assert list(compare_objects("ConfigMap", wanted, live)) == []
    assert list(find_additions("ConfigMap", wanted, live)) == ["b (added)"]
    assert list(find_additions("ConfigMap", wanted, {**live, "metadata": _edited(fields, "kubectl-create")})) == []


def test_an_added_environment_variable_counts() -> None:
    container = {"name": "peer", "env": [{"name": "A", "value": "1"}]}
    wanted = {"spec": {"template": {"spec": {"containers": [container]}}}}
    variables = {'k:{"name":"A"}': {".": {}, "f:value": {}}, 'k:{"name":"B"}': {".": {}, "f:name": {}, "f:value": {}}}
    fields = {"f:spec": {"f:template": {"f:spec": {"f:containers": {'k:{"name":"peer"}': {"f:env": variables}}}}}}
    assert list(find_additions("StatefulSet", wanted, {"metadata": _edited(fields, "kubectl-set")})) == [
        "template.spec.containers.peer.env.B (added)"
    ]


def test_an_image_set_by_hand_is_known_from_the_watch() -> None:
    fields = {"f:spec": {"f:template": {"f:spec": {"f:containers": {'k:{"name":"node"}': {"f:image": {}}}}}}}
    managers = {"kubectl-set": True, "helm": False, "kubectl-rollout": False}
    assert {manager: has_manual_image({"metadata": _edited(fields, manager)}) for manager in managers} == managers
