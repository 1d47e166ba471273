"""Describe a run as a drawing in which each cluster has one line per topic.

`run_outline` shows the individual steps.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence, Set
from dataclasses import replace
from typing import NamedTuple

from bevel_tui.records.checks import CheckResult, split_target
from bevel_tui.records.findings import Finding
from bevel_tui.views.checks import CELL, find_links
from bevel_tui.views.deployment.run_problems import list_wrong_records
from bevel_tui.views.deployment.run_topics import (
    CHECKS,
    CLUSTER,
    DNS,
    GATEWAY,
    LINKS,
    RunTopic,
    assign_topics,
    order_titles,
)
from bevel_tui.views.drawing import (
    AFFECTED,
    PLANNED,
    ClusterBox,
    Drawing,
    DrawnNode,
    OrganizationBox,
    Phase,
    dim_blocked_links,
    find_worst,
    name_role,
)
from bevel_tui.views.hosts.host_rows import HERE, list_rows_by_origin
from bevel_tui.views.run_parts import BAD, DONE, ClusterProgress, OrganizationView, StepView
from bevel_tui.views.state import RunView

#: the note for a topic without nodes, by state
_NOTES = {"ok": "ready", "running": "in progress", "warning": "in progress", "failed": "failed"}
#: the topic to blame for each category of failed check; the other categories point to a node
_SHARED_PARTS = {"dns": DNS, "gateway": GATEWAY, "connection": GATEWAY}
_CLUSTER_NOTES = {"running": "starting", "ok": "running locally"}


class _RunFaults(NamedTuple):
    """Where the causes of failed checks lie: the clusters, their (cluster, topic) pairs, and the IDs of steps."""

    clusters: Set[str] = frozenset()
    topics: Set[tuple[str, str]] = frozenset()
    steps: Set[str] = frozenset()


def _locate_faults(view: RunView, topics: Mapping[str, RunTopic]) -> _RunFaults:
    problems = _list_host_problems(view.checks)
    causes = view.list_check_causes()
    steps = list(filter(None, (_find_release_step(view, finding) for finding in causes)))
    failed_topics = {(name, title) for name in view.clusters for title in _find_failed_topics(problems, name)}
    failed_topics |= {(step.cluster, topics[step.id].title) for step in steps}
    clusters = {finding.cluster for finding in causes if finding.cluster} | {name for name, _ in failed_topics}
    return _RunFaults(clusters, failed_topics, {step.id for step in steps})


def describe_run(view: RunView, *, with_topics: bool = True, step_states: Mapping[str, str] | None = None) -> Drawing:
    """Return a drawing of the network at the run's current progress.

    `step_states` overrides the states of some nodes.
    """
    topics = assign_topics(view)
    titles = order_titles(view, topics) if with_topics else ()
    faults = _locate_faults(view, topics) if titles else _RunFaults()
    clusters = [
        _describe_cluster(
            view, cluster, _list_phases(view, cluster, topics, titles, faults) if titles else None, step_states or {}
        )
        for cluster in view.clusters.values()
        if cluster.name
    ]
    clusters = [replace(box, state="failed") if box.name in faults.clusters else box for box in clusters]
    links = find_links([*view.checks, *(attempt.result for attempt in view.list_failing_links())])
    return Drawing(tuple(clusters), links, topics=titles, fills_width=with_topics)


def describe_reachability(view: RunView, checks: Sequence[CheckResult]) -> Drawing:
    """Return a drawing of the network with the results of `checks`, marking the first point of failure for each
    hostname.
    """
    problems = _list_host_problems(checks)
    states = {host: AFFECTED if check.category in _SHARED_PARTS else "failed" for host, check in problems.items()}
    hosts = ((endpoint.id, split_target(endpoint.url)[0]) for endpoint in view.endpoints)
    # an endpoint's ID starts with the ID of its release
    step_states = {name.rpartition("/")[0]: states[host] for name, host in hosts if host in states}
    drawing = describe_run(view, with_topics=False, step_states=step_states)
    clusters = [_mark_shared_parts(box, _find_failed_topics(problems, box.name)) for box in drawing.clusters]
    links = dim_blocked_links(find_links(checks), clusters)
    return replace(drawing, clusters=tuple(clusters), links=links, fills_width=True)


def _list_host_problems(checks: Sequence[CheckResult]) -> dict[str, CheckResult]:
    """Return the first failed check for each hostname, as seen from this machine."""
    if all(check.status != "failed" for check in checks):
        return {}
    rows = list_rows_by_origin(checks).get(HERE, ())
    return {row.host: row.problem for row in rows if row.host and row.state == "failed" and row.problem}


def _find_failed_topics(problems: Mapping[str, CheckResult], cluster: str) -> set[str]:
    categories = {check.category for check in problems.values() if check.cluster == cluster}
    return {topic for category, topic in _SHARED_PARTS.items() if category in categories}


def _mark_shared_parts(box: ClusterBox, failed_topics: Collection[str]) -> ClusterBox:
    if not failed_topics:
        return box
    return replace(
        box,
        state="failed",
        gateway=box.gateway or "gateway",
        gateway_state="failed" if GATEWAY in failed_topics else PLANNED,
        domain_state="failed" if DNS in failed_topics else PLANNED,
    )


def _describe_cluster(
    view: RunView, cluster: ClusterProgress, phases: Sequence[Phase] | None, step_states: Mapping[str, str]
) -> ClusterBox:
    """Return the box for a cluster. If `phases` is None, the box shows the gateway and domains instead."""
    boxes = tuple(
        OrganizationBox(name, _list_nodes(view, own, step_states), _combine_states(view, own.steps.values()))
        for name, own in cluster.organizations.items()
        if name is not None
    )
    # Links to idle ports are unproven in every deployment, which says nothing about the cluster.
    states = [phase.state for phase in phases or () if (phase.title, phase.state) != (LINKS, "unknown")]
    states = states or [node.state for box in boxes for node in box.nodes]
    box = ClusterBox(cluster.name, boxes, find_worst(states))
    if phases is None:
        return replace(box, gateway=" ".join(cluster.addresses), domain=", ".join(cluster.domains))
    return replace(box, phases=tuple(phases))


def _list_nodes(view: RunView, organization: OrganizationView, step_states: Mapping[str, str]) -> tuple[DrawnNode, ...]:
    nodes = []
    for step in organization.steps.values():
        if step.is_node:
            state = step_states.get(step.id) or _evaluate_node(view, step)
            nodes.append(DrawnNode(name_role(step.label, str(organization.name)), state))
    return tuple(nodes)


def _list_phases(
    view: RunView, cluster: ClusterProgress, topics: Mapping[str, RunTopic], titles: Sequence[str], faults: _RunFaults
) -> list[Phase]:
    phases = []
    for title in titles:
        steps = [step for step in cluster.steps if topics[step.id].title == title]
        # a preparatory step is shown only while it is running or after it has failed
        shown = [step for step in steps if topics[step.id].is_counted or step.is_current]
        counted = [step for step in steps if topics[step.id].is_counted]
        if not counted:
            continue
        phase = _describe_topic(view, cluster, title, counted, _combine_states(view, shown), faults.steps)
        if (cluster.name, title) in faults.topics:
            phase = phase._replace(state="failed")
        elif (title, phase.state) == (CHECKS, "failed") and faults.clusters and cluster.name not in faults.clusters:
            phase = phase._replace(state=AFFECTED)
        phases.append(phase)
    return phases


def _describe_topic(
    view: RunView, cluster: ClusterProgress, title: str, steps: Sequence[StepView], state: str, faulty_ids: Set[str]
) -> Phase:
    node_states = ["failed" if step.id in faulty_ids else _evaluate_node(view, step) for step in steps if step.is_node]
    nodes = tuple(DrawnNode(title, node_state) for node_state in node_states)
    done = sum(_evaluate_step(view, step) in DONE and step.id not in faulty_ids for step in steps)
    if view.command == "destroy":
        return Phase(title, state, "removed" if state == "ok" else f"{done} of {len(steps)} removed", nodes)
    if title == CHECKS:
        return _describe_checks(view, cluster.name, steps, state)
    if title == LINKS:
        return _describe_links(view, cluster.name, state)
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
    return "awaiting an address" if is_waiting else "installing"


def _describe_dns(cluster: ClusterProgress, state: str) -> Phase:
    awaited = [domain.waiting for domain in cluster.domains.values() if domain.waiting and domain.ready is None]
    if state == "running" and awaited:
        is_automatic = cluster.simulated or all(domain.mode != "manual" for domain in awaited)
        if is_automatic and not list_wrong_records(awaited):
            return Phase(DNS, state, "awaiting records")
        return Phase(DNS, "warning", "has wrong records" if list_wrong_records(awaited) else "needs records")
    return Phase(DNS, state, ", ".join(f"*.{domain}" for domain in cluster.domains))


def _describe_links(view: RunView, cluster: str, state: str) -> Phase:
    """Summarize a cluster's row of the grid, in which the final checks replace the early tests."""
    statuses = {one.cluster: one.status for one in view.links if one.vantage == cluster}
    finals = (one for one in view.checks if (one.id, one.vantage) == (CELL, cluster) and one.status != "skipped")
    statuses |= {one.cluster: one.status for one in finals}
    blocked = sum(status == "failed" for status in statuses.values())
    if blocked:
        return Phase(LINKS, "failed", f"{blocked} blocked")
    if state != "ok":
        return Phase(LINKS, state, "testing" if state == "running" else "")
    if statuses and "skipped" not in statuses.values():
        return Phase(LINKS, "ok", f"{len(statuses)} passed")
    return Phase(LINKS, "unknown", "unproven")


