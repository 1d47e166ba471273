"""The repairs that a snapshot offers. Each is shown with its command, and must be confirmed. Pure."""

from __future__ import annotations

from typing import Any

from bevel_tui.clusters.kube.job_copies import CONTROLLER_LABELS
from bevel_tui.diagnosis.finding import bevel_tui_command
from bevel_tui.diagnosis.health.judge import judge_health
from bevel_tui.diagnosis.relations.node_losses import judge_restart
from bevel_tui.network.stop_rule import make_sentence
from bevel_tui.plan.decide.steps.manual_changes import describe_overwritten, restarts_pods
from bevel_tui.plan.running.release_records import SECRET_PREFIX
from bevel_tui.platforms.common.step_ids import release_id
from bevel_tui.records.actions import Action
from bevel_tui.records.argocd import application_of
from bevel_tui.records.objects import Object, get_labels, get_metadata, get_spec, has_ready_condition
from bevel_tui.records.snapshot import ClusterSnapshot, ReleaseState, Snapshot
from bevel_tui.records.text.shell import helm, kubectl, quoted

#: jq filter that removes the controller's labels and the selector, which the API server only accepts if it created it itself
_JQ_FILTER = (
    "del(.spec.selector,.spec.template.metadata.labels[" + ",".join(f'"{label}"' for label in CONTROLLER_LABELS) + "])"
)
#: kinds of objects that reachability checks concern
_CHECKED = {"Host", "Domain", "Ledger"}


def offer_actions(
    snapshot: Snapshot, cluster: str, kind: str, namespace: str | None, name: str, kubeconfig: str | None = None
) -> tuple[Action, ...]:
    """Return the possible repairs for an object of a snapshot, including those of its pods' Job and its release.

    The commands are complete: they contain the context, and the kubeconfig if one is given.
    """
    cluster_snapshot = snapshot.cluster(cluster)
    if cluster_snapshot is None:
        return ()
    tools = _Tools(cluster_snapshot.context or cluster, kubeconfig, cluster_snapshot.kubeconfig or kubeconfig)
    base = f"{tools.kubectl} -n {quoted(str(namespace))}"
    actions: list[Action] = []
    if kind in _CHECKED:
        networks = [n.name for n in snapshot.networks if cluster in n.clusters]
        actions += [
            rerun_checks_action(network, cluster, cluster_snapshot.context or cluster, tools) for network in networks
        ]
    obj = cluster_snapshot.find(kind, namespace, name)
    common: dict[str, Any] = {
        "cluster": cluster,
        "context": cluster_snapshot.context or cluster,
        "kubeconfig": cluster_snapshot.kubeconfig or None,
        "namespace": namespace,
    }
    if kind == "Pod" and obj is not None:
        actions.append(
            Action(
                kind="restart-pod",
                title=f"Restart pod {name}?",
                effect="bevel-tui deletes the pod, and its controller creates a new one. Data in memory is lost.",
                command=f"{base} delete pod {quoted(name)}",
                name=name,
                uid=_uid_of(obj),
                **common,
            )
        )
    job = name if kind == "Job" else _job_of(obj)
    live = cluster_snapshot.find("Job", namespace, job) if job else None
    if job and live is not None and not application_of(live):  # Argo CD would notice another Job as a difference
        actions.append(
            Action(
                kind="rerun-job",
                title=f"Run Job {job} again?",
                effect="bevel-tui deletes the Job and its pods, and then recreates the Job.",
                command=f"{base} get job {quoted(job)} -o json | jq '{_JQ_FILTER}' | {base} replace --force -f -",
                name=job,
                uid=_uid_of(live),
                **common,
            )
        )
    actions += _release_actions(snapshot, cluster_snapshot, kind, namespace, name, common, tools)
    return tuple(_apply_stop_rule(snapshot, action) for action in actions)


def _apply_stop_rule(snapshot: Snapshot, action: Action) -> Action:
    """Add to an action what the restart of its node means for the ledger."""
    if action.kind == "restart-pod":
        restart = judge_restart(snapshot, action.cluster, action.namespace, pod=action.name)
    elif action.kind in {"rollback", "put-back"}:
        restart = judge_restart(snapshot, action.cluster, action.namespace, release=action.name)
    else:
        return action
    effect = restart.objection or f"{action.effect} {restart.pause}".rstrip()
    return action.model_copy(
        update={"effect": effect, "objection": restart.objection, **_locate_node(snapshot, action)}
    )


