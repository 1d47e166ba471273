"""How the pods of Bevel's Substrate charts (v1.3.0, chart version 1.1.0) are expected to behave.

The durations are nominal: long enough to show the order of events, but short enough for a sandbox run.
"""

from __future__ import annotations

from bevel_tui.charts.pod_behaviour import (
    ChartBehaviour,
    Consensus,
    ServedPort,
    describe_pods,
    init_container,
    job_container,
    server_container,
)
from bevel_tui.platforms.common.container_changes import COPY_CONTAINER
from bevel_tui.platforms.common.shared_charts import VAULT_MGMT

VERSION = "1.1.0"


#: the cleanup hook of the key and genesis charts, which use the same container and Job names
CLEANUP = job_container(r"{release}-cleanup", r"generate-genesis", 0.3, "substrate-cleanup")

BEHAVIOURS: dict[str, ChartBehaviour] = {
    "substrate-key-gen": describe_pods(
        VERSION,
        *VAULT_MGMT,
        init_container(r"{release}-generate-keys", COPY_CONTAINER, 0.05, kind="Job"),
        # long enough for Vault access to be set up by the time the Job needs it
        job_container(r"{release}-generate-keys", r"generate-keys", 1.5, "substrate-keys"),
        CLEANUP,
    ),
    "substrate-genesis": describe_pods(
        VERSION,
        CLEANUP,
        init_container(r"(?P<release>.+-genesis)", COPY_CONTAINER, 0.05, kind="Job"),
        job_container(r"(?P<release>.+-genesis)", r"generate-genesis", 1.5, "substrate-genesis"),
    ),
    "substrate-node": describe_pods(
        VERSION,
        init_container(r"{release}-substrate-node", COPY_CONTAINER, 0.05),
        # The container is named after the chain. The log line is from substrate, client/informant/src/lib.rs
        server_container(
            r"{release}-substrate-node",
            r"[a-z][-a-z0-9]*",
            1.5,
            ServedPort(30333, "tcp"),
            ServedPort(9933, "substrate-rpc"),
            ServedPort(9944, "http"),
            ServedPort(9615, "http"),
            program="substrate-node",
            consensus=Consensus(
                r".*(?:Idle|Syncing).*\([1-9]\d* peers\).*finalized #.*",
                "Idle (3 peers), best: #12 (0x1f..), finalized #10 (0x2e..)",
            ),
        ),
    ),
    "dscp-ipfs-node": describe_pods(
        VERSION,
        init_container(r"(?P<release>dscp-ipfs-node-.+)", r".+-ipfs-config", 0.3, "ipfs-config"),
        init_container(r"(?P<release>dscp-ipfs-node-.+)", r"ipfs-init", 0.3, "ipfs-init"),
        server_container(
            r"(?P<release>dscp-ipfs-node-.+)",
            r"dscp-ipfs-node-.+",
            1.0,
            ServedPort(4001, "tcp"),
            ServedPort(5001, "http"),
            ServedPort(80, "http"),
            program="ipfs-node",
        ),
    ),
}
