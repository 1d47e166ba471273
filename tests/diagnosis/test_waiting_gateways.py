"""HAProxy Ingress crashes while its load balancer is pending."""

import pytest

from tests.diagnosis.reported import builders as build
from tests.diagnosis.reported.collection import collect
from tests.diagnosis.reported.fault import RecordedFault
from tests.diagnosis.snapshot_builders import apply_rules

LOGS = [
    "unable to parse static config: service '&Service{ObjectMeta:{gateway  org},Spec:ServiceSpec{Type:LoadBalancer,},}' "
    "does not (yet) have ingress points",
    "F1230 04:20:01.000000       7 launch.go:456] service org/gateway does not (yet) have ingress points",
]


def find_problems(line, service):
    given = build.crashing_pod(line)
    (pod,) = given["objects"]["Pod"]
    pod["spec"]["containers"][0]["image"] = "quay.io/jcmoraisjr/haproxy-ingress:v0.16.1"
    pod["metadata"]["labels"] = {"app": "gateway"}
    service = {**service, "spec": {**service["spec"], "selector": {"app": "gateway"}}}
    objects = build.merge(given["objects"], {"Service": [service]})
    (cluster,) = collect([RecordedFault("", "", "", "", "", objects, logs=given["logs"])])[0].snapshot.clusters
    return apply_rules(cluster, frozenset())


def find_crash(line):
    (finding,) = [each for each in find_problems(line, build.SERVED_GATEWAY) if each.kind == "Pod"]
    return finding


@pytest.mark.parametrize("line", LOGS)
def test_pending_load_balancer_is_the_only_finding(line):
    assert [finding.code for finding in find_problems(line, build.PENDING_GATEWAY)] == ["SVC-LBPEND"]


@pytest.mark.parametrize("line", LOGS)
def test_crash_from_before_the_address_does_not_end_a_deployment(line):
    finding = find_crash(line)
    assert finding.cause == "The gateway exited because its load balancer had no address yet. It has one now."
    assert not finding.terminal


def test_other_crashes_keep_their_message():
    assert "odd state" in find_crash("fatal error: odd state").cause