def _locate_node(snapshot: Snapshot, action: Action) -> dict[str, Any]:
    """The fields by which the rule is applied again when the action runs. Empty if it restarts nothing that is ready."""
    cluster, release = snapshot.cluster(action.cluster), action.name
    network = next((n for n in snapshot.networks if action.namespace in n.namespaces.get(action.cluster, ())), None)
    if cluster is None or network is None:
        return {}
    if action.kind == "restart-pod":
        if not has_ready_condition(cluster.find("Pod", action.namespace, action.name) or {}):
            return {}
        release = _release_of(snapshot, cluster, "Pod", action.namespace, action.name) or ""
    seen = [each for each in snapshot.clusters if each.cluster in network.clusters]
    return {
        "node": release_id(action.cluster, str(action.namespace), release),
        "network": network.name,
        "clusters": tuple((each.cluster, each.context or each.cluster, each.kubeconfig or None) for each in seen),
    }


class _Tools:
    """Start of kubectl and helm commands for one context.

    `kubeconfig` is the one of all clusters, which bevel-tui's commands need, and `of_cluster` that of this context.
    """

    def __init__(self, context: str, kubeconfig: str | None, of_cluster: str | None) -> None:
        self._file = f" --kubeconfig {quoted(kubeconfig)}" if kubeconfig else ""
        self.kubectl = kubectl(context, kubeconfig=of_cluster)
        self.helm = helm(context, kubeconfig=of_cluster)

    def ours(self, words: str, network: str) -> str:
        """Return a bevel-tui command that uses the preset in a network's clusters."""
        return bevel_tui_command(network, words) + self._file


def rerun_checks_action(network: str, cluster: str, context: str, tools: _Tools) -> Action:
    """Return the action that repeats a network's reachability checks.

    It changes nothing, but must be confirmed as well.
    """
    return Action(
        kind="rerun-checks",
        title=f"Run the checks for network {network} again?",
        effect="bevel-tui tests names, gateways and nodes again without making changes.",
        command=tools.ours("check", network),
        cluster=cluster,
        context=context,
        name=network,
        network=network,
    )


def offer_deployment(snapshot: Snapshot, cluster: str, namespace: str | None, kubeconfig: str | None) -> list[Action]:
    """Return the deployment of the network that has this namespace, or else of each one in the cluster."""
    networks = [network for network in snapshot.networks if cluster in network.clusters]
    owners = [network for network in networks if namespace in network.namespaces.get(cluster, ())]
    return [
        Action(
            kind="retry-release",
            title=f"Deploy network {network.name} again?",
            effect=_describe_deployment(snapshot, network.name),
            command=_Tools(network.clusters[cluster], kubeconfig, kubeconfig).ours("deploy", network.name),
            cluster=cluster,
            context=network.clusters[cluster],
            name=network.name,
            network=network.name,
        )
        for network in owners or networks
    ]


def _describe_deployment(snapshot: Snapshot, network: str) -> str:
    text = (
        f"bevel-tui deploys network {network} again with the preset that its clusters store. Edits of your file are not "
        "applied. The run installs every release that is missing, damaged or differs from that preset, so it also "
        "finishes an interrupted change. Ledger data and keys stay."
    )
    if any(facts.name == network and judge_health(snapshot, facts).has_grown_rounds for facts in snapshot.networks):
        text += " The run restarts all validators together, because their round timeouts have grown."
    return text


