"""A run as a drawing: each cluster has one line for each of its topics. The steps behind them are in `run_outline`."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import replace

from bevel_tui.records.checks import CheckResult, split_target
from bevel_tui.views.checks import find_links
from bevel_tui.views.deployment.run_topics import CHECKS, CLUSTER, DNS, GATEWAY, RunTopic, assign_topics, order_titles
from bevel_tui.views.drawing import (
    PLANNED,
    ClusterBox,
    Drawing,
    DrawnNode,
    OrganizationBox,
    Phase,
    find_worst,
    name_role,
)
from bevel_tui.views.host_rows import HERE, list_rows_by_origin
from bevel_tui.views.run_parts import BAD, DONE, ClusterProgress, OrganizationView, StepView
from bevel_tui.views.state import RunView

#: the notes of a topic without nodes, by its state
_NOTES = {"ok": "ready", "running": "in progress", "warning": "in progress", "failed": "failed"}
_CLUSTER_NOTES = {"running": "starting", "ok": "runs on this machine"}


def describe_run(view: RunView, *, with_topics: bool = True, failed_steps: Collection[str] = ()) -> Drawing:
    """The network of a run, as far as the run has come. The nodes of `failed_steps` are drawn as failed."""
    topics = assign_topics(view)
    titles = order_titles(view, topics) if with_topics else ()
    clusters = [
        _describe_cluster(view, cluster, _list_phases(view, cluster, topics, titles) if titles else None, failed_steps)
        for cluster in view.clusters.values()
        if cluster.name
    ]
    links = find_links([*view.checks, *(attempt.result for attempt in view.list_failing_links())])
    return Drawing(tuple(clusters), links, topics=titles, fills_width=with_topics)


def describe_reachability(view: RunView, checks: Sequence[CheckResult]) -> Drawing:
    """The network of a run with the results of `checks`. A node has failed if one of its host names has."""
    failed_hosts = {row.host for row in list_rows_by_origin(checks).get(HERE, ()) if row.state == "failed"}
    # the id of an endpoint begins with that of its release
    failed_steps = {each.id.rpartition("/")[0] for each in view.endpoints if split_target(each.url)[0] in failed_hosts}
    drawing = describe_run(view, with_topics=False, failed_steps=failed_steps)
    links = find_links(checks)
    cut_off = {name for pair, state in links.items() if state == "failed" for name in pair}
    clusters = tuple(replace(box, state="failed") if box.name in cut_off else box for box in drawing.clusters)
    return replace(drawing, clusters=clusters, links=links, fills_width=True)


def _describe_cluster(
    view: RunView, cluster: ClusterProgress, phases: Sequence[Phase] | None, failed_steps: Collection[str]
) -> ClusterBox:
    """Without `phases`, the box names the gateway and the domains."""
    boxes = tuple(
        OrganizationBox(name, _list_nodes(view, own, failed_steps), _sum_states(view, own.steps.values()))
        for name, own in cluster.organizations.items()
        if name is not None
    )
    states = [phase.state for phase in phases or ()] or [node.state for box in boxes for node in box.nodes]
    box = ClusterBox(cluster.name, boxes, find_worst(states))
    if phases is None:
        return replace(box, gateway=" ".join(cluster.addresses), domain=", ".join(cluster.domains))
    return replace(box, phases=tuple(phases))


def _list_nodes(view: RunView, organization: OrganizationView, failed_steps: Collection[str]) -> tuple[DrawnNode, ...]:
    nodes = []
    for step in organization.steps.values():
        if step.is_node:
            state = "failed" if step.id in failed_steps else _judge_node(view, step)
            nodes.append(DrawnNode(name_role(step.label, str(organization.name)), state))
    return tuple(nodes)


def _list_phases(
    view: RunView, cluster: ClusterProgress, topics: Mapping[str, RunTopic], titles: Sequence[str]
) -> list[Phase]:
    phases = []
    for title in titles:
        steps = [step for step in cluster.steps if topics[step.id].title == title]
        # a preparation shows only while it runs or has failed
        shown = [step for step in steps if topics[step.id].is_counted or step.is_current]
        if counted := [step for step in steps if topics[step.id].is_counted]:
            phases.append(_describe_topic(view, cluster, title, counted, _sum_states(view, shown)))
    return phases


def _describe_topic(
    view: RunView, cluster: ClusterProgress, title: str, steps: Sequence[StepView], state: str
) -> Phase:
    nodes = tuple(DrawnNode(title, _judge_node(view, step)) for step in steps if step.is_node)
    done = sum(_judge_step(view, step) in DONE for step in steps)
    if view.command == "destroy":
        return Phase(title, state, "removed" if state == "ok" else f"{done} of {len(steps)} removed", nodes)
    if title == CHECKS:
        return _describe_checks(view, cluster.name, steps, state)
    if title == GATEWAY:
        return Phase(title, state, _describe_gateway(cluster, steps, state))
    if title == DNS:
        return _describe_dns(cluster, state)
    if nodes:
        return Phase(title, state, f"{done}/{len(steps)}", nodes, f"{done}/{len(steps)}")
    return Phase(title, state, (_CLUSTER_NOTES if title == CLUSTER else _NOTES).get(state, ""))


def _describe_gateway(cluster: ClusterProgress, steps: Sequence[StepView], state: str) -> str:
    if cluster.addresses or state not in ("running", "warning"):
        return " ".join(cluster.addresses)
    is_waiting = any(step.kind == "address" and step.state == "running" for step in steps)
    return "waits for an address" if is_waiting else "installing"


def _describe_dns(cluster: ClusterProgress, state: str) -> Phase:
    if state == "running" and any(domain.waiting and domain.ready is None for domain in cluster.domains.values()):
        return Phase(DNS, "warning", "needs records")
    return Phase(DNS, state, ", ".join(f"*.{domain}" for domain in cluster.domains))


def _describe_checks(view: RunView, cluster: str, steps: Sequence[StepView], state: str) -> Phase:
    if retried := sum(_counts_for(attempt.result, cluster) for attempt in view.list_failing_links()):
        return Phase(CHECKS, "warning", f"retrying {retried}")
    results = [check for check in view.checks if _counts_for(check, cluster)]
    passed = sum(check.status in ("ok", "warning") and check.category != "exposure" for check in results)
    if failed := sum(check.status == "failed" for check in results):
        return Phase(CHECKS, "failed", f"{failed} failed, {passed} passed")
    if state == "failed":
        return Phase(CHECKS, state, "failed")
    if not passed:  # the step begins by waiting for the nodes
        return Phase(CHECKS, PLANNED if state == "running" else state)
    return Phase(CHECKS, state if all(step.ended for step in steps) else "running", f"{passed} passed")


def _counts_for(check: CheckResult, cluster: str) -> bool:
    """A check from a pod counts for the pod's cluster, as its step does. The Ledger line has a place of its own."""
    return (check.cluster if check.vantage == HERE else check.vantage) == cluster and check.id != "ledger-works"


def _judge_step(view: RunView, step: StepView) -> str:
    """The state of what a step is about. What existed before the run stays there until its step changes it or waits for it."""
    is_kept = step.existed and view.command == "deploy"
    if step.is_troubled:
        return "warning"
    if step.state == "running":
        is_untouched = step.applied is None and not step.waiting_for
        return "ok" if is_kept and is_untouched else "running"
    if step.state in BAD or step.state in DONE:
        return "ok" if step.state in DONE else "failed"
    if step.started is None:
        return "ok" if is_kept else PLANNED
    return "cancelled" if step.state == "cancelled" else PLANNED


def _sum_states(view: RunView, steps: Iterable[StepView]) -> str:
    return find_worst(_judge_step(view, step) for step in steps)


def _judge_node(view: RunView, step: StepView) -> str:
    is_removal = view.command == "destroy" or (step.applied is not None and step.applied.action == "uninstall")
    state = _judge_step(view, step)
    return {"ok": "absent", PLANNED: "ok"}.get(state, state) if is_removal else state
