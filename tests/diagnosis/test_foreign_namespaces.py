"""The watch keeps the objects in other namespaces that the rules need."""

import pytest

from bevel_tui.operations.watch.cluster_feed import _affects_others
from bevel_tui.records.objects import KubeObject


@pytest.mark.parametrize("namespace", ["monitoring", "kube-system"])
@pytest.mark.parametrize(("kind", "is_kept"), [("Prometheus", True), ("ServiceMonitor", False)])
def test_prometheus_is_seen_in_any_namespace(namespace, kind, is_kept):
    assert _affects_others(KubeObject({"kind": kind, "metadata": {"name": "main", "namespace": namespace}})) == is_kept
