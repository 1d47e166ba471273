"""Replace the copies of renewed certificates, and the pods that read them when they start."""

from __future__ import annotations

from collections.abc import AsyncGenerator, Collection, Mapping, Sequence
from functools import partial

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.nodes.node_states import list_workloads
from bevel_tui.clusters.nodes.node_stops import NodeStops
from bevel_tui.clusters.operation import StopSignal, evaluate_in
from bevel_tui.operations.renewal.certificate_copies import replace_copies
from bevel_tui.operations.renewal.decide.certificate_secrets import CertificateSecret
from bevel_tui.operations.renewal.decide.decide_renewal import RenewalProposal
from bevel_tui.operations.renewal.replace_nodes import replace_pod
from bevel_tui.plan.running.organization_certificates import read_expiry
from bevel_tui.plan.running.running import Running
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.records.objects import Object, get_labels, get_name, get_status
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
    network = proposal.network
    owners = {tls_secret.organization for tls_secret in changed}
    ours_first = sorted((org for org in network.organizations if org.managed), key=lambda org: org.name not in owners)
    for org in ours_first:
        access, namespace = clusters[org.cluster], namespace_of(network, org)
        for tls_secret in changed:
            own_secret_name = (
                tls_secret.ref.name
                if tls_secret.ref.namespace == namespace and tls_secret.cluster == org.cluster
                else ""
            )
            for old, new in tls_secret.replaced:
                await replace_copies(access, namespace, ("Secret", "ConfigMap"), old, new, apart_from=own_secret_name)
    names = {tls_secret.ref.name for tls_secret in changed}
    steps = [step for step in proposal.steps if isinstance(step, ReleaseStep)] if changed else []
    stops = NodeStops(network, steps, clusters)
    step_ids = {(step.cluster, workload): step.id for step in steps for workload in list_workloads(step)}
    for org in ours_first:
        access, namespace = clusters[org.cluster], namespace_of(network, org)
        readers = {
            tls_secret.own.vault_readers
            for tls_secret in changed
            if tls_secret.organization == org.name and network.vault
        }
        sets = await evaluate_in(access, partial(_list_stateful_sets, org.cluster, namespace))
        for stateful_set in sorted(sets, key=lambda one: bool(get_status(one).get("readyReplicas"))):
            if not _reads_secrets(stateful_set, names, readers):
                continue
            stop_signal.check()
            name, ends = get_name(stateful_set), min(read_expiry(tls_secret.pem) for tls_secret in changed)
            report = Renewal(
                state="restarted", cluster=access.name, organization=org.name, name=name, role="node", ends=ends
            )
            remarks = []
            if node := stops.find_node(
                step_ids.get((access.name, ObjectRef("apps/v1", "StatefulSet", name, namespace)), "")
            ):
                async for stop_report in stops.wait_for_turn(node, stop_signal.check):
                    if stop_report.kind == "waits":
                        yield report.model_copy(update={"state": "due", "text": stop_report.text})
                    else:
                        remarks.append(stop_report.text)
            await replace_pod(access, namespace, name)
            yield report.model_copy(update={"text": " ".join(remarks)})


def _list_stateful_sets(cluster: str, namespace: str, running: Running) -> Sequence[Object]:
    return running.list(cluster, "apps/v1", "StatefulSet", namespace)


def _reads_secrets(workload: Object, secrets: Collection[str], vault_readers: Collection[str | None]) -> bool:
    template = workload["spec"]["template"]
    mounted = {str((volume.get("secret") or {}).get("secretName")) for volume in template["spec"].get("volumes") or ()}
    labels = get_labels(template)
    return not mounted.isdisjoint(secrets) or labels.get("app.kubernetes.io/name", "") in vault_readers
