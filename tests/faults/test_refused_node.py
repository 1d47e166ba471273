"""Kubernetes refuses the hook that creates a Besu node's key, while the Job `announce-nodes` is already waiting for it."""

import pytest

from bevel_tui import api
from bevel_tui.clusters.options import RunOptions
from bevel_tui.network.load import parse
from bevel_tui.sandbox.apiserver.errors import ApiRefusal
from bevel_tui.sandbox.faults.cluster_faults import intercept_requests
from bevel_tui.sandbox.process import ClusterSpec, serve
from tests.deployed import HELM_PROCESSES, SPEED
from tests.virtual_clock import in_virtual_time

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(300)]

PRESET = """
apiVersion: bevel-tui/v1
kind: Network
name: refused
platform: {type: besu}
gateway: {type: none}
clusters: [{name: east, context: bevel-east}]
organizations:
  - {name: alpha, cluster: east, besu: {validators: 1, members: 0}}
  - {name: beta, cluster: east, besu: {validators: 0, members: 1}}
"""


def refuse_key_hook(sandbox, node):
    def refuse(request):
        if request.method == "PATCH" and request.path.endswith(f"/jobs/besu-node-{node}-pre-install-hook"):
            raise ApiRefusal(403, "a policy forbids this Job", reason="Forbidden")

    return intercept_requests(sandbox.clusters["bevel-east"], refuse)


def build_options(sandbox):
    return RunOptions(kubeconfig=str(sandbox.kubeconfig), journal=False, helm_processes=HELM_PROCESSES, check=False)


@in_virtual_time
async def test_the_run_ends_with_one_failure_and_the_next_one_succeeds(tmp_path):
    async with serve([ClusterSpec("bevel-east")], speed=SPEED, state_dir=tmp_path) as sandbox:
        allow_hook = refuse_key_hook(sandbox, "validator-1")
        events = [event async for event in api.deploy(parse(PRESET), build_options(sandbox))]
        finished = {event.step: event for event in events if event.type == "step-finished"}
        failures = [name for name, event in finished.items() if event.outcome in ("failed", "timed-out")]
        assert failures == ["east/alpha-bes/validator-1"]
        announcement = finished["east/alpha-bes/announce-nodes"]
        assert (announcement.outcome, announcement.reason) == ("skipped", f"needs {failures[0]}")
        assert events[-1].exit_code == 1
        assert events[-1].duration < 120

        await allow_hook()
        events = [event async for event in api.deploy(parse(PRESET), build_options(sandbox))]
        assert events[-1].exit_code == 0, events[-1]
