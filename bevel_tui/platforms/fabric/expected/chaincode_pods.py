"""The behaviour of the pods in Bevel's chaincode and console charts (v1.3.0, chart versions 1.0.0)."""

from __future__ import annotations

from bevel_tui.platforms.common.container_changes import COPY_CONTAINER
from bevel_tui.records.pod_behaviour import (
    ChartBehaviour,
    ServedPort,
    describe_pods,
    init_container,
    job_container,
    server_container,
)

VERSION = "1.0.0"

CHAINCODE: dict[str, ChartBehaviour] = {
    "fabric-chaincode-install": describe_pods(
        VERSION,
        init_container(r"installchaincode-.+", COPY_CONTAINER, 0.05, kind="Job"),
        job_container(r"installchaincode-.+", r"installchaincode", 2.0, "fabric-chaincode-install"),
    ),
    "fabric-external-chaincode-install": describe_pods(
        VERSION, job_container(r"instextcc-.+", r"instextcc", 0.8, "fabric-external-install")
    ),
    "fabric-chaincode-approve": describe_pods(
        VERSION, job_container(r"approvecc-.+", r"approvechaincode", 0.8, "fabric-chaincode-approve")
    ),
    "fabric-chaincode-commit": describe_pods(
        VERSION, job_container(r"commitcc-.+", r"commitchaincode", 1.0, "fabric-chaincode-commit")
    ),
    "fabric-chaincode-invoke": describe_pods(
        VERSION, job_container(r"invokecc-.+", r"invokechaincode", 0.8, "fabric-chaincode-invoke")
    ),
    "fabric-external-chaincode": describe_pods(
        VERSION,
        # the container's name consists of the chaincode's name and version
        server_container(r"cc-(?P<chaincode>.+)", r".+", 0.5, ServedPort(9999, "grpc"), kind="Deployment"),
    ),
    "fabric-operations-console": describe_pods(
        VERSION,
        server_container(r"(?P<release>.+console)", r"couchdb", 0.3, ServedPort(5984, "http")),
        server_container(r"(?P<release>.+console)", r"fabric-console", 0.6, ServedPort(3000, "http")),
        server_container(r"(?P<release>.+console)", r"configtxlator", 0.2, ServedPort(7059, "http")),
    ),
}
