"""Register the health checks and probes for Fabric networks."""

from __future__ import annotations

import json
from collections.abc import Iterator, Sequence
from functools import partial

from bevel_tui.platforms.common.access.ledger_access import NodeAccess
from bevel_tui.platforms.common.checks import Checks, HeadReader, JobNeeds, LedgerRecovery
from bevel_tui.platforms.common.node_metrics import NodeMetrics, Program
from bevel_tui.platforms.common.node_questions import NodeQuestion, NodeReply, QuestionSession, WriteTest
from bevel_tui.platforms.common.organizations import founder
from bevel_tui.platforms.common.pod_commands import PodRunner
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.platforms.fabric import chart_names
from bevel_tui.platforms.fabric.chart_names import OPERATIONS_PORT
from bevel_tui.platforms.fabric.health.chaincode_trials import call_chaincodes
from bevel_tui.platforms.fabric.health.client_trials import ask_as_client
from bevel_tui.platforms.fabric.health.find_exposures import find_exposures, probe_log_level
from bevel_tui.platforms.fabric.health.issued_certificates import check_certificates
from bevel_tui.platforms.fabric.health.node_figures import read_page, read_requests
from bevel_tui.platforms.fabric.health.probes import fabric_operations, probe_ca, probe_grpc, read_channel_facts
from bevel_tui.platforms.fabric.health.read_configuration import read_configurations
from bevel_tui.platforms.fabric.health.rebuilds import find_rebuild
from bevel_tui.platforms.fabric.health.relay import describe_relay
from bevel_tui.platforms.fabric.health.rewinds import TRANSACTION_CHARTS, list_undone_changes
from bevel_tui.platforms.fabric.health.signed_heights import read_signed_heights
from bevel_tui.platforms.fabric.health.transaction import prove
from bevel_tui.platforms.fabric.messages.block_format import VALIDATION_CODES
from bevel_tui.platforms.fabric.names import (
    chaincodes,
    channels,
    fabric_roles,
    list_partners,
    releases,
    split_by_channel,
)
from bevel_tui.platforms.fabric.queries.node_client import connect_node
from bevel_tui.platforms.fabric.queries.operator_steps import find_question, read_job_wait
from bevel_tui.reachability.ledger_comparison import compare_nodes, describe_channels, is_synchronized
from bevel_tui.reachability.ledger_probes import ProtocolProbe
from bevel_tui.reachability.probe_pod.service_checks import PodProbe, ResponseResult, unhealthy_component
from bevel_tui.reachability.protocols.http import http
from bevel_tui.reachability.protocols.streams import ProbeError, ProbeResult, Target
from bevel_tui.reachability.protocols.tls import Trust
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.client_trials import ClientTrial
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.snapshot import LedgerMetrics
from bevel_tui.records.steps import Endpoint

OPERATIONS = "fabric-operations"
#: A peer that is this many blocks behind endorses with old state, and reports a commit only once it has caught up.
_TOLERATED_LAG = 100
_JOB_NEEDS = {
    # the other orderers may need this Job before they can elect a leader and catch up
    chart_names.OSNADMIN: JobNeeds(serving=("orderer",)),
    **dict.fromkeys((chart_names.CHANNEL_CREATE, chart_names.CHANNEL_JOIN), JobNeeds(("orderer",), ("peer",))),
    **dict.fromkeys((chart_names.INSTALL, chart_names.EXTERNAL_INSTALL), JobNeeds(serving=("peer",))),
    **dict.fromkeys((*TRANSACTION_CHARTS, chart_names.INVOKE), JobNeeds(("orderer", "peer"))),
}


async def _ask_node(session: QuestionSession) -> NodeReply:
    return NodeReply(configurations=await read_configurations(session))


CONFIGURATION_QUESTION = NodeQuestion(frozenset({"peer", "orderer"}), _ask_node)


async def _probe_operations(endpoint: Endpoint, target: Target, trust: Trust | None, pause: float) -> ProbeResult:
    return await fabric_operations(target, endpoint.unused_parts, pause, has_metrics=endpoint.metrics_pod is None)


def _build_operations_probe(pause: float) -> ProtocolProbe:
    return ProtocolProbe(partial(_probe_operations, pause=pause), read_facts=partial(read_channel_facts, pause=pause))


async def _read_signed_heights(
    own_nodes: Sequence[QuestionSession], node: LedgerNode, access: NodeAccess
) -> Sequence[LedgerMetrics] | None:
    return await read_signed_heights(own_nodes, node, access)


async def _check_certificates(network: Network, pods: PodRunner) -> list[CheckResult]:
    return await check_certificates(network, pods)


_TIMED_OUT = ClientTrial("channel", "unasked", detail="the peer gave no result in time", reason="cluster-error")
#: Without that correction, one call to a chaincode that does not start blocks the peer's commits for five minutes.
_WRITE_TEST = WriteTest("fabric-grpc", "call", call_chaincodes, "chaincode-start-timeout")


