"""Determine which repairs to offer for an object in a snapshot. Does no I/O.

Each repair is shown with its equivalent command and must be confirmed by the user.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, replace

from bevel_tui.clusters.kube.job_copies import CONTROLLER_LABELS
from bevel_tui.diagnosis.finding import find_access
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.health.stop_states import evaluate_restart
from bevel_tui.diagnosis.object_fields import workload_of
from bevel_tui.diagnosis.refused_deployments import explain_refusal, list_deploy_refusals
from bevel_tui.diagnosis.relations.endangered_volumes import list_deleted_claims
from bevel_tui.diagnosis.relations.network_presence import find_deployed, list_observed_steps
from bevel_tui.diagnosis.remedies.keep_evidence import store_evidence_first
from bevel_tui.diagnosis.rules.dependencies import list_missing
from bevel_tui.diagnosis.rules.drift_remedies import advise_on_own_release, find_release_name
from bevel_tui.kubernetes_objects.argocd import get_argocd_application
from bevel_tui.kubernetes_objects.deleted_claims import select_endangered
from bevel_tui.platforms.common.step_ids import release_id
from bevel_tui.records.actions import Action
from bevel_tui.records.commands import ShellCommand, bevel_tui_command, kubectl, repair_command
from bevel_tui.records.objects import KubeObject, Pod
from bevel_tui.records.snapshot import ClusterSnapshot, Snapshot, object_key
from bevel_tui.text.shell import quoted

#: a jq filter that removes the selector and the controller's labels, because the API server only accepts those it
#: generated itself
_JQ_FILTER = (
    "del(.spec.selector,.spec.template.metadata.labels[" + ",".join(f'"{label}"' for label in CONTROLLER_LABELS) + "])"
)
#: the kinds of objects that reachability checks apply to
_CHECKED_KINDS = {"Host", "Domain", "Ledger"}


def offer_actions(
    snapshot: Snapshot, cluster: str, kind: str, namespace: str | None, name: str, kubeconfig: str | None = None
) -> tuple[Action, ...]:
    """Return the repairs available for an object in a snapshot, including those for its owning Job and its release.

    The commands are ready to run: they include the context, and the kubeconfig if one is given.
    """
    cluster_snapshot = snapshot.cluster(cluster)
    if cluster_snapshot is None:
        return ()
    selected = _SelectedObject(snapshot, cluster_snapshot, kind, namespace, name, kubeconfig)
    actions = (*selected.offer_checks(), *selected.offer_restarts(), *selected.offer_release_actions())
    # A refused action would still show its command. The finding about the claim has the way forward.
    deleted = list_deleted_claims(cluster_snapshot)
    harmless = (action for action in actions if not select_endangered(action.advice, deleted))
    return tuple(_add_objection(snapshot, action) for action in harmless)


@dataclass(frozen=True, slots=True)
class _SelectedObject:
    """The object that the user wants to repair.

    `kubeconfig` is the default for clusters that do not specify their own.
    """

    snapshot: Snapshot
    cluster: ClusterSnapshot
    kind: str
    namespace: str | None
    name: str
    kubeconfig: str | None

    @property
    def context(self) -> str:
        return self.cluster.context or self.cluster.cluster

    def _make_action(self, command: ShellCommand, **fields: object) -> Action:
        place = {"cluster": self.cluster.cluster, "context": self.context, "namespace": self.namespace}
        action = Action.model_validate(
            {**place, "kubeconfig": self.cluster.kubeconfig or None, "command": "", **fields}
        )
        return action.with_command(command.bind(find_access(self.snapshot, self.cluster.cluster, self.kubeconfig)))

    def _qualify(self, name: str) -> str:
        """Return a name with its organization, or else with its cluster, because releases often share a name."""
        for network in self.snapshot.networks:
            for step in network.steps:
                if step.organization and (step.cluster, step.namespace) == (self.cluster.cluster, self.namespace):
                    return f"{step.organization}/{name}"
        return f"{name} in {self.cluster.cluster}"

    def offer_checks(self) -> Iterator[Action]:
        """Offer to rerun the checks. They change nothing, but still require confirmation."""
        for network in self.snapshot.networks:
            if self.kind in _CHECKED_KINDS and self.cluster.cluster in network.clusters:
                yield self._make_action(
                    kind="rerun-checks",
                    title=f"Run the checks for network {network.name} again?",
                    effect="bevel-tui retests DNS names, gateways and nodes without making changes.",
                    command=bevel_tui_command(network.name, "check"),
                    namespace=None,
                    kubeconfig=None,
                    name=network.name,
                    network=network.name,
                )

    def offer_restarts(self) -> Iterator[Action]:
        obj = self.cluster.find(self.kind, self.namespace, self.name)
        if obj is None:
            return
        if isinstance(obj, Pod) and not obj.is_orphaned:
            yield self._make_action(
                kind="restart-pod",
                title=f"Restart pod {self._qualify(self.name)}?",
                subject=self._qualify(self.name),
                effect="bevel-tui deletes the pod, and its controller creates a new one. Data in memory is lost.",
                command=kubectl(self.namespace, f"delete pod {quoted(self.name)}"),
                name=self.name,
                uid=obj.uid or None,
            )
        job = obj if self.kind == "Job" else _find_owning_job(self.cluster, obj)
        if job is not None and not get_argocd_application(job):  # Argo CD would report a recreated Job as out of sync
            recreate = ShellCommand("jq", (quoted(_JQ_FILTER),), pipe=kubectl(self.namespace, "replace --force -f -"))
            yield self._make_action(
                kind="rerun-job",
                title=f"Run Job {self._qualify(job.name)} again?",
                subject=self._qualify(job.name),
                effect="bevel-tui deletes the Job and its pods, and then recreates the Job.",
                command=replace(kubectl(self.namespace, f"get job {quoted(job.name)} -o json"), pipe=recreate),
                name=job.name,
                uid=job.uid or None,
            )

    def offer_release_actions(self) -> Iterator[Action]:
        name = _find_release(self.snapshot, self.cluster, self.kind, self.namespace, self.name)
        release = next((r for r in self.cluster.releases if (r.namespace, r.name) == (self.namespace, name)), None)
        if release is None:
            return
        network = release.network or next((network.name for network in self.snapshot.networks), None)
        subject = self._qualify(release.name)
        if network is not None:
            yield self._make_action(
                kind="retry-release",
                title=f"Repair release {subject}?",
                subject=subject,
                effect=_describe_deployment(self.snapshot, network),
                command=bevel_tui_command(network),
                name=release.name,
                network=network,
            )
        drift = (change for change in self.cluster.changed if change.is_drift)
        is_changed = any((one.namespace, one.release) == (self.namespace, name) for one in drift)
        remedy = advise_on_own_release(self.cluster, release.namespace, name) if is_changed else None
        if remedy and remedy.command:
            yield offer_repair(self.snapshot, self.cluster.cluster, remedy.command.network, self.kubeconfig)


def offer_repair(snapshot: Snapshot, cluster: str, network: str, kubeconfig: str | None) -> Action:
    """Return the action that undoes all of a network's drift. `cluster` is the one in which the user has noticed it."""
    access = find_access(snapshot, cluster, kubeconfig)
    return Action(
        kind="repair",
        title=f"Repair network {network}?",
        effect="This restores what was deployed. It applies no edits of the preset."
        + _describe_reissues(snapshot, network),
        command="",
        cluster=cluster,
        context=access.context,
        name=network,
        network=network,
    ).with_command(repair_command(network).bind(access))


