"""Under every fault of the sandbox, a first deployment names the cause before its time limit.

A fault that cannot stop a first deployment needs an entry in `EXCEPTIONS`.
"""

from __future__ import annotations

import pytest

from bevel_tui.clusters.stop_pause_retry import Cancellation
from bevel_tui.sandbox.faults.catalogue import BY_NAME
from tests.faults.first_runs import start_clusters
from tests.marks import repeat_except
from tests.virtual_clock import run_in_virtual_time

TIME_LIMIT = 150

#: The faults that are not tried, by reason. An entry is a fault, or a fault with one ledger.
EXCEPTIONS = {
    "it changes objects that only a deployed network has": (
        "certificate-expired", "helm-failed", "helm-killed", "ingress-backend", "ingress-class", "job-suspended",
        "scaled-down", "service-selector", "conversion-down", "definition-clash",
    ),
    "it changes a ledger that is already running": (
        "batch-timeout", "channel-unloaded", "dead-validator", "future-block", "gas-hog", "late-rounds", "machine-lost",
        "policy-typo", "state-dropped",
    ),
    "the deployment succeeds anyway": (
        "api-slow", "clock", "cluster-dns", "node-down", "node-network", "node-pressure", "pod-security",
    ),
    "the ledger does not have the affected program": ("starved/fabric",),
}  # fmt: skip
#: The faults that a deployment finds differently than `diagnose` does, and the code of the finding or of the result.
OTHER_CODES = {
    "api-down": "cluster-unreachable",
    "denied": "access-denied",
    "expired": "access-denied",
    "no-storage-class": "not-admitted",
    "cordoned": "POD-SCHED-CORDON",
    "webhook-down": "WL-CREATE",
    # The link test finds these before there is a node to trace.
    "partition": "NET-LINK",
    "one-way": "NET-LINK",
    "forwarder-down": "NET-LINK",
    "forwarder-wrong-port": "NET-LINK",
    "forwarder-proxy-protocol": "NET-LINK",
    "node-port-blocked": "NET-LINK",
    # The first node that is traced is a CA, which stops at the TLS handshake.
    "hung/fabric": "TLS-SERVED",
    "pod-network-split/fabric": "TLS-SERVED",
}
#: The faults that a step reports in its own event or error, and the words that name the cause there.
OTHER_WORDS = {
    "record-missing": "no such name",
    "record-wrong": "127.101.250.250",
    "external-dns-missing": "external-dns is not running",
    "namespace-stuck": "because it is being terminated",
    "rights": 'cannot list resource "services"',
}
#: The faults that need more than the smallest network, which has one cluster.
BESU_NETWORKS = {"partition": "two-clusters", "one-way": "two-clusters", "starved": "validators"}
FABRIC_NETWORKS = {"partition": "fabric", "one-way": "fabric"}
#: Fabric gets every fault, and Besu only those that are found through the ledger's own nodes, routes and connections.
BESU_FAULTS = (
    "image-missing", "crash", "init-crash", "provisioner", "volume-lost", "load-balancer", "record-wrong", "partition",
    "one-way", "forwarder-down", "forwarder-wrong-port", "forwarder-proxy-protocol", "node-port-blocked",
    "pod-network-split", "hung", "starved",
)  # fmt: skip
#: One fault for each way in which a run finds a cause. `tests/diagnosis` has a recording for the rules of the others.
ALWAYS_WITH_FABRIC = (
    "image-missing", "crash", "role-missing", "provisioner", "load-balancer", "record-wrong", "forwarder-proxy-protocol",
    "hung", "namespace-stuck", "quota", "security-constraint", "webhook-denies", "webhook-down", "rights",
)  # fmt: skip

_EXCEPTED = {entry for entries in EXCEPTIONS.values() for entry in entries}
CASES = [
    *((name, "fabric") for name in BY_NAME if _EXCEPTED.isdisjoint({name, f"{name}/fabric"})),
    *((name, "besu") for name in BESU_FAULTS),
]
ALWAYS = [(name, "fabric") for name in ALWAYS_WITH_FABRIC]


def test_tables_name_only_existing_faults():
    assert {entry.partition("/")[0] for entry in (*_EXCEPTED, *OTHER_CODES, *OTHER_WORDS)} <= BY_NAME.keys()


def test_every_fault_is_tried_unless_it_is_an_exception():
    assert {name for name, _ in CASES} == BY_NAME.keys() - _EXCEPTED


def names_cause(event, fault, ledger):
    if fault in OTHER_WORDS:
        return OTHER_WORDS[fault] in " ".join((getattr(event, "error", None) or "", *getattr(event, "waiting_for", ())))
    code = OTHER_CODES.get(f"{fault}/{ledger}") or OTHER_CODES.get(fault, BY_NAME[fault].code)
    if event.type == "finding-raised":
        return event.finding.code == code and bool(event.finding.remedy)
    return event.type == "run-finished" and event.code == code


@pytest.mark.sandbox
@pytest.mark.parametrize(("fault", "ledger"), repeat_except(CASES, *ALWAYS))
def test_first_deployment_names_the_cause(tmp_path, fault, ledger):
    network = BESU_NETWORKS.get(fault, "gateway") if ledger == "besu" else FABRIC_NETWORKS.get(fault, "small-fabric")
    cancel = Cancellation()
    explanations = []

    async def stop_at_cause(event):
        if not cancel.expired and names_cause(event, fault, ledger):
            explanations.append(event)
            cancel.request()
            cancel.request()

    async def deploy():
        async with start_clusters(tmp_path, network, fault) as user:
            if fault == "external-dns-missing":
                user.edit_preset(dns={"mode": "external-dns"})
            return await user.follow_deployment(stop_at_cause, cancel=cancel, timeout=TIME_LIMIT)

    events = run_in_virtual_time(deploy())
    assert explanations, events[-1]