async def _ask_as_client(session: QuestionSession) -> NodeReply:
    return await ask_as_client(session)


def _list_failed_components(response: str) -> list[str]:
    """Return the failed components in a ``/healthz`` response.

    Docker is ignored: the chart configures a Docker daemon, but a peer doesn't need one if its chaincode runs as a
    server.
    """
    try:
        health = json.loads(response)
        failed = [str(check["component"]) for check in health.get("failed_checks") or ()]
        status = health["status"]
    except (ValueError, TypeError, KeyError, AttributeError, RecursionError):
        return [response[:100]]
    if failed or status == "OK":
        return [component for component in failed if component != "docker"]
    return [str(status)]


def _evaluate_health(component: str, response: str) -> ResponseResult | None:
    return unhealthy_component(component, response, _list_failed_components(response))


async def _read_head(target: Target, trust: Trust | None = None, *, over_tls: bool = False) -> list[LedgerMetrics]:
    response = await http(target, trust, over_tls, {}, path="/metrics", limit=16 << 20)
    if response.status != 200:
        raise ProbeError("answer", "the node does not serve its metrics")
    return read_page(response.text)


def _list_channels(network: Network, node: LedgerNode) -> list[str]:
    return [one.name for one in channels(network) if node.role == "orderer" or node.organization in one.participants]


async def _connect_early(session: QuestionSession) -> NodeReply:
    """Open the connection while the metrics are read, so that the questions and the block hashes need not wait for it."""
    await connect_node(session)
    return NodeReply()


def _describe_metrics(network: Network) -> NodeMetrics:
    definitions = [one for chaincode in chaincodes(network) for one in split_by_channel(network, chaincode)]
    return NodeMetrics(
        port=OPERATIONS_PORT,
        roles=frozenset({"peer", "orderer"}),
        read_page=read_page,
        name_validation_code=lambda code: VALIDATION_CODES.get(code, str(code)),
        read_requests=partial(read_requests, [(one.channel or "", one.name) for one in definitions]),
        list_channels=partial(_list_channels, network),
        foreign_contracts=frozenset(one.name for one in definitions if one.external and one.external.address),
        other_programs=(
            Program("chaincode", "chaincode", 9999),
            # CouchDB's welcome page requires no login. The peer's /healthz also checks CouchDB
            Program("CouchDB", "peer", 5984, "/", container="couchdb", witness="ops"),
        ),
        tolerated_lag=_TOLERATED_LAG,
        client_endpoint="grpc",
        relay=describe_relay(network),
        questions=(
            NodeQuestion(frozenset({"peer", "orderer"}), _connect_early),
            NodeQuestion(
                frozenset({"peer"}), _ask_as_client, fallback=NodeReply((_TIMED_OUT,)), write_test=_WRITE_TEST
            ),
            CONFIGURATION_QUESTION,
        ),
    )


POD_PROBES = {OPERATIONS: PodProbe("healthz", _evaluate_health)}


def _list_link_needs(
    network: Network, organization: Organization, endpoints: Sequence[Endpoint]
) -> Iterator[list[Endpoint]]:
    """Nodes enrol at their CA's public name. Orderers connect to all others, and peers without any to the founder's."""
    secure = [endpoint for endpoint in endpoints if endpoint.over_tls]
    yield [one for one in secure if (one.organization, one.probe) == (organization.name, "fabric-ca")]
    for owner in network.organizations if fabric_roles(organization).orderers else [founder(network)]:
        orderers = {release.name for release in releases(network, owner) if release.role == "orderer"}
        yield [one for one in secure if one.organization == owner.name and one.release in orderers]


CHECKS = Checks(
    find_question=find_question,
    read_job_wait=read_job_wait,
    link_needs=_list_link_needs,
    probes={
        OPERATIONS: _build_operations_probe(pause=1.0),
        "fabric-ca": ProtocolProbe(probe_ca),
        "fabric-grpc": ProtocolProbe(probe_grpc, ("h2",)),
    },
    pod_probes=lambda network: POD_PROBES,
    asked_again=lambda network: frozenset({OPERATIONS}),
    preliminary_probes={OPERATIONS: _build_operations_probe(pause=0.0)},
    is_synchronized=is_synchronized,
    compare=(compare_nodes,),
    common=describe_channels,
    node_metrics=_describe_metrics,
    head_reader=HeadReader(
        ("peer", "orderer"), OPERATIONS_PORT, _read_head, signed=("fabric-grpc", _read_signed_heights)
    ),
    recovery=LedgerRecovery(
        OPERATIONS, list_partners, list_undone_changes, TRANSACTION_CHARTS, _JOB_NEEDS, find_rebuild, OPERATIONS_PORT
    ),
    pod_transaction=prove,
    exposure_probes={OPERATIONS: probe_log_level},
    find_exposures=find_exposures,
    after_closing=_check_certificates,
)
