"""A backup stops no node that Argo CD or Flux is set to start again."""

import pytest

from bevel_tui.backup.decide.restarting_tools import find_restarting_tool
from bevel_tui.backup.decide.volume_nodes import VolumeNode
from bevel_tui.kubernetes_objects.argocd import TRACKING
from bevel_tui.plan.observed.installed_values import FLUX_NAME
from bevel_tui.plan.observed.observed_state import ObjectList, ObservedState
from bevel_tui.records.objects import Workload

ARGO = ({"annotations": {TRACKING: "ledger:apps/StatefulSet:shop/peer0"}}, ("argoproj.io/v1alpha1", "Application"))
FLUX = ({"labels": {FLUX_NAME: "ledger"}}, ("helm.toolkit.fluxcd.io/v2", "HelmRelease", "shop"))


@pytest.mark.parametrize(
    ("tool", "spec", "expected"),
    [
        (ARGO, {"syncPolicy": {"automated": {"selfHeal": True}}}, "Argo CD's Application ledger"),
        (ARGO, {"syncPolicy": {"automated": {"selfHeal": True, "enabled": False}}}, ""),
        (ARGO, {"syncPolicy": {"automated": {}}}, ""),
        (FLUX, {"driftDetection": {"mode": "enabled"}}, "Flux's HelmRelease ledger"),
        (FLUX, {"driftDetection": {"mode": "enabled"}, "suspend": True}, ""),
        (FLUX, {}, ""),
    ],
)
def test_only_a_tool_that_corrects_drift_is_named(tool, spec, expected):
    metadata, listing = tool
    workload = Workload({"kind": "StatefulSet", "metadata": {"name": "peer0", **metadata}})
    node = VolumeNode("east", "shop", "shop", "peer0", "", (workload,), ())
    answers = {ObjectList("east", *listing): ({"metadata": {"name": "ledger"}, "spec": spec},)}
    assert find_restarting_tool(ObservedState("trade", answers=answers), node) == expected
