"""Prepares a rehearsal's simulated clusters as the user would, and injects faults for the user to find and fix."""

from __future__ import annotations

from collections.abc import AsyncGenerator, AsyncIterator
from contextlib import AsyncExitStack, asynccontextmanager

from bevel_tui.clusters.kube.client import ApiError, KubeClient
from bevel_tui.clusters.kube.contexts import read
from bevel_tui.gateways import external_dns
from bevel_tui.network.context_option import use_sandbox_contexts
from bevel_tui.network.ledger.services import list_ledger_nodes, list_services
from bevel_tui.network.model import Cluster, Network
from bevel_tui.network.needed_ranges import admit_sandbox
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.reachability.probe_pod.job import ROLE
from bevel_tui.records.client_report import ClientReport
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.gateways.external_dns_annotations import CREDENTIAL_KEYS
from bevel_tui.records.objects import RELEASE_ANNOTATION, KubeObject, Pod
from bevel_tui.sandbox.faults.partition import set_firewall
from bevel_tui.sandbox.gateway_owner import create_gateways
from bevel_tui.sandbox.process import start
from bevel_tui.system.tasks import gather_all

_CLIENT = "sample-client"


@asynccontextmanager
async def simulate_clusters(network: Network, *, speed: float) -> AsyncIterator[tuple[Network, str]]:
    """Run simulated clusters for the duration of the context, and yield the adapted Network and the kubeconfig path.

    Raise BevelError(SANDBOX) if the sandbox cannot start.
    """
    network = use_sandbox_contexts(network)
    handle = await start(
        [cluster.context for cluster in network.clusters],
        speed=speed,
        domains=[cluster.domain for cluster in network.clusters if cluster.domain],
    )
    try:
        await create_dns_credentials(network, str(handle.kubeconfig))
        await create_gateways(network, str(handle.kubeconfig))
        yield admit_sandbox(network), str(handle.kubeconfig)
    finally:
        await handle.stop()


async def create_dns_credentials(network: Network, kubeconfig: str) -> None:
    """Create a placeholder for the Secret that the user provides for external-dns.

    `kubeconfig` must belong to a sandbox.
    """
    for cluster in network.clusters:
        settings = external_dns.find_settings(network, cluster)
        if settings is None or settings.credentials is None:
            continue
        metadata = {"name": settings.credentials, "namespace": external_dns.NAMESPACE}
        data = {CREDENTIAL_KEYS[settings.provider]: "cGxhY2Vob2xkZXI="}
        async with await KubeClient.connect(cluster.context, kubeconfig) as client:
            await client.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": external_dns.NAMESPACE}})
            await client.apply({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "data": data})


@asynccontextmanager
async def _connect(cluster: Cluster, kubeconfig: str) -> AsyncIterator[KubeClient]:
    async with await KubeClient.connect(cluster.context, kubeconfig) as client:
        try:
            yield client
        except ApiError as error:
            raise client.unusable(error) from error


async def start_client(network: Network, kubeconfig: str, cluster: Cluster | None = None) -> None:
    """Start a pod that keeps writing to the ledger, by default in the network's first cluster.

    `kubeconfig` must belong to a sandbox. If the ledger has no sample client, the pod exits without writing.
    """
    metadata = {"name": _CLIENT, "namespace": "default", "labels": {ROLE: f"{network.platform.type}-client"}}
    spec = {"restartPolicy": "Never", "containers": [{"name": _CLIENT, "image": _CLIENT}]}
    async with _connect(cluster or network.clusters[0], kubeconfig) as client:
        await client.apply({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec})
        async for _, pod in client.watch("v1", "Pod", "default", fields=f"metadata.name={_CLIENT}"):
            if any(not status.waiting for status in Pod(pod).all_statuses):
                return


async def follow_client(
    network: Network, kubeconfig: str, cluster: Cluster | None = None
) -> AsyncGenerator[ClientReport]:
    """Yield a report for the latest write of the client from `start_client`, and for each later one.

    Raise BevelError if the sandbox stops.
    """
    async with _connect(cluster or network.clusters[0], kubeconfig) as client:
        async for line in client.follow_logs("default", _CLIENT, _CLIENT, tail=1):
            if line.startswith("{"):
                yield ClientReport.model_validate_json(line)


async def set_partition(kubeconfig: str, *, is_cut: bool, isolated: str = "*") -> None:
    """Cut or restore the links between the contexts that match `isolated` and all others.

    `kubeconfig` must belong to a sandbox, which can be running in another process.
    """
    async with AsyncExitStack() as stack:
        clients = {
            context.name: await stack.enter_async_context(await KubeClient.connect(context.name, kubeconfig))
            for context in read(kubeconfig).contexts
        }
        await set_firewall(clients, isolated, is_cut=is_cut)


def choose_outage(network: Network) -> list[LedgerNode]:
    """Return just enough of the last voters to break the quorum, or the last node if the ledger has no quorum."""
    nodes = list(list_ledger_nodes(network))
    quorum = next((service.quorum for service in list_services(network) if service.kind == "consensus"), None)
    if quorum is None:
        return nodes[-1:]
    voters = [node for node in nodes if node in quorum.list_nodes()]
    stopped: list[LedgerNode] = []
    while voters and quorum.is_met(voters):
        stopped.insert(0, voters.pop())
    return stopped


async def stop_ledger(network: Network, kubeconfig: str) -> None:
    """Scale the nodes of `choose_outage` to zero, as a careless script would. `kubeconfig` must belong to a sandbox."""
    contexts = {cluster.name: cluster.context for cluster in network.clusters}
    async with AsyncExitStack() as stack:
        targets = []
        for node in choose_outage(network):
            client = await stack.enter_async_context(await KubeClient.connect(contexts[node.cluster], kubeconfig))
            client.manager = "kubectl"
            for workload in map(KubeObject, await client.list("apps/v1", "StatefulSet", node.namespace)):
                if workload.annotations.get(RELEASE_ANNOTATION) == node.release:
                    targets.append((client, workload.ref))
        # All at once, so that the dashboard does not offer a repair for only some of them.
        await gather_all(client.patch(ref, {"spec": {"replicas": 0}}) for client, ref in targets)


async def break_something(kubeconfig: str, turn: int = 0) -> str:
    """Break a ledger node, and return the affected object as NAMESPACE/NAME.

    Successive values of `turn` cycle through the nodes, alternating between deleting a node's Service and scaling the
    node to zero. `kubeconfig` must belong to a sandbox. Raise BevelError if no node is deployed.
    """
    for context in reversed(read(kubeconfig).contexts):
        async with await KubeClient.connect(context.name, kubeconfig) as client:
            services = {(s.namespace, s.name): s for s in map(KubeObject, await client.list("v1", "Service"))}
            nodes = []
            for node in map(KubeObject, reversed(await client.list("apps/v1", "StatefulSet"))):
                key = (node.namespace, node.spec.text("serviceName") or node.name)
                if key in services:
                    nodes.append((node, services[key]))
            if not nodes:
                continue
            node, service = nodes[turn // 2 % len(nodes)]
            if turn % 2:
                client.manager = "kubectl"  # the dashboard names the tool that made a manual change
                await client.patch(node.ref, {"spec": {"replicas": 0}})
            else:
                await client.delete(service.ref)
            return f"{node.namespace}/{node.name if turn % 2 else service.name}"
    raise BevelError(
        Code.USAGE, "No ledger node is deployed on the simulated clusters.", remedy="Deploy a network first."
    )
