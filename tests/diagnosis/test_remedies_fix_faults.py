"""Each proposed command that acts has a fault in `broken_networks.py`, where `benchmarks/diagnosis_quality.py` types it."""

from __future__ import annotations

from tests.diagnosis.broken_networks import MANUAL_FAULTS
from tests.diagnosis.known_findings import list_known_findings, shares_findings

#: the code whose command ends each fault
TYPED = {
    "tls-ends-at-the-gateway": "CHANGED",
    "tls-ends-at-another-gateway": "GW-ROUTE",
    "route-to-another-orderer": "CHANGED",
    "route-of-another-class": "CHANGED",
    "route-deleted": "HELM-GONE",
    "service-of-other-pods": "CHANGED",
    "peer-scaled-to-nothing": "WL-ZERO",
    "orderers-cut-off": "NET-POLICY",
    "nodes-cordoned": "NODE-CORDONED",
    "quota-of-no-pods": "QUOTA",
    "host-taken-by-an-older-route": "GW-CONFLICT",
    "job-suspended": "JOB-SUSPENDED",
    "chaincode-scaled-to-nothing": "WL-ZERO",
    "webhook-of-removed-software": "WH-DOWN",
    "namespace-restricts-pods": "POD-SECURITY",
    "claim-deleted-while-its-pod-waits": "PVC-MISSING",
    "volume-kept-for-a-deleted-claim": "PVC-RELEASED",
    "volume-held-by-a-copy": "POD-ATTACH",
    "volume-full": "PVC-FULL",
    "priority-class-missing": "WL-CREATE",
    "openshift-constraint": "POD-SCC",
    "policy-without-names": "NET-EGRESS",
    "release-uninstalled": "HELM-MISSING",
    "helm-timed-out": "HELM-FAILED",
    "helm-killed": "HELM-PENDING",
    "pod-evicted": "POD-EVICT",
    "pod-rejected": "POD-STATE",
    "job-held-by-a-sidecar": "JOB-HELD",
    "registry-not-trusted": "POD-IMG-TRUST",
    "disk-slow": "POD-CFG",
    "mounted-file-gone": "POD-START",
    "ends-without-an-error": "POD-CRASH",
    "heap-too-small": "POD-HEAP",
    "peer-without-a-record": "POD-RESOLVE",
    "account-without-a-permission": "POD-RBAC",
    "votes-missing": "LEDGER-FINAL",
}
#: codes whose commands act and are typed nowhere
NOT_TYPED = {
    "RUN-FAILED",  # its command is that of HELM-MISSING
    "POD-HUNG",  # these two need a whole ledger: tests/sandbox/test_partition.py
    "LEDGER-ROUNDS",
    "LEDGER-ISOLATED",  # its command is that of POD-HUNG
    "LEDGER-MESH",  # its command is that of POD-HUNG
    "LEDGER-TURNS",  # tests/remedies/test_every_fault.py pastes its vote
    "LEDGER-CHANNEL",  # its command is a plain deployment
    "CHANGES-PENDING",  # its command is a plain deployment: tests/operations/deploy/absence runs it
    "FAB-NOT-APPROVED",  # its command is a deployment: tests/operations/deploy/chaincodes runs it
    "CHANGE-FAILED",  # tests/cli/test_rollback.py runs its rollback
    "LEDGER-DIFFERS",  # tests/remedies/test_differing_nodes.py follows its remedy
    "LEDGER-DISAGREES",
    "PVC-DELETED",  # tests/sequences/test_deleted_claims.py pastes its rescue
    "LEDGER-DATA",  # tests/sequences/test_known_damage.py acknowledges the loss
    "JOB-RESULT-GONE",  # tests/remedies/test_lost_objects.py follows its remedy
}


@shares_findings
def test_every_command_that_acts_is_typed() -> None:
    acting = {finding.code for finding in list_known_findings() if finding.effect != "reads" and finding.command}
    assert acting == {*(TYPED[fault.name] for fault in MANUAL_FAULTS if not fault.by_owner), *NOT_TYPED}
    assert list(TYPED) == [fault.name for fault in MANUAL_FAULTS]
