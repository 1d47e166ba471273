"""A run as a drawing: each cluster has one line for each of its topics. The steps behind them are in `run_outline`."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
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
from bevel_tui.views.run_parts import BAD, DONE, ClusterProgress, StepView
from bevel_tui.views.state import RunView


def describe_run(view: RunView, *, with_topics: bool = True, failed_steps: Collection[str] = ()) -> Drawing:
    """The network of a run, as far as the run has come. The nodes of `failed_steps` are drawn as failed."""
    topics = assign_topics(view)
    titles = order_titles(view, topics) if with_topics else ()
    clusters = [
        _describe_cluster(view, cluster, topics, titles, failed_steps)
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
    view: RunView,
    cluster: ClusterProgress,
    topics: Mapping[str, RunTopic],
    titles: Sequence[str],
    failed_steps: Collection[str],
) -> ClusterBox:
    phases = []
    for title in titles:
        steps = [step for step in cluster.steps if topics[step.id].title == title]
        # a preparation shows only while it runs or has failed
        shown = [step for step in steps if topics[step.id].is_counted or step.state == "running" or step.state in BAD]
        counted = [step for step in steps if topics[step.id].is_counted]
        if counted:
            phases.append(_describe_topic(view, cluster, title, counted, _sum_states(view, shown)))
    organizations = []
    for organization in cluster.organizations.values():
        if organization.name is not None:
            steps = list(organization.steps.values())
            nodes = tuple(
                DrawnNode(
                    name_role(s.label, organization.name), "failed" if s.id in failed_steps else _judge_node(view, s)
                )
                for s in steps
                if s.is_node
            )
            organizations.append(OrganizationBox(organization.name, nodes, _sum_states(view, steps)))
    states = [phase.state for phase in phases] or [node.state for box in organizations for node in box.nodes]
    return ClusterBox(
        cluster.name,
        tuple(organizations),
        find_worst(states),
        gateway="" if titles else " ".join(cluster.addresses),
        domain="" if titles else ", ".join(cluster.domains),
        phases=tuple(phases),
    )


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
        is_waiting = any(step.kind == "address" and step.state == "running" for step in steps)
        note = "waits for an address" if is_waiting else "installing"
        return Phase(title, state, " ".join(cluster.addresses) or (note if state in ("running", "warning") else ""))
    if title == DNS:
        if state == "running" and any(domain.waiting and domain.ready is None for domain in cluster.domains.values()):
            return Phase(title, "warning", "needs records")
        return Phase(title, state, ", ".join(f"*.{domain}" for domain in cluster.domains))
    if title == CLUSTER:
        return Phase(title, state, {"running": "starting", "ok": "runs on this machine"}.get(state, ""))
    if nodes:
        return Phase(title, state, f"{done}/{len(steps)}", nodes, f"{done}/{len(steps)}")
    note = {"ok": "ready", "running": "in progress", "warning": "in progress", "failed": "failed"}.get(state, "")
    return Phase(title, state, note)


def _describe_checks(view: RunView, cluster: str, steps: Sequence[StepView], state: str) -> Phase:
    """A check from a pod counts for the pod's cluster, as its step does. The Ledger line has a place of its own."""

    def is_own(check: CheckResult) -> bool:
        return (check.cluster if check.vantage == HERE else check.vantage) == cluster and check.id != "ledger-works"

    results = list(filter(is_own, view.checks))
    passed = sum(check.status in ("ok", "warning") and check.category != "exposure" for check in results)
    if retried := sum(is_own(attempt.result) for attempt in view.list_failing_links()):
        return Phase(CHECKS, "warning", f"retrying {retried}")
    if failed := sum(check.status == "failed" for check in results):
        return Phase(CHECKS, "failed", f"{failed} failed, {passed} passed")
    if state == "failed":
        return Phase(CHECKS, state, "failed")
    if not passed and state == "running":  # the step begins by waiting for the nodes
        return Phase(CHECKS, PLANNED)
    is_pending = any(not step.ended for step in steps)
    return Phase(CHECKS, "running" if passed and is_pending else state, f"{passed} passed" if passed else "")


def _judge_step(view: RunView, step: StepView) -> str:
    """The state of what a step is about. What existed before the run stays there until its step changes it or waits for it."""
    is_kept = step.existed and view.command == "deploy"
    if step.state == "running" and step.findings:
        return "warning"
    if step.state == "running":
        return "ok" if is_kept and step.applied is None and not step.waiting_for else "running"
    if step.state in BAD:
        return "failed"
    if step.state in DONE or (is_kept and step.started is None):
        return "ok"
    return "cancelled" if step.state == "cancelled" and step.started is not None else PLANNED


def _sum_states(view: RunView, steps: Sequence[StepView]) -> str:
    return find_worst(_judge_step(view, step) for step in steps)


def _judge_node(view: RunView, step: StepView) -> str:
    is_removal = view.command == "destroy" or (step.applied is not None and step.applied.action == "uninstall")
    state = _judge_step(view, step)
    return {"ok": "absent", PLANNED: "ok"}.get(state, state) if is_removal else state
