"""Render a run for a pipe by default: the plan, then progress in the plan's words, and each problem once.

Only nodes and the plan's rows count as progress. Releases, handoffs and Kubernetes' own messages are left to `-o wide`.
A problem is only printed here if the run keeps waiting for it, because someone may still fix it. If it passes, it is
never mentioned, and if it ends its step, the summary explains it.
"""

from __future__ import annotations

from datetime import tzinfo
from typing import TextIO

from bevel_tui.cli.output.changes import make_canvas
from bevel_tui.cli.output.lines import HEARTBEAT, RUN, WAITING_LINE_INTERVAL, LineRenderer
from bevel_tui.diagnosis.explanation.groups import normalize_sentence
from bevel_tui.records import events
from bevel_tui.records.change_rows import RESTATED_EFFECTS, ChangeRow
from bevel_tui.records.checks import CheckResult, name_connection
from bevel_tui.records.findings import Finding
from bevel_tui.records.network import Network
from bevel_tui.records.problem import Problem
from bevel_tui.text.display.state_labels import few, style
from bevel_tui.text.display.time_formats import duration
from bevel_tui.views.board.run_activity import name_work
from bevel_tui.views.checks import about
from bevel_tui.views.deployment.run_problems import is_sandbox_creating_records, list_wrong_records
from bevel_tui.views.deployment.run_results import ADDRESS_DOUBTED, merge_shared_notices
from bevel_tui.views.findings.problems import from_finding
from bevel_tui.views.review.change_list import count_rows, draw_rows
from bevel_tui.views.run_parts import BAD, DONE, StepView

#: Seconds of silence before a heartbeat line, which is the only line about an ordinary wait.
BRIEF_HEARTBEAT = 30.0

#: Seconds for which a problem may pass or end its step before it is printed. Kubernetes retries a pull within this time.
PROBLEM_DELAY = 20.0

_PLAN = ("plan", "bold")
_ROW_LABELS = {"+": "added", "~": "changed", "-": "removed"}
#: the kinds of steps that change nothing
_TESTS = ("check", "links")


