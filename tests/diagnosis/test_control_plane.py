"""The logs of the control plane explain objects that wait for it, although its pods are ready."""

import pytest

from tests.diagnosis.reported import builders as build
from tests.diagnosis.root_causes import describe_cluster

NO_LEASE = "error retrieving resource lock kube-system/leader: Unauthorized"
NO_LIST = "failed to list *core.Secret: odd key"


def build_unseen_pod():
    return {"Pod": [{"metadata": build.make_metadata("node-0"), "spec": {}, "status": {"phase": "Pending"}}]}


def build_workload_without_pods():
    objects = {**build.running_pod(), "Pod": []}
    objects["EndpointSlice"][0]["endpoints"] = []
    return objects


def build_unmounted_secret():
    return build.pod_with_warning("FailedMount", "failed to sync secret cache: timed out waiting for the condition")


@pytest.mark.parametrize(
    ("build_objects", "component", "error", "is_cause"),
    [
        (build_unseen_pod, "kube-scheduler", NO_LEASE, True),
        (build_unseen_pod, "kube-scheduler", "odd metric", False),
        (build_unseen_pod, "kube-controller-manager", NO_LEASE, False),
        (build_workload_without_pods, "kube-controller-manager", NO_LEASE, True),
        (build_unmounted_secret, "kube-apiserver", NO_LIST, True),
        (build.running_pod, "kube-apiserver", NO_LIST, False),
    ],
)
def test_control_plane_error_explains_what_waits_for_it(build_objects, component, error, is_cause):
    (pod,) = build.cluster_component(component, "kube-system", component)["Pod"]
    pod["metadata"] = build.make_metadata(f"{component}-control-1", "kube-system", labels={"component": component})
    logs = {f"kube-system/{component}-control-1/{component}": (f"E1231 23:59:44.418822 1 main.go:1] {error}",)}
    assert (error in describe_cluster(build.merge(build_objects(), {"Pod": [pod]}), logs=logs)) == is_cause
