"""Faults that the sandbox can inject into Fabric releases, each with its expected diagnosis."""

from __future__ import annotations

from functools import partial

from bevel_tui.sandbox.ledgers.fabric.blocks import COUCHDB_PORT
from bevel_tui.sandbox.ledgers.fabric.lost_state import drop_database
from bevel_tui.sandbox.ledgers.fabric.outside_changes import change_when_deployed, mistype_batch_timeout, mistype_policy
from bevel_tui.sandbox.ledgers.fabric.unloaded_fault import UNLOADED_CHANNEL
from bevel_tui.sandbox.workloads.active_faults import FaultEffect
from bevel_tui.sandbox.workloads.fault import Fault, make_log_fault

FAULTS: tuple[Fault, ...] = (
    Fault("hung-couchdb", "POD-HUNG", "a Fabric peer's CouchDB hangs", FaultEffect("answer", ports=(COUCHDB_PORT,))),
    Fault(
        "batch-timeout",
        "LEDGER-SETTING",
        "a Fabric channel's batch timeout is set to 500m",
        scope="ledger",
        script=partial(change_when_deployed, mistype_batch_timeout),
    ),
    Fault(
        "policy-typo",
        "LEDGER-SETTING",
        "a chaincode's policy names an unknown MSP",
        scope="ledger",
        script=partial(change_when_deployed, mistype_policy),
    ),
    UNLOADED_CHANNEL,
    Fault(
        "state-dropped",
        "LEDGER-STATE",
        "a Fabric peer loses a chaincode's database",
        scope="ledger",
        script=partial(change_when_deployed, drop_database),
    ),
    make_log_fault(
        "ca-missing", "FAB-CA", "a Fabric Job has no CA certificate", "CA certs not found in Kubernetes secret"
    ),
    make_log_fault(
        "certificates-late",
        "FAB-CERTS",
        "a Fabric node never gets certificates",
        "Retry attempted 10 times, orderer certificates have not been obtained.",
    ),
    make_log_fault(
        "members-missing", "FAB-GENESIS", "the genesis Job can't find an MSP", "MSP Config absent in Kuberenetes"
    ),
    make_log_fault(
        "orderer-unreachable",
        "FAB-ORDERER",
        "an orderer cannot be reached",
        "Error: failed to create deliver client for orderer: orderer client failed to connect to orderer1.org.east.example.com:443: context deadline exceeded",
    ),
    make_log_fault(
        "channel-missing",
        "FAB-BLOCK",
        "a channel's block cannot be fetched",
        "Error: genesis block file not found open allchannel.block: no such file or directory",
    ),
    make_log_fault(
        "policy",
        "FAB-POLICY",
        "a channel's policies reject an update",
        "Error: got unexpected status: BAD_REQUEST -- error applying config update: implicit policy evaluation failed - 0 sub-policies were satisfied",
    ),
)