class BriefRenderer(LineRenderer):
    """Prints the milestones and problems of a run. With `has_shown_plan`, a prompt has already listed the changes."""

    _heartbeat = BRIEF_HEARTBEAT

    def __init__(
        self,
        stderr: TextIO,
        *,
        colour: bool = False,
        zone: tzinfo | None = None,
        network: Network | None = None,
        has_shown_plan: bool = False,
    ) -> None:
        super().__init__(stderr, colour=colour, zone=zone, network=network)
        self._has_shown_plan = has_shown_plan
        self._is_first_deployment = False
        #: warnings that are held back for a moment, because other clusters may have the same
        self._warnings: list[events.Notice] = []
        self._open_rows: list[ChangeRow] = []
        #: the code and the words of each problem that was printed -> the steps that have it
        self._problems: dict[tuple[str, str], set[str | None]] = {}
        #: the time at which each step's finding was first raised, until it is printed
        self._new_findings: dict[tuple[str, str], float] = {}
        self._printed_reasons: set[str | None] = set()
        self._printers[events.ChangesPlanned] = self._print_plan

    def handle(self, event: events.AnyEvent) -> None:
        if not isinstance(event, events.Notice):
            self._print_warnings()
        super().handle(event)
        if isinstance(event, events.StepFinished):
            self._print_finished_rows(event)

    def tick(self, now: float) -> None:
        self._print_warnings()
        if self.view.finished is None and not is_sandbox_creating_records(self.view, now):
            for domain in self.view.list_awaited_domains():
                self._print_dns_waiting(domain.model_copy(update={"time": now}))
        for step in self.view.list_steps("running") if self.view.finished is None else ():
            self._print_problems(step, now, delay=PROBLEM_DELAY)
        super().tick(now)

    def _name(self, step: StepView) -> str:
        return name_work(self.view, step)

    def _name_gateway(self, event: events.AddressKnown) -> str:
        return "the gateway"

    # ------------------------------------------------------------ what is left out

    def _is_routine(self, event: events.AnyEvent) -> bool:
        """Return whether the event is neither a milestone nor a problem, and asks nothing of the user."""
        match event:
            case events.StepStarted():
                return event.attempt == 1
            case events.StepFinished():
                return self._is_routine_end(event)
            case events.ReleaseApplied():
                return (
                    self._is_first_deployment or event.action == "uninstall" or not self.view.steps[event.step].is_node
                )
            case events.DnsWaiting():
                return is_sandbox_creating_records(self.view, event.time) and not list_wrong_records([event])
            case events.DnsReady():
                return not event.behind and (event.cluster, event.domain) not in self._printed_records
            case events.AddressKnown():
                is_doubted = any(notice.code == ADDRESS_DOUBTED for notice in self.view.notices)
                own_steps = [step for step in self.view.clusters[event.cluster].steps if step.organization is None]
                return not is_doubted and all(step.applied is None or step.existed for step in own_steps)
            case events.CheckDone():  # the summary has the causes of those that fail
                return event.result.status != "ok" or self._name_retry(event.result) not in self._printed_warnings
            case events.Notice():
                return self._is_routine_notice(event)
        return isinstance(event, events.LinksTested | events.HandoffMoved | events.ResourceChanged | events.LogLine)

    def _is_routine_notice(self, event: events.Notice) -> bool:
        if event.code == events.JOB_PROGRESS:
            return event.step not in self._printed_stalls
        step = self.view.steps.get(event.step or "")
        if step is not None and step.release and event.level == "info" and event.code is None:
            return step.id not in self._printed_stalls and (not step.is_node or self._has_own_row(step))
        if event.level == "info" and not event.is_effect and (event.result or event.code == events.DATA_KEPT):
            return self.view.command == "destroy"  # its summary has what remains to be done
        is_in_plan = bool(self.view.changes) and event.code in RESTATED_EFFECTS and event.level == "info"
        return is_in_plan or event.code == events.PLACEHOLDER_CHARTS

    def _is_routine_end(self, event: events.StepFinished) -> bool:
        step = self.view.steps[event.step]
        if event.outcome == "skipped":
            is_blocked = any(need.state not in DONE for need in self.view.list_needs(step))
            is_left = step.is_postponed or self.view.is_external(step) or event.code == events.CLUSTER_ABSENT
            return step.kept_by is None and (is_left or is_blocked or bool(self.view.list_steps(*BAD)))
        if step.state not in DONE:
            return step.kind in _TESTS or event.code == events.STEP_AWAITED
        if step.id in self._printed_waits or self._has_problems(step):
            return False
        if event.outcome == "unchanged" or self.view.is_external(step):
            return True
        if step.is_node:
            return self._has_own_row(step)
        is_in_plan = any(step.id in row.steps for row in self.view.changes)
        return step.applied is None or is_in_plan or self._is_first_deployment or self.view.command == "destroy"

    def _is_ordinary_wait(self, step: StepView, now: float) -> bool:
        is_ordinary = not step.awaited_nodes and (self._is_first_deployment or not step.is_node or step.has_findings)
        return is_ordinary or step.elapsed(now) < WAITING_LINE_INTERVAL

    # ------------------------------------------------------------ the plan and its progress

    def _announce_run(self, event: events.RunStarted, description: str) -> None:
        self._is_first_deployment = not any(step.is_node and step.existed for step in event.steps)
        self._report(event, RUN, description)

    def _print_plan(self, event: events.ChangesPlanned) -> None:
        self._open_rows = [row for row in event.rows if row.steps]
        if self._has_shown_plan:
            return
        self._report(event, _PLAN, count_rows([(row, "planned") for row in event.rows]))
        for line in draw_rows([(row, "planned") for row in event.rows], make_canvas(self._printer)):
            self._printer.write_unwrapped(*line)

    def _has_own_row(self, step: StepView) -> bool:
        return any(row.subject == self._name(step) for row in self._open_rows)

    def _is_complete(self, row: ChangeRow) -> bool:
        return all(name in self.view.steps and self.view.steps[name].state in DONE for name in row.steps)

    def _print_finished_rows(self, event: events.StepFinished) -> None:
        for row in [row for row in self._open_rows if event.step in row.steps and self._is_complete(row)]:
            self._open_rows.remove(row)
            steps = [self.view.steps[name] for name in row.steps]
            if any(step.state == "ok" and not self.view.is_external(step) for step in steps):
                cluster = event.cluster if all(step.cluster == event.cluster for step in steps) else ""
                text = f"{row.subject} to {row.new}" if row.new else row.subject
                self._print_line(event.time, cluster, (_ROW_LABELS[row.sign], style("ok")), text)

    def _describe_activity(self) -> str:
        running = self.view.list_steps("running")
        # The tests start early, and then wait for the nodes.
        work = self._list_work([step for step in running if step.kind not in _TESTS] or running)
        return f"running: {work}" if work else "running"

    def _describe_wait(self, step: StepView) -> str:
        if step.findings and any(step.id in steps for steps in self._problems.values()):
            return f"{self._name(step)} (held up by the problem above)"
        awaited = f" (waiting for {few(step.waiting_for)})" if step.waiting_for and not step.release else ""
        return f"{self._name(step)}{awaited}"

    def _print_release_applied(self, event: events.ReleaseApplied) -> None:
        self._report(event, ("starting" if event.action == "install" else "updating", ""), self._name_step(event.step))

    def _print_step_finished(self, event: events.StepFinished) -> None:
        step = self.view.steps[event.step]
        if step.state in DONE:
            self._print_success(event, step)
            return
        if step.state == "skipped":
            if event.reason not in self._printed_reasons:
                self._printed_reasons.add(event.reason)
                super()._print_step_finished(event)
            return
        after = f" after {duration(event.duration)}" if step.state in BAD else ""
        self._report(event, self._format_state(event.outcome), f"{self._name(step)}{after}")
        for line in step.logs if step.state in BAD else ():
            self._print_log_line(line)

    def _print_success(self, event: events.StepFinished, step: StepView) -> None:
        is_removal = step.applied is not None and step.applied.action == "uninstall"
        label = ("removed", style("ok")) if is_removal else self._format_state(event.outcome)
        took = "" if event.outcome == "unchanged" else f" in {duration(event.duration)}"
        note = "; the problems reported for it no longer apply" if self._has_problems(step) else ""
        self._report(event, label, f"{self._name(step)}{took}{note}")

    def _print_run_finished(self, event: events.RunFinished) -> None:
        """Print nothing, because the summary begins with the verdict."""

    def _print_dns_waiting(self, event: events.DnsWaiting) -> None:
        if not list_wrong_records([event]):  # new records are missing at first
            self._printed_servers.setdefault((event.cluster, event.domain), (event.time, event.servers))
        super()._print_dns_waiting(event)

    def _print_records(self, event: events.DnsWaiting, *, is_repeated: bool = False) -> None:
        super()._print_records(event, is_repeated=is_repeated or bool(self._printed_records))

    # ------------------------------------------------------------ problems

    def _has_problems(self, step: StepView) -> bool:
        """Return whether a step has a problem that was printed. A link test also ends if a link stays blocked."""
        return step.kind != "links" and any(step.id in steps for steps in self._problems.values())

    def _print_finding(self, event: events.FindingRaised) -> None:
        if event.step is None:
            self._report_finding(event.finding, None, event.time)
        else:
            self._new_findings.setdefault((event.step, event.finding.id), event.time)

    def _print_problems(self, step: StepView, now: float, *, delay: float) -> None:
        """Print the findings that a step has had for at least `delay` seconds."""
        for finding in step.findings:
            raised = self._new_findings.get((step.id, finding.id))
            if raised is not None and now - raised >= delay:
                del self._new_findings[step.id, finding.id]
                self._report_finding(finding, step, now)

    def _report_finding(self, finding: Finding, step: StepView | None, time: float) -> None:
        # A check is only where a fault has shown, and the cause of a blocked link names its ends.
        problem = from_finding(finding, {"check": None, "links": ""}.get(step.kind, self._name(step)) if step else None)
        names = (finding.name, finding.namespace or "", step.label if step else "")
        kind = f"{finding.severity} {finding.code}"
        # A step's problem is often reworded as Kubernetes retries, and each container reports it.
        reworded = (key for key, steps in self._problems.items() if key[0] == kind and step and step.id in steps)
        key = next(reworded, (kind, normalize_sentence(problem.cause, names)))
        if key not in self._problems:
            self._print_problem(time, finding.cluster, problem)
        self._problems.setdefault(key, set()).add(step.id if step else None)

    def _print_problem(self, time: float, cluster: str, problem: Problem) -> None:
        text = ": ".join((*problem.places, f"{problem.cause} [{problem.code}]"))
        self._print_line(time, cluster, self._format_state(problem.severity), text)
        self._print_remedy(problem.remedy)
        if problem.command and problem.effect != "reads":
            self._print_continuation(f"  $ {problem.command}")

    def _forget_problems(self, step_id: str) -> None:
        """Forget a step's problems, so that they are printed again if they recur."""
        remaining = {key: steps - {step_id} for key, steps in self._problems.items()}
        self._problems = {key: steps for key, steps in remaining.items() if steps}

    def _print_stall(self, event: events.StepStalled) -> None:
        """Print a stall, unless a line about another step has said the same."""
        self._print_problems(self.view.steps[event.step], event.time, delay=0.0)
        others = [stall for name, stall in self._printed_stalls.items() if name != event.step]
        if event.is_over:
            self._forget_problems(event.step)
        elif not event.causes and self._is_retrying(self.view.steps[event.step]):
            return
        elif event.causes and any(had_causes for _, had_causes in others):
            self._printed_stalls.setdefault(event.step, (event.time, True))
            return
        elif not event.causes and any(event.time - time < HEARTBEAT for time, _ in others):
            return
        super()._print_stall(event)

    def _is_retrying(self, step: StepView) -> bool:
        """Return whether a step repeats a check whose failure has been printed."""
        retries = (self._name_retry(retry.result) for retry in self.view.list_failing_links())
        return step.kind == "check" and any(retry in self._printed_warnings for retry in retries)

    def _describe_retry(self, event: events.CheckRetried) -> str:
        result = event.result
        problem = result.summary if result.category == "clusters" else about(result)
        return f"for another {duration(event.seconds_left)}: {problem}"

    def _describe_recovery(self, result: CheckResult) -> str:
        return f"the check of {name_connection(result.target) or result.target} passes now"

    def _describe_stall(self, event: events.StepStalled) -> str:
        if event.causes:
            return "The run keeps waiting, and continues once that is fixed."
        awaited = f"; waiting for {'; '.join(event.waiting_for)}" if event.waiting_for else ""
        return f"{self._name_step(event.step)}: no progress for {duration(event.seconds)}{awaited}"

    def _print_notice(self, event: events.Notice) -> None:
        if event.level == "warning" and event.cluster:
            self._warnings.append(event)
            return
        self._print_warnings()
        if event.code == events.REMOVAL_LISTED and event.level == "info":
            self._report(event, _PLAN, event.text)
        else:
            super()._print_notice(event)

    def _print_warnings(self) -> None:
        for notice in merge_shared_notices(self._warnings):
            super()._print_notice(notice)
        self._warnings.clear()
