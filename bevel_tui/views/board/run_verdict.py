"""Say what a run is doing, or what keeps it from going on, in the line above its board."""

from __future__ import annotations

from bevel_tui.records.effects import CHANGES_PENDING
from bevel_tui.records.events import CLUSTER_ABSENT, RunFinished
from bevel_tui.text.display.time_formats import clock, duration
from bevel_tui.text.enumerations import join_names
from bevel_tui.views.board.model import DNS, GATEWAY, LINKS, BoardVerdict
from bevel_tui.views.board.step_columns import CHANNELS, assign_columns, find_role
from bevel_tui.views.checks import choose_ledger_state, ledger
from bevel_tui.views.deployment.run_progress import summarize_result
from bevel_tui.views.run_parts import BAD
from bevel_tui.views.state import RunView

_VERBS = {"deploy": "Deploying", "destroy": "Removing", "check": "Checking"}
_WORK_BY_KIND = {
    "cluster": "starting the clusters on this machine",
    "image": "building an image from your code",
    "transfer": "copying the newest blocks between nodes",
}
_WORK_BY_COLUMN = {
    GATEWAY: "installing the gateways",
    DNS: "checking the DNS records",
    CHANNELS: "setting up the channels",
    LINKS: "testing the links",
}


def state_verdict(view: RunView, now: float) -> BoardVerdict:
    """Return what a run is doing and how long it has taken, or else its result."""
    if view.finished is not None:
        return judge_run(view, view.finished)
    sign, work = _describe_obstacle(view) or ("running", _describe_work(view))
    verb = "Stopping" if view.keeps_data else _VERBS.get(view.command, "Running")
    sentence = f"{verb} {view.network}: {work}" if view.network else work[:1].upper() + work[1:]
    return BoardVerdict(sign, sentence, _describe_time(view, now))


def judge_run(view: RunView, finished: RunFinished) -> BoardVerdict:
    """Return the verdict on a finished run. It only says that the ledger works if a test has shown that."""
    line = ledger(view.checks)
    is_complete = all(notice.code not in (CLUSTER_ABSENT, CHANGES_PENDING) for notice in view.notices)
    is_working = line is not None and line.facts.get("answer") == "yes" and choose_ledger_state(line) == "ok"
    if view.command == "deploy" and finished.outcome == "ok" and is_complete and is_working:
        return BoardVerdict("ok", f"{view.network} is deployed and accepts transactions", (duration(view.elapsed()),))
    return BoardVerdict(*summarize_result(view, finished))


def _describe_obstacle(view: RunView) -> tuple[str, str] | None:
    """Return a state and a phrase for what keeps a run from going on as planned, or None."""
    if view.rolling_back:
        return "cancelled", "rolling back what this run created"
    if view.interrupted:
        return "cancelled", "letting running steps finish" if view.interrupted == 1 else "stopping now"
    if view.held:
        return "failed", "fix the cause below, then retry"
    if view.paused:
        return "waiting", "paused, so no new steps start"
    if holding_steps := view.list_holding_steps():
        if all(finding.severity != "error" for step in holding_steps for finding in step.findings):
            return "running", "waiting for a new load balancer to become active"
        return "warning", "continues when the link works"
    waiting = [step for step in view.list_steps("running") if step.kind != "links"]
    if any(finding.severity == "error" for step in waiting for finding in step.findings):
        return "warning", "continues when the cause is fixed"
    if view.list_failing_links():
        return "warning", "a check failed"
    if view.list_steps(*BAD):
        return "failed", "a step failed, and the others continue"
    if any(view.needs_manual_records(event) for event in view.list_awaited_domains()):
        return "warning", "create the DNS records to continue"
    return None


def _describe_work(view: RunView) -> str:
    running = [step for step in view.list_steps("running") if not view.is_external(step)]
    kinds = {step.kind for step in running}
    if work := next((words for kind, words in _WORK_BY_KIND.items() if kind in kinds), ""):
        return work
    if view.started is None:
        return "connecting to the clusters"
    if all(step.started is None for step in view.steps.values()):
        return "reading the clusters and the charts"
    if kinds <= {"check", "links"} and (waits := view.list_operator_waits()):
        parties = dict.fromkeys(name for wait in waits for name in wait.organizations)
        return f"waiting for {join_names(parties, most=3)}"
    if kinds == {"check"} or view.command == "check":
        return "checking whether it is reachable"
    has_nodes = any(map(find_role, running))
    if view.command == "destroy":
        return "stopping the nodes" if has_nodes else "cleaning up"
    if view.list_awaited_domains():
        return "waiting for DNS records"
    if has_nodes:
        return "starting the nodes"
    columns = assign_columns(view)
    titles = {columns[step.id] for step in running}
    return next((words for title, words in _WORK_BY_COLUMN.items() if title in titles), "setting up the organizations")


def _describe_time(view: RunView, now: float) -> tuple[str, ...]:
    retries = view.list_failing_links()
    if retries:
        return (f"retrying for {clock(max(0.0, *(each.time + each.seconds_left - now for each in retries)))} more",)
    elapsed = clock(view.elapsed(now))
    seconds_left = view.estimate_time_left(now)
    # A narrow line drops the last fact, and the time that is left matters more.
    return (f"about {clock(seconds_left)} left", elapsed) if seconds_left else (elapsed,)
