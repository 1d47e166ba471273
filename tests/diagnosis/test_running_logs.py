"""Lines of a running node that are no problem, or no longer one."""

import pytest

from bevel_tui.diagnosis.diagnose import diagnose
from tests.diagnosis.reported import builders


@pytest.mark.parametrize(
    ("host", "ready_seconds", "codes"),
    [
        ("node.org", 240, []),
        ("node.org.svc.cluster.local", 240, []),
        ("node.org", 780, ["POD-RESOLVE"]),
        ("missing.org", 240, ["POD-RESOLVE"]),
        ("node.org.example.test", 240, ["POD-RESOLVE"]),
    ],
)
def test_lookup_before_a_service_had_a_ready_pod_is_ignored(host, ready_seconds, codes):
    """Real Fabric 2.5 peers log this line in the first half minute after each start."""
    line = f'DEBU [grpc] {{IDLE connection error: desc = "transport: Error while dialing dial tcp: lookup {host} on 10.96.0.10:53: no such host"}}'
    objects = builders.running_pod()
    objects["Pod"][0]["status"]["conditions"][-1]["lastTransitionTime"] = builders.time_ago(ready_seconds)
    findings = diagnose(builders.snapshot_of(logs=(line,), **objects)).findings
    assert [finding.code for finding in findings] == codes
