"""Replace the copies of renewed certificates, and the pods that read them when they start."""

from __future__ import annotations

from collections.abc import AsyncGenerator, Collection, Mapping, Sequence
from functools import partial

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.nodes.node_states import list_workloads
from bevel_tui.clusters.nodes.node_stops import NodeStops
from bevel_tui.clusters.operation import StopSignal, evaluate_in
from bevel_tui.network.model import Network, Organization
from bevel_tui.operations.renewal.certificate_copies import replace_copies
from bevel_tui.operations.renewal.decide.certificate_secrets import CertificateSecret
from bevel_tui.operations.renewal.decide.decide_renewal import RenewalProposal
from bevel_tui.operations.renewal.replace_nodes import replace_pod
from bevel_tui.plan.running.organization_certificates import read_expiry
from bevel_tui.plan.running.running import Running
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.records.objects import Workload
from bevel_tui.records.renewal import Renewal
from bevel_tui.records.steps import ObjectRef, ReleaseStep


async def replace_readers(
    proposal: RenewalProposal,
    clusters: Mapping[str, ConnectedCluster],
    changed: Sequence[CertificateSecret],
    stop_signal: StopSignal,
) -> AsyncGenerator[Renewal, None]:
    """Replace the copies in all namespaces of this operator, then the pods that read a changed certificate. The pods
    of the certificates' owners are first, because other nodes trust the certificates that these services show. Raises
    BevelError."""
    if not changed:
        return
    network, owners = proposal.network, {secret.organization for secret in changed}
    ours_first = sorted((org for org in network.organizations if org.managed), key=lambda org: org.name not in owners)
    for org in ours_first:
        await _replace_all_copies(clusters[org.cluster], namespace_of(network, org), changed)
    steps = [step for step in proposal.steps if isinstance(step, ReleaseStep)]
    stops = NodeStops(network, steps, clusters)
    ends = min(read_expiry(secret.pem) for secret in changed)
    for org in ours_first:
        access, namespace = clusters[org.cluster], namespace_of(network, org)
        for name in await evaluate_in(access, partial(_list_readers, network, org, changed)):
            stop_signal.check()
            report = Renewal(
                state="restarted", cluster=access.name, organization=org.name, name=name, role="node", ends=ends
            )
            remarks = []
            if node := stops.find_node(
                _find_step_id(steps, access.name, ObjectRef("apps/v1", "StatefulSet", name, namespace))
            ):
                async for stop_report in stops.wait_for_turn(node, stop_signal.check):
                    if stop_report.kind == "waits":
                        yield report.model_copy(update={"state": "due", "text": stop_report.text})
                    else:
                        remarks.append(stop_report.text)
            await replace_pod(access, namespace, name)
            yield report.model_copy(update={"text": " ".join(remarks)})


async def _replace_all_copies(access: ConnectedCluster, namespace: str, changed: Sequence[CertificateSecret]) -> None:
    for secret in changed:
        is_here = (secret.cluster, secret.ref.namespace) == (access.name, namespace)
        original = secret.ref.name if is_here else ""
        for old, new in secret.replaced:
            await replace_copies(access, namespace, ("Secret", "ConfigMap"), old, new, apart_from=original)


def _find_step_id(steps: Sequence[ReleaseStep], cluster: str, workload: ObjectRef) -> str:
    return next(
        (step.id for step in reversed(steps) if step.cluster == cluster and workload in list_workloads(step)), ""
    )


def _list_readers(
    network: Network, org: Organization, changed: Sequence[CertificateSecret], running: Running
) -> list[str]:
    """The StatefulSets of an organization that read a changed certificate. Those without a ready pod are first."""
    names = {secret.ref.name for secret in changed}
    vault_readers = {
        secret.own.vault_readers for secret in changed if secret.organization == org.name and network.vault
    }
    sets = map(Workload, running.list(org.cluster, "apps/v1", "StatefulSet", namespace_of(network, org)))
    readers = [stateful_set for stateful_set in sets if _reads_secrets(stateful_set, names, vault_readers)]
    return [reader.name for reader in sorted(readers, key=lambda reader: reader.ready_replicas > 0)]


def _reads_secrets(workload: Workload, secrets: Collection[str], vault_readers: Collection[str | None]) -> bool:
    is_mounted = any(volume.text("secret", "secretName") in secrets for volume in workload.pod_spec.volumes)
    return is_mounted or workload.template.labels.get("app.kubernetes.io/name", "") in vault_readers
