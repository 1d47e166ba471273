"""Current DNS state of a Network's domains. Gateways' addresses are read and name servers are queried once."""

from __future__ import annotations

from contextlib import aclosing, suppress

from bevel_tui.clusters.connect_clusters import close_connections, cluster_error, connect_all
from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.gateway_service import read_gateway_service
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.options import RunOptions
from bevel_tui.network.model import Network
from bevel_tui.operations.deploy.backends import Backends
from bevel_tui.operations.deploy.dns.addresses import gateway_of
from bevel_tui.operations.deploy.dns.dns_step import service_of
from bevel_tui.operations.deploy.propose import make_command, make_proposal
from bevel_tui.operations.deploy.run.reachability_interface import Reachability
from bevel_tui.plan.build import build
from bevel_tui.plan.decide.auto_domains import find_undecided
from bevel_tui.plan.graph import Plan
from bevel_tui.reachability.dns.terraform import detect_provider
from bevel_tui.records.dns import DomainState
from bevel_tui.records.gateways.external_dns_annotations import ANNOTATIONS
from bevel_tui.records.kubernetes.readiness import balancer_addresses
from bevel_tui.records.objects import get_annotations
from bevel_tui.records.steps import DnsStep
from bevel_tui.tasks import gather_all


async def read_domain_states(
    network: Network, options: RunOptions | None = None, *, parts: Backends | None = None, plan: Plan | None = None
) -> list[DomainState]:
    """Return the state of every managed domain, in the order of the clusters. Raises BevelError.

    It needs neither the network's records nor decided domains, because users ask before the first deployment.
    """
    options, backends, plan = options or RunOptions(), parts or Backends(), plan or build(network)
    steps = [step for step in plan.steps if isinstance(step, DnsStep) and step.managed]
    clusters = await connect_all(network, {step.cluster for step in steps}, options.kubeconfig, backends.connect)
    try:
        if find_undecided(plan):
            proposal = await make_proposal(network, clusters, make_command("read", options), options, backends)
            network, plan = proposal.network, proposal.plan
            steps = [step for step in plan.steps if isinstance(step, DnsStep) and step.managed]
        reach = backends.reach(network, options)
        return await gather_all(
            _read_domain_state(network, plan, clusters[step.cluster], reach, step) for step in steps
        )
    finally:
        await close_connections(clusters.values())


async def _read_domain_state(
    network: Network, plan: Plan, access: ConnectedCluster, reach: Reachability, step: DnsStep
) -> DomainState:
    gateway = gateway_of(plan, step)
    state = DomainState(
        cluster=step.cluster,
        domain=step.domain,
        mode=step.mode,
        service=service_of(plan.steps, step) if gateway.service.kind == "Service" else None,
        context=access.context,
    )
    try:
        service = await read_gateway_service(access.client.get, gateway)
    except ApiError as error:
        raise cluster_error(access.client, error) from None
    gateway_addresses = balancer_addresses(service) if service is not None else ()
    if not gateway_addresses:
        missing_part = "an address of" if service is not None else "the deployment of"
        return state.model_copy(update={"problem": f"{missing_part} {gateway.title}"})
    async with aclosing(reach.gate(access, step, gateway_addresses, patience=0)) as states:
        dns_state = await anext(states)
    announced = {key: text for key, text in get_annotations(service or {}).items() if key in ANNOTATIONS}
    hindrance = ""
    if not dns_state.ready and step.mode == "external-dns" and step.domain:
        with suppress(ApiError):
            external_dns_check = await reach.makes_records(access, step, gateway)
            if external_dns_check.status in {"failed", "warning"}:
                hindrance = f"{external_dns_check.summary}. {external_dns_check.remedy or ''}".strip()
    return state.model_copy(
        update={
            "ready": dns_state.ready and not dns_state.is_hidden,
            "addresses": gateway_addresses,
            "records": dns_state.records,
            "changes": dns_state.changes,
            "annotations": None if gateway.address else announced,
            "dns_provider": detect_provider(dns_state.servers, network.cluster(step.cluster).provider),
            "servers": dict(dns_state.servers),
            "zone": dns_state.zone,
            "problem": dns_state.waiting_for,
            "hindrance": hindrance,
        }
    )