def _add_objection(snapshot: Snapshot, action: Action) -> Action:
    """Return the action with the reason why it would be refused, or with the effect of restarting its node."""
    refusals = list_deploy_refusals(snapshot, action.network) if action.is_deployment else ()
    if refusals:
        objection = explain_refusal(refusals[0])
        return action.model_copy(update={"effect": objection, "objection": objection})
    if action.kind != "restart-pod":
        return action
    restart = evaluate_restart(snapshot, action.cluster, action.namespace, pod=action.name)
    if action.shell_command:
        action = action.with_command(store_evidence_first(snapshot, action.cluster, action.shell_command))
    effect = restart.objection or f"{action.effect} {restart.pause}".rstrip()
    return action.model_copy(
        update={"effect": effect, "objection": restart.objection, **_locate_node(snapshot, action)}
    )


def _locate_node(snapshot: Snapshot, action: Action) -> dict[str, object]:
    """Return the `Action` fields that are needed to check again, when the action runs, that its node can be stopped.

    A peer that is not ready gets no `node`, but its network is needed to store the evidence of its crash. For anything else
    that is not a ready node, the result is empty.
    """
    cluster = snapshot.cluster(action.cluster)
    network = next((n for n in snapshot.networks if action.namespace in n.namespaces.get(action.cluster, ())), None)
    if cluster is None or network is None:
        return {}
    is_ready = KubeObject(cluster.find("Pod", action.namespace, action.name)).is_ready
    release = _find_release(snapshot, cluster, "Pod", action.namespace, action.name)
    step_id = release_id(action.cluster, str(action.namespace), release)
    peer_ids = {state.node.id for state in evaluate_health(snapshot, network).nodes if state.node.role == "peer"}
    if not is_ready and step_id not in peer_ids:
        return {}
    seen = [each for each in snapshot.clusters if each.cluster in network.clusters]
    return {
        "node": step_id if is_ready else "",
        "network": network.name,
        "clusters": tuple((each.cluster, each.context or each.cluster, each.kubeconfig or None) for each in seen),
    }


