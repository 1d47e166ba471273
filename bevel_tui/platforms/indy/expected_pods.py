"""How the pods of Bevel's Indy charts (v1.3.0, chart version 1.1.0) are expected to behave."""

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

BEHAVIOURS: dict[str, ChartBehaviour] = {
    "indy-key-mgmt": describe_pods(
        VERSION,
        init_container(r"indy-key-mgmt-(?:job|cleanup)", COPY_CONTAINER, 0.05, kind="Job"),
        job_container(r"indy-key-mgmt-job", r"generate-keys", 1.2, "indy-keys"),
        job_container(r"indy-key-mgmt-cleanup", r"cleanup-keys", 0.3, "indy-keys-cleanup"),
        *VAULT_MGMT,
    ),
    "indy-genesis": describe_pods(
        VERSION,
        job_container(r"indy-genesis", r"genesis", 0.8, "indy-genesis"),
        job_container(r"indy-genesis-cleanup", r"genesis-cleanup", 0.3, "indy-genesis-cleanup"),
    ),
    "indy-node": describe_pods(
        VERSION,
        init_container(r"{release}", r"format-certs", 0.3, "indy-format-certs"),
        init_container(r"{release}", r"add-org", 0.5, "indy-add-org"),
        # The ports come from settings.node.port and settings.client.port. The consensus log line is from indy-plenum,
        # plenum/server/node.py; the chart enables logging to stdout.
        server_container(
            r"{release}",
            r"indy-node",
            1.5,
            ServedPort(0, "zmq"),
            program="indy-node",
            consensus=Consensus(r".* started participating\b.*", "INFO|node.py|steward started participating"),
        ),
    ),
    "indy-register-identity": describe_pods(
        VERSION, job_container(r"{release}", r"register-endorser", 1.0, "indy-register")
    ),
}