def _describe_checks(view: RunView, cluster: str, steps: Sequence[StepView], state: str) -> Phase:
    retried = sum(_counts_for(attempt.result, cluster) for attempt in view.list_failing_links())
    if retried:
        return Phase(CHECKS, "warning", f"retrying {retried}")
    results = [check for check in view.checks if _counts_for(check, cluster)]
    passed = sum(check.status in ("ok", "warning") and check.category != "exposure" for check in results)
    failed = sum(check.status == "failed" for check in results)
    if failed:
        return Phase(CHECKS, "failed", f"{failed} failed, {passed} passed")
    if state == "failed":
        return Phase(CHECKS, state, "failed")
    if not passed:  # the step starts by waiting for the nodes
        return Phase(CHECKS, PLANNED if state == "running" else state)
    return Phase(CHECKS, state if all(step.ended for step in steps) else "running", f"{passed} passed")


def _counts_for(check: CheckResult, cluster: str) -> bool:
    """Return whether a check counts towards a cluster.

    A check that ran in a pod counts towards the pod's cluster, as does the step that ran it. The ``ledger-works`` check
    counts towards no cluster, because it is shown on its own line.
    """
    return (check.cluster if check.vantage == HERE else check.vantage) == cluster and check.id != "ledger-works"


def _evaluate_step(view: RunView, step: StepView) -> str:
    """Return the state of a step's resources.

    Existing resources count as ok until the step changes them or waits for them.
    """
    is_existing = step.existed and view.command == "deploy"
    if step.has_findings:
        return "warning"
    if step.state == "running":
        is_untouched = step.applied is None and not step.waiting_for
        return "ok" if is_existing and is_untouched else "running"
    if step.state in BAD or step.state in DONE:
        return "ok" if step.state in DONE else "failed"
    if step.started is None:
        return "ok" if is_existing else PLANNED
    return "cancelled" if step.state == "cancelled" else PLANNED


def _combine_states(view: RunView, steps: Iterable[StepView]) -> str:
    return find_worst(_evaluate_step(view, step) for step in steps)


def _evaluate_node(view: RunView, step: StepView) -> str:
    is_removal = view.command == "destroy" or (step.applied is not None and step.applied.action == "uninstall")
    state = _evaluate_step(view, step)
    return {"ok": "absent", PLANNED: "ok"}.get(state, state) if is_removal else state


def _find_release_step(view: RunView, finding: Finding) -> StepView | None:
    """Return the step whose release a finding is about. Charts name their objects after the release."""
    place = (finding.cluster, finding.namespace)
    steps = [step for step in view.steps.values() if step.release and (step.cluster, step.namespace) == place]
    owners = [step for step in steps if f"-{step.release}-" in f"-{finding.name}-"]
    return max(owners, key=lambda step: len(step.label), default=None)
