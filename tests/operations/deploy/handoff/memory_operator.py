"""One operator of a sample network, with only its own clusters: as a model for `decide`, and in memory for exports."""

from __future__ import annotations

import functools

from bevel_tui.plan.observed.observed_state import ObservedCluster
from bevel_tui.plan.ownership import list_own_clusters
from bevel_tui.plan.step_queries import list_rendered
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.records.labels import SIGNING_KEY_SECRET, network_labels
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import AddressStep, HandoffStep, ReleaseStep
from tests.clusters.exchange.memory_consortium import ADDRESS, KEYS, SHARED_FOLDER, add_consortium, make_source, see
from tests.clusters.exchange.patchable_cluster import PatchableCluster
from tests.laws.cluster_model import ClusterModel
from tests.laws.sample_networks import SITES

#: a status that counts as ready for each kind that the charts have
_READY = {
    **dict.fromkeys(("observedGeneration", "replicas", "readyReplicas", "updatedReplicas", "availableReplicas"), 1),
    "phase": "Bound",
    "conditions": [{"type": "Complete", "status": "True"}],
    "loadBalancer": {"ingress": [{"ip": ADDRESS}]},
}


class OperatorModel(ClusterModel):
    """A model in which only the clusters of the managed organizations are connected."""

    def evaluate(self, rule, network, clusters=None):
        own = {name: ObservedCluster(name) for name in sorted(list_own_clusters(network))}
        return super().evaluate(rule, network, clusters or own)


def make_clusters(network):
    """Return the clusters before the first deployment. In a consortium, they have the operator's signing keys."""
    clusters = {name: PatchableCluster(name) for name in SITES}
    for organization in network.organizations:
        if network.consortium and organization.managed:
            cluster, namespace = clusters[organization.cluster], namespace_of(network, organization)
            metadata = {"labels": network_labels(network.name)}
            cluster.add("Namespace", None, namespace, metadata=metadata)
            cluster.add(
                "Secret", namespace, SIGNING_KEY_SECRET, metadata=metadata, data=KEYS[organization.name].to_data()
            )
    return clusters


def make_network_for(ledger, names, bundles):
    """`bundles` is ``unsigned``, ``signed`` or ``exchange``."""
    network = see(ledger, *names)
    return (
        network if bundles == "unsigned" else add_consortium(network, SHARED_FOLDER if bundles == "exchange" else None)
    )


@functools.cache
def propose_founding(ledger, names, bundles="unsigned"):
    network = make_network_for(ledger, names, bundles)
    model = OperatorModel()
    for name, cluster in make_clusters(network).items():
        model.objects_in(name).update({KubeObject(obj).ref: obj for obj in cluster.objects.values()})
    proposal = model.propose(network)
    proposal.enforce()
    return proposal


def complete_steps(clusters, plan, *step_ids):
    """Leave the objects of these steps, ready. A handoff leaves its source."""
    for step in (step for step in plan.steps if step.id in step_ids):
        cluster = clusters[step.cluster]
        if isinstance(step, HandoffStep):
            cluster.put(make_source(plan, step))
        elif isinstance(step, AddressStep):
            _add_ready(cluster, step.service, spec={"type": "LoadBalancer"})
        elif isinstance(step, ReleaseStep):
            labels = {"owner": "helm", "name": step.release, "version": "1", "status": "deployed"}
            cluster.add("Secret", step.namespace, f"sh.helm.release.v1.{step.release}.v1", metadata={"labels": labels})
            for ref in (*list_rendered(step, with_hooks=False), *step.awaits):
                _add_ready(cluster, ref)
            for product in step.produces:
                if not cluster.find(product.ref.kind, product.ref.namespace, product.ref.name).data:
                    _add_ready(cluster, product.ref, data=dict.fromkeys(product.awaited, ""))


def _add_ready(cluster, ref, **content):
    cluster.add(ref.kind, ref.namespace, ref.name, api_version=ref.api_version, status=_READY, **content)
