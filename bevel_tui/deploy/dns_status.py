"""Current DNS state of a Network's domains. Gateways' addresses are read and name servers are queried once."""

from __future__ import annotations

from contextlib import aclosing, suppress

from bevel_tui.clusters.connect_clusters import close_connections, cluster_error
from bevel_tui.clusters.gateway_service import read_gateway_service
from bevel_tui.clusters.gather import gather_all
from bevel_tui.clusters.options import RunOptions
from bevel_tui.clusters.stop_pause_retry import Cancellation
from bevel_tui.deploy.backends import Backends
from bevel_tui.deploy.dns.addresses import gateway_of
from bevel_tui.deploy.dns.dns_step import service_of
from bevel_tui.deploy.run.reachability_interface import Reach
from bevel_tui.deploy.run.run_lifecycle import Run
from bevel_tui.kube.client import ApiError
from bevel_tui.kube.readiness import balancer_addresses
from bevel_tui.network.model import Network
from bevel_tui.reachability.dns.terraform import detect_provider
from bevel_tui.records.dns import DomainState
from bevel_tui.records.external_dns_annotations import ANNOTATIONS
from bevel_tui.records.objects import get_annotations
from bevel_tui.records.steps import DnsStep


async def read_domain_states(
    network: Network, options: RunOptions | None = None, *, parts: Backends | None = None
) -> list[DomainState]:
    """Return the state of every managed domain, in the order of the clusters. Raises BevelError."""
    from bevel_tui.deploy.entry_points import run_of

    run = run_of("check", network, None, options or RunOptions(journal=False), Cancellation(), parts)
    steps = [step for step in run.plan.steps if isinstance(step, DnsStep) and step.managed]
    try:
        await run.open({step.cluster for step in steps})
        reach = run.backends.reach(run.network, run.options)
        states_by_step: dict[str, DomainState] = {}

        async def one(step: DnsStep) -> None:
            states_by_step[step.id] = await _read_domain_state(run, reach, step)

        await gather_all(one(step) for step in steps)
        return [states_by_step[step.id] for step in steps]
    finally:
        await close_connections(run.clusters.values())


async def _read_domain_state(run: Run, reach: Reach, step: DnsStep) -> DomainState:
    access = run.clusters[step.cluster]
    gateway = gateway_of(run.plan, step)
    state = DomainState(
        cluster=step.cluster,
        domain=step.domain,
        mode=step.mode,
        service=service_of(run.plan.steps, step) if gateway.service.kind == "Service" else None,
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
            "ready": dns_state.ready,
            "addresses": gateway_addresses,
            "records": dns_state.records,
            "changes": dns_state.changes,
            "annotations": None if gateway.address else announced,
            "dns_provider": detect_provider(dns_state.servers, run.network.cluster(step.cluster).provider),
            "servers": dict(dns_state.servers),
            "zone": dns_state.zone,
            "problem": dns_state.waiting_for,
            "hindrance": hindrance,
        }
    )
