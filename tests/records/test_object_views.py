"""Views read omitted and null fields as empty values, and never copy the JSON."""

import pytest

from bevel_tui.records.objects import JsonView, KubeEvent, KubeObject, Pod, Workload
from bevel_tui.records.snapshot import ClusterSnapshot


@pytest.mark.parametrize(
    "json",
    [
        pytest.param(None, id="no-object"),
        pytest.param({}, id="empty-object"),
        pytest.param({"metadata": None, "spec": None, "status": "Failure"}, id="null-fields"),
    ],
)
def test_missing_and_null_fields_read_as_empty(json):
    pod = Pod(json)
    assert (pod.name, pod.namespace, pod.labels, pod.all_statuses, pod.created_at) == ("", None, {}, (), None)
    assert not pod.status and not pod.owner and not pod.is_ready and not pod.condition("Ready").is_false


def test_a_view_of_a_view_wraps_the_same_json():
    json = {"metadata": {"name": "peer0"}}
    assert Pod(KubeObject(json)).json is json
    assert Pod(json) == json


def test_zero_differs_from_a_missing_number():
    assert Workload({"spec": {"replicas": 0}}).replicas == 0
    assert Workload({"spec": {}}).replicas == 1  # the default in Kubernetes
    assert JsonView({"port": 0}).text("port") == "0"


def test_owner_is_the_reference_marked_as_controller():
    owners = [{"kind": "ConfigMap", "name": "a"}, {"kind": "Job", "name": "b", "controller": True}]
    assert Pod({"metadata": {"ownerReferences": owners}}).owner.name == "b"


def test_owner_falls_back_to_a_reference_that_is_not_a_controller():
    assert Pod({"metadata": {"ownerReferences": [{"kind": "ConfigMap", "name": "a"}]}}).owner.name == "a"


def test_event_series_overrides_the_count_and_last_timestamp():
    series = {"count": 7, "lastObservedTime": "1970-01-01T00:01:00Z"}
    event = KubeEvent({"count": 2, "lastTimestamp": "1970-01-01T00:00:10Z", "series": series})
    assert (event.count, event.last_seen_at) == (7, 60)  # seconds since 1970


def test_a_snapshot_gives_one_view_for_each_object():
    json = {"metadata": {"name": "p", "namespace": "n"}, "status": {"containerStatuses": [{"restartCount": 3}]}}
    snapshot = ClusterSnapshot("east", 0, {"Pod": (json,)})
    assert snapshot.find("Pod", "n", "p") is snapshot.of("Pod")[0]
    assert snapshot.of("Pod")[0].statuses[0].restarts == 3
