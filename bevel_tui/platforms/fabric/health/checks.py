"""The checks of Fabric networks."""

from __future__ import annotations

import json

from bevel_tui.platforms.common.checks import Checks
from bevel_tui.platforms.fabric.health import channel_agreement
from bevel_tui.platforms.fabric.health.find_exposures import find_exposures, probe_log_level
from bevel_tui.platforms.fabric.health.issued_certificates import check_certificates
from bevel_tui.platforms.fabric.health.node_figures import describe_metrics
from bevel_tui.platforms.fabric.health.probes import fabric_ca, fabric_grpc, fabric_operations
from bevel_tui.platforms.fabric.health.transaction import prove
from bevel_tui.reachability.ledger_questions import ProtocolProbe
from bevel_tui.reachability.probe_pod.services import AnswerVerdict, PodProbe, unhealthy_component
from bevel_tui.reachability.protocols.streams import ProbeResult, Target
from bevel_tui.reachability.protocols.tls import Trust
from bevel_tui.records.steps import Endpoint

OPERATIONS = "fabric-operations"


async def _probe_operations(endpoint: Endpoint, target: Target, trust: Trust | None) -> ProbeResult:
    return await fabric_operations(target, endpoint.unused_parts)


async def _probe_operations_quickly(endpoint: Endpoint, target: Target, trust: Trust | None) -> ProbeResult:
    return await fabric_operations(target, endpoint.unused_parts, pause=0.0)


async def _probe_ca(endpoint: Endpoint, target: Target, trust: Trust | None) -> ProbeResult:
    return await fabric_ca(target, trust)


async def _probe_grpc(endpoint: Endpoint, target: Target, trust: Trust | None) -> ProbeResult:
    return await fabric_grpc(target, trust)


def _failed_components(answer: str) -> list[str]:
    """The problems in an answer of ``/healthz``. A peer whose chaincode runs as a server needs no Docker daemon,
    although the chart configures one."""
    try:
        health = json.loads(answer)
        failed = [str(check["component"]) for check in health.get("failed_checks") or ()]
        status = health["status"]
    except (ValueError, TypeError, KeyError, AttributeError, RecursionError):
        return [answer[:100]]
    return [component for component in failed if component != "docker"] or (
        [] if failed or status == "OK" else [str(status)]
    )


def _judge_health(component: str, answer: str) -> AnswerVerdict | None:
    return unhealthy_component(component, answer, _failed_components(answer))


POD_PROBES = {OPERATIONS: PodProbe("healthz", _judge_health)}

CHECKS = Checks(
    probes={
        OPERATIONS: ProtocolProbe(_probe_operations),
        "fabric-ca": ProtocolProbe(_probe_ca),
        "fabric-grpc": ProtocolProbe(_probe_grpc, ("h2",)),
    },
    pod_probes=lambda network: POD_PROBES,
    asked_again=lambda network: frozenset({OPERATIONS}),
    preliminary_probes={OPERATIONS: ProtocolProbe(_probe_operations_quickly)},
    is_synchronized=channel_agreement.is_synchronized,
    compare=(channel_agreement.compare,),
    common=channel_agreement.describe_channels,
    node_metrics=describe_metrics,
    pod_transaction=prove,
    exposure_probes={OPERATIONS: probe_log_level},
    find_exposures=find_exposures,
    after_closing=check_certificates,
)