def _release_actions(
    snapshot: Snapshot,
    cluster_snapshot: ClusterSnapshot,
    kind: str,
    namespace: str | None,
    name: str,
    common: dict[str, Any],
    tools: _Tools,
) -> list[Action]:
    release = name if kind == "Release" else _release_of(snapshot, cluster_snapshot, kind, namespace, name)
    release_state = next((r for r in cluster_snapshot.releases if (r.namespace, r.name) == (namespace, release)), None)
    if release_state is None:
        return []
    actions = []
    network = release_state.network or next((n.name for n in snapshot.networks), None)
    if network is not None:
        actions.append(
            Action(
                kind="retry-release",
                title=f"Reinstall release {release_state.name}?",
                effect=_describe_deployment(snapshot, network),
                command=tools.ours("deploy", network),
                name=release_state.name,
                network=network,
                **common,
            )
        )
    # A complete revision is what the preset says. Only a deployment judges another one, so there is no rollback of it.
    if release_state.status != "deployed":
        revision = _last_good(cluster_snapshot, release_state)
        fields = {
            "kind": "rollback",
            "title": f"Roll release {release} back to revision {revision}?",
            "effect": f"Helm reapplies the objects from revision {revision}. That undoes the unfinished change, also if it "
            "restricts access, and restarts the pods that have it. The next deployment tries the change again.",
        }
    else:
        revision = release_state.revision if _is_changed(cluster_snapshot, kind, namespace, name) else 0
        fields = {
            "kind": "put-back",
            "title": f"Undo the manual changes to release {release}?",
            "effect": f"Helm reapplies the objects from revision {revision}."
            + _describe_overwritten(cluster_snapshot, release_state),
        }
    if revision:
        newest = cluster_snapshot.find("Secret", namespace, f"{SECRET_PREFIX}{release}.v{release_state.revision}")
        command = _rollback_command(tools.helm, str(namespace), release_state.name, revision)
        place = {**common, **fields, "name": release_state.name, "network": network}
        actions.append(Action(command=command, revision=revision, uid=_uid_of(newest or {}), **place))
    return actions


def _describe_overwritten(cluster_snapshot: ClusterSnapshot, release: ReleaseState) -> str:
    """Helm applies the whole release, so the changes of all its objects are lost."""
    own = [one for one in cluster_snapshot.changed if (one.namespace, one.release) == (release.namespace, release.name)]
    effects = [each for one in own for each in describe_overwritten(cluster_snapshot.cluster, one, with_additions=True)]
    sentences = [make_sentence(str(effect)) for effect in effects]
    if any(restarts_pods(one, with_additions=True) for one in own):
        sentences.append("Its pods restart.")
    return "".join(f" {sentence}" for sentence in sentences)


def _rollback_command(helm_command: str, namespace: str, release: str, revision: int) -> str:
    """Helm 3 has no --force-conflicts, and overwrites the changes of others."""
    rollback = f"{helm_command} -n {quoted(namespace)} rollback {quoted(release)} {revision}"
    return f"{rollback} --force-conflicts || {rollback}"


def _is_changed(cluster_snapshot: ClusterSnapshot, kind: str, namespace: str | None, name: str) -> bool:
    """Whether somebody changed an object, or stopped its workload."""
    if any(
        (changed_object.kind, changed_object.namespace, changed_object.name) == (kind, namespace, name)
        for changed_object in cluster_snapshot.changed
    ):
        return True
    obj = cluster_snapshot.find(kind, namespace, name) if kind in {"StatefulSet", "Deployment"} else None
    return obj is not None and get_spec(obj).get("replicas") == 0


def _last_good(cluster_snapshot: ClusterSnapshot, release: ReleaseState) -> int:
    """Return the newest earlier revision that was installed completely. 0 without one.

    Helm marks a complete revision as superseded when the next one begins; a failed one stays failed.
    """
    revisions = [0]
    for secret in cluster_snapshot.of("Secret"):
        meta = secret["metadata"]
        labels = meta.get("labels") or {}
        if (
            str(meta.get("name")).startswith(SECRET_PREFIX)
            and (meta.get("namespace"), labels.get("name")) == (release.namespace, release.name)
            and labels.get("status") in {"superseded", "deployed"}
            and int(labels.get("version") or 0) < release.revision
        ):
            revisions.append(int(labels["version"]))
    return max(revisions)


def _uid_of(obj: Object) -> str | None:
    return get_metadata(obj).get("uid")


def _job_of(pod: Object | None) -> str | None:
    for owner in get_metadata(pod or {}).get("ownerReferences") or ():
        if owner.get("kind") == "Job":
            return str(owner.get("name"))
    return None


def _release_of(
    snapshot: Snapshot, cluster_snapshot: ClusterSnapshot, kind: str, namespace: str | None, name: str
) -> str | None:
    """Return the release that rendered an object or its workload."""
    from bevel_tui.diagnosis.object_fields import workload_of

    obj = cluster_snapshot.find(kind, namespace, name)
    workload_kind, workload_name = workload_of(cluster_snapshot, obj, kind) if obj is not None else (kind, name)
    key = f"{workload_kind}/{namespace or ''}/{workload_name}"
    for network in snapshot.networks:
        for step in network.steps:
            if step.release and step.cluster == cluster_snapshot.cluster and key in step.renders:
                return step.release
    labels = get_labels(obj or {})
    return labels.get("app.kubernetes.io/instance") or labels.get("release")
