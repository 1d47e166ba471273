"""Under a fault of the sandbox, a first deployment names the cause before its time limit.

The cases are the ways in which a run finds a cause. `tests/remedies/test_every_fault.py` diagnoses every fault.
"""

from __future__ import annotations

import pytest

from bevel_tui.clusters.stop_pause_retry import Cancellation
from bevel_tui.sandbox.faults.catalogue import BY_NAME
from tests.faults.first_runs import start_clusters
from tests.marks import repeated
from tests.virtual_clock import run_in_virtual_time

TIME_LIMIT = 150

#: The faults that a deployment finds differently than `diagnose` does, and the code of the finding or of the result.
OTHER_CODES = {
    "cordoned": "POD-SCHED-CORDON",
    "webhook-down": "WL-CREATE",
    # The link test finds these before there is a node to trace.
    "partition": "NET-LINK",
    "forwarder-down": "NET-LINK",
    "forwarder-proxy-protocol": "NET-LINK",
    # The first node that is traced is a CA, which stops at the TLS handshake.
    "hung/fabric": "TLS-SERVED",
}
#: The faults that a step reports in its own event or error, and the words that name the cause there.
OTHER_WORDS = {
    "record-wrong": "127.101.250.250",
    "external-dns-missing": "external-dns is not running",
    "namespace-stuck": "because it is being terminated",
    "rights": 'cannot list resource "services"',
}
#: The faults that need more than the smallest network, which has one cluster.
BESU_NETWORKS = {"partition": "two-clusters", "starved": "validators"}
ALWAYS_WITH_FABRIC = (
    "image-missing", "crash", "role-missing", "provisioner", "load-balancer", "record-wrong", "forwarder-proxy-protocol",
    "hung", "namespace-stuck", "quota", "security-constraint", "webhook-denies", "webhook-down", "rights",
)  # fmt: skip
CASES = [
    *((fault, "fabric") for fault in ALWAYS_WITH_FABRIC),
    *(repeated(fault, "fabric") for fault in ("cordoned", "init-crash", "external-dns-missing", "forwarder-down")),
    # These are found through the ledger's own nodes, routes and connections.
    *(repeated(fault, "besu") for fault in ("crash", "partition", "pod-network-split", "hung", "starved")),
]


def names_cause(event, fault, ledger):
    if fault in OTHER_WORDS:
        return OTHER_WORDS[fault] in " ".join((getattr(event, "error", None) or "", *getattr(event, "waiting_for", ())))
    code = OTHER_CODES.get(f"{fault}/{ledger}") or OTHER_CODES.get(fault, BY_NAME[fault].code)
    if event.type == "finding-raised":
        return event.finding.code == code and bool(event.finding.remedy)
    return event.type == "run-finished" and event.code == code


@pytest.mark.sandbox
@pytest.mark.parametrize(("fault", "ledger"), CASES)
def test_first_deployment_names_the_cause(tmp_path, fault, ledger):
    network = BESU_NETWORKS.get(fault, "gateway") if ledger == "besu" else "small-fabric"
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