def offer_deployment(snapshot: Snapshot, cluster: str, namespace: str | None, kubeconfig: str | None) -> list[Action]:
    """Return an action that redeploys the network that owns the namespace.

    If no network owns it, return one action for each network in the cluster.
    """
    networks = [network for network in snapshot.networks if cluster in network.clusters]
    owners = [network for network in networks if namespace in network.namespaces.get(cluster, ())]
    return [
        Action(
            kind="retry-release",
            title=f"Deploy network {network.name} again?",
            effect=_describe_deployment(snapshot, network.name),
            command="",
            cluster=cluster,
            context=network.clusters[cluster],
            name=network.name,
            network=network.name,
        ).with_command(bevel_tui_command(network.name).bind(find_access(snapshot, cluster, kubeconfig)))
        for network in owners or networks
    ]


def _describe_deployment(snapshot: Snapshot, network: str) -> str:
    text = (
        f"bevel-tui redeploys network {network} from the preset stored in its clusters. Edits to your file are not "
        "applied. The run installs every release that is missing, damaged or different from that preset, so it also "
        "finishes an interrupted change. Ledger data and keys are kept."
    )
    if any(facts.name == network and evaluate_health(snapshot, facts).has_grown_rounds for facts in snapshot.networks):
        text += " All validators are restarted together, because their round timeouts have grown."
    return text + _describe_reissues(snapshot, network)


def _describe_reissues(snapshot: Snapshot, network: str) -> str:
    text = ""
    for facts, cluster, step in list_observed_steps(snapshot):
        if facts.name == network and find_deployed(cluster, step):
            for secret in list_missing(cluster, step.reissues):
                text += f" The CA of {step.organization} issues a new key and certificate for Secret {secret.name}."
    return text


def _find_owning_job(cluster: ClusterSnapshot, obj: KubeObject) -> KubeObject | None:
    return next((cluster.find("Job", obj.namespace, owner.name) for owner in obj.owners if owner.kind == "Job"), None)


def _find_release(snapshot: Snapshot, cluster: ClusterSnapshot, kind: str, namespace: str | None, name: str) -> str:
    """Return the name of the release that rendered an object or its workload, or "" if there is none."""
    if kind == "Release":
        return name
    obj = cluster.find(kind, namespace, name)
    workload_kind, workload_name = workload_of(cluster, obj, kind) if obj is not None else (kind, name)
    key = object_key(workload_kind, namespace, workload_name)
    for network in snapshot.networks:
        for step in network.steps:
            if step.release and step.cluster == cluster.cluster and key in step.renders:
                return step.release
    return find_release_name(cluster, kind, namespace, name)
