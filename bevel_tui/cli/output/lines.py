"""Render a run as plain lines (time, cluster, state, message) for pipes, CI jobs and simple terminals.

There is a line for every change, but updates on what a step is waiting for are limited to one every few seconds. A
heartbeat line is printed during long silences, because CI systems kill jobs that produce no output. This is the form of
`-o plain` and `-o wide`; `brief_lines` has the default one.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from datetime import tzinfo
from typing import TextIO

from bevel_tui import api
from bevel_tui.cli.output.renderer import Renderer
from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.records import events
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.commands import ANY_PRESET, bevel_tui_command
from bevel_tui.records.network import Network
from bevel_tui.text.display.state_labels import Span, few, plural, strip_styles, style, word
from bevel_tui.text.display.time_formats import duration, time_of_day
from bevel_tui.text.enumerations import join_names
from bevel_tui.views.checks import about
from bevel_tui.views.deployment.run_results import ADDRESS_DOUBTED
from bevel_tui.views.deployment.run_stalls import HOLD_NOTE, IGNORE_OPTION
from bevel_tui.views.findings.problems import spell_advice
from bevel_tui.views.hosts.host_rows import HERE, name_origin
from bevel_tui.views.other_operators import describe_live_wait, list_bundle_tasks
from bevel_tui.views.run_parts import StepView
from bevel_tui.views.state import RunView
from bevel_tui.views.trace import draw_hops

#: Minimum seconds between two lines about the same waiting step.
WAITING_LINE_INTERVAL = 10.0
#: Minimum seconds between two lines about the same node that is catching up, however many steps are waiting for it.
NODE_LINE_INTERVAL = 30.0
#: Seconds of silence before a heartbeat line is printed.
HEARTBEAT = 60.0

#: These kinds of steps are quick, so only their completion is printed.
_QUIET = frozenset({"namespace", "secret", "keys", "handoff", "links", "check"})
_LINK_STATES = {"ok": "passed", "failed": "blocked", "warning": "blocked", "skipped": "unproven"}
RUN = ("run", "bold")


class LineRenderer(Renderer):
    """Prints events to `stderr`, with timestamps in the time zone `zone` (by default, local time).

    The `network` tells which steps belong to other operators.
    """

    _heartbeat = HEARTBEAT

    def __init__(
        self, stderr: TextIO, *, colour: bool = False, zone: tzinfo | None = None, network: Network | None = None
    ) -> None:
        self._printed_parties: set[tuple[tuple[str, ...], str]] = set()
        self._printer = TextStream(stderr, colour)
        self._zone = zone
        self.view = RunView()
        self.view.add_operators(network)
        self._width = 0
        self._last_output_time = 0.0
        self._printed_waits: dict[str, tuple[float, tuple[str, ...]]] = {}
        self._printed_stalls: dict[str, tuple[float, bool]] = {}
        self._printed_links: dict[str, tuple[str, str | None]] = {}
        self._printed_nodes: dict[tuple[str, str], float] = {}
        self._printed_findings: set[tuple[str | None, str, str]] = set()
        self._printed_warnings: set[tuple[str, str, str | None]] = set()
        self._printed_records: dict[tuple[str, str], object] = {}
        self._printed_servers: dict[tuple[str, str], tuple[float, dict[str, str]]] = {}
        self._printers: dict[type, Callable[..., None]] = {
            events.RunStarted: self._print_run_started,
            events.ChangesPlanned: lambda event: None,  # the summary lists them
            events.StepStarted: self._print_step_started,
            events.StepWaiting: lambda event: self._print_waits(event.time),
            events.StepStalled: self._print_stall,
            events.LinksTested: self._print_links,
            events.StepFinished: self._print_step_finished,
            events.ReleaseApplied: self._print_release_applied,
            events.ResourceChanged: self._print_resource_change,
            events.HandoffMoved: self._print_handoff,
            events.AddressKnown: self._print_address,
            events.DnsWaiting: self._print_dns_waiting,
            events.DnsReady: self._print_dns_ready,
            events.CheckDone: self._print_check,
            events.CheckRetried: self._print_check_retry,
            events.FindingRaised: self._print_finding,
            events.LogLine: self._print_log_line,
            events.Notice: self._print_notice,
            events.Interrupted: self._print_interruption,
            events.RunPaused: lambda event: self._report(event, RUN, "paused" if event.paused else "resumed"),
            events.RunHeld: self._print_run_held,
            events.StepRequeued: self._clear_printed_findings,
            events.BudgetExtended: self._print_timeout_extended,
            events.RollbackStarted: self._print_rollback,
            events.RunFinished: self._print_run_finished,
        }

    def handle(self, event: events.AnyEvent) -> None:
        """Apply the event to the view, and print it if it is worth reporting."""
        self.view.apply(event)
        if isinstance(event, events.StepFinished):  # the party's next wait gets a new line
            self._print_operator_waits(event.time)
        if not self._is_routine(event):
            self._printers[type(event)](event)

    def _is_routine(self, _event: events.AnyEvent) -> bool:
        """Return whether this form omits an event."""
        return False

    def tick(self, now: float) -> None:
        """Print any rate-limited lines that are now due, and a heartbeat if needed."""
        if self.view.started is None or self.view.finished is not None:
            return
        self._print_waits(now)
        if now - self._last_output_time >= self._heartbeat:
            self._print_line(now, "", ("still", ""), self._describe_activity())

    def _describe_activity(self) -> str:
        running = self.view.list_steps("running")
        work = self._list_work(running)
        return f"{plural(len(running), 'step')} running: {work}" if work else "in progress"

    def _list_work(self, running: Sequence[StepView]) -> str:
        waits = [f"waiting for {wait}" for wait in self.view.list_operator_waits()]
        waits += dict.fromkeys(self._describe_wait(step) for step in running if not self.view.is_external(step))
        more = f"; and {len(waits) - 3} more" if len(waits) > 3 else ""
        return f"{'; '.join(waits[:3])}{more}"

    def _describe_wait(self, step: StepView) -> str:
        return f"{self._name_step(step.id)}: {few(step.waiting_for) or 'in progress'}"

    # ------------------------------------------------------------ layout

    def _print_line(self, time: float, cluster: str, label: Span, text: str) -> None:
        self._last_output_time = max(self._last_output_time, time)
        start = (time_of_day(time, self._zone), "dim"), f"  {cluster:<{self._width}}  "
        self._printer.line(*start, (f"{label[0]:<9}", label[1]), f" {text}", hang=self._width + 22)

    def _report(self, event: events.AnyEvent, label: Span, text: str) -> None:
        """Print a line with the event's time and its cluster, if any."""
        self._print_line(event.time, getattr(event, "cluster", None) or "", label, text)

    def _print_continuation(self, text: str, kind: str = "") -> None:
        """Print an indented continuation of the previous line."""
        self._printer.line(" " * (22 + self._width), (text, kind), hang=self._width + 22)

    def _print_remedy(self, remedy: str) -> None:
        for number, line in enumerate(remedy.splitlines()):
            self._print_continuation(f"{'' if number else 'remedy:':<8}{line}")

    @staticmethod
    def _format_state(state: str) -> Span:
        return word(state), style(state)

    def _name_step(self, step_id: str | None) -> str:
        step = self.view.steps.get(step_id) if step_id else None
        return (step_id or "") if step is None else self._name(step)

    def _name(self, step: StepView) -> str:
        return self.view.name(step)

    # ------------------------------------------------------------ events

    def _print_run_started(self, event: events.RunStarted) -> None:
        self._width = max((len(name) for name in event.clusters), default=0)
        self._announce_run(
            event, f"{event.command} network {event.network} ({event.platform}) on {', '.join(event.clusters)}"
        )

    def _announce_run(self, event: events.RunStarted, description: str) -> None:
        self._report(event, RUN, f"{description}; {plural(len(event.steps), 'step')}")
        if event.simulated:
            self._report(event, ("simulated", "yellow"), f"{', '.join(event.simulated)}: no containers are started")

    def _print_step_started(self, event: events.StepStarted) -> None:
        if event.kind in _QUIET and event.attempt == 1:
            return
        step = self.view.steps[event.step]
        text = self._name_step(event.step)
        if event.release:
            text = f"{event.kind} {text}" + (f" in {event.namespace}" if event.namespace else "")
            text += f" (chart {step.chart})" if step.chart else ""
        if event.attempt > 1:
            text += f", attempt {event.attempt}"
        verb = "remove" if self.view.command == "destroy" else "start"
        self._report(event, (verb, ""), text)

    def _print_waits(self, now: float) -> None:
        self._print_operator_waits(now)
        for step in self.view.list_steps("running"):
            if step.operators is not None or self._is_ordinary_wait(step, now):
                continue
            if step.awaited_nodes:
                self._print_node_waits(step, now)
                continue
            last_printed, last_reasons = self._printed_waits.get(step.id, (float("-inf"), ()))
            if step.waiting_for not in ((), last_reasons) and now - last_printed >= WAITING_LINE_INTERVAL:
                self._printed_waits[step.id] = (now, step.waiting_for)
                text = f"{self._name_step(step.id)} is waiting for: {few(step.waiting_for)}"
                self._print_line(now, step.cluster, ("waiting", style("waiting")), text)

    def _is_ordinary_wait(self, _step: StepView, _now: float) -> bool:
        """Return whether this form leaves a wait to the heartbeat."""
        return False

    def _print_operator_waits(self, now: float) -> None:
        """Print one line for each awaited party, however many steps wait for it. The heartbeat has later subjects."""
        waits = {(wait.organizations, wait.source): wait for wait in self.view.list_operator_waits()}
        for party, wait in waits.items():
            if party not in self._printed_parties:
                tasks = list_bundle_tasks(self.view.network, [wait], (), has_exchange=self.view.has_exchange)
                text = ": ".join((describe_live_wait(wait), *(task.command for task in tasks)))
                cluster = self.view.others.get(wait.organizations[0], "") if len(wait.organizations) == 1 else ""
                self._print_line(now, cluster, ("waiting", style("waiting")), text)
        self._printed_parties = set(waits)

    def _print_notice(self, event: events.Notice) -> None:
        self._report(event, self._format_state(event.level), event.text)

    def _print_stall(self, event: events.StepStalled) -> None:
        """Print that a step is stalled, after the findings with its causes, or that it has gone on."""
        name = self._name_step(event.step)
        if event.is_over:
            self._printed_findings = {key for key in self._printed_findings if key[0] != event.step}
            _, had_causes = self._printed_stalls.pop(event.step, (0.0, False))
            if had_causes:
                self._report(event, ("cleared", style("ok")), f"{name} is no longer held up")
            return
        step = self.view.steps[event.step]
        if step.stall is None or (not event.causes and self.view.is_external(step)):
            return
        printed_at, had_causes = self._printed_stalls.get(event.step, (float("-inf"), False))
        if had_causes == bool(event.causes) and (event.causes or event.time - printed_at < HEARTBEAT):
            return
        self._printed_stalls[event.step] = (event.time, bool(event.causes))
        if event.is_holding:
            self._report(event, ("held", style("warning")), f"{HOLD_NOTE} {IGNORE_OPTION}")
        elif step.kind == "links":
            self._print_continuation("No step waits for this link, but the final check fails unless it works.")
        else:
            label = ("stalled", style("warning")) if event.causes else ("waiting", style("waiting"))
            self._report(event, label, self._describe_stall(event))

    def _describe_stall(self, event: events.StepStalled) -> str:
        name = self._name_step(event.step)
        if event.causes:
            return f"{name} keeps waiting, and continues once that is fixed"
        awaited = f"; it is waiting for: {'; '.join(event.waiting_for)}" if event.waiting_for else ""
        return f"{name} has made no progress for {duration(event.seconds)}{awaited}"

    def _print_links(self, event: events.LinksTested) -> None:
        """Print one line for an origin's links whenever their states change."""
        states = {result.target: (result.status, result.code) for result in event.results}
        if not event.results or states.items() <= self._printed_links.items():
            return
        self._printed_links.update(states)
        targets: dict[tuple[str, str], list[str]] = {}
        for result in event.results:
            reason = f" ({result.facts['reason']})" if "reason" in result.facts else ""
            targets.setdefault((_LINK_STATES[result.status], reason), []).append(result.cluster)
        parts = [f"{state} to {join_names(names, most=4)}{reason}" for (state, reason), names in targets.items()]
        origin = event.results[0].vantage
        text = f"from {name_origin(origin)}: {'; '.join(parts)}"
        self._print_line(event.time, "" if origin == HERE else origin, ("links", ""), text)

    def _print_node_waits(self, step: StepView, now: float) -> None:
        for node, reason in zip(step.awaited_nodes, step.waiting_for, strict=False):
            if now - self._printed_nodes.get((node.node, node.channel), float("-inf")) >= NODE_LINE_INTERVAL:
                self._printed_nodes[node.node, node.channel] = now
                self._printed_waits[step.id] = (now, step.waiting_for)
                text = f"{self._name_step(step.id)} is waiting for {reason}"
                self._print_line(now, step.cluster, ("waiting", style("waiting")), text)

    def _print_step_finished(self, event: events.StepFinished) -> None:
        step = self.view.steps[event.step]
        if event.outcome in ("ok", "unchanged"):
            took = "" if event.outcome == "unchanged" else f" in {duration(event.duration)}"
            self._report(event, self._format_state(event.outcome), f"{self._name_step(step.id)}{took}")
            return
        if event.code == events.CLUSTER_ABSENT:  # a notice says so once for all of these steps
            return
        if step.is_postponed and event.code != events.OPERATOR_AWAITED:  # the last line counts them
            return
        reason = f": {event.reason}" if event.reason else ""
        after = f" after {duration(event.duration)}" if event.outcome in ("failed", "timed-out") else ""
        self._report(event, self._format_state(event.outcome), f"{self._name_step(step.id)}{after}{reason}")
        if event.remedy and event.remedy not in (finding.remedy for finding in step.findings):
            self._print_remedy(event.remedy)

    def _print_release_applied(self, event: events.ReleaseApplied) -> None:
        source = {"own": "bevel-tui's own charts"}.get(event.chart_source, event.chart_source)
        source = "a placeholder chart" if event.stand_in else source
        revision = f", revision {event.revision}" if event.revision is not None else ""
        origin = f" from {source}" if source else ""  # a removal has no chart source
        text = f"{event.action} {event.release}: {event.chart} {event.chart_version}{origin}{revision}"
        self._report(event, ("helm", ""), text)

    def _print_resource_change(self, event: events.ResourceChanged) -> None:
        if event.state == "failed":
            namespace_prefix = f"{event.namespace}/" if event.namespace else ""
            text = f"{event.kind} {namespace_prefix}{event.name}: {event.message or 'failed'}"
            self._report(event, self._format_state("failed"), text)

    def _print_handoff(self, event: events.HandoffMoved) -> None:
        withheld = f"; withheld: {', '.join(event.stripped)}" if event.stripped else ""
        text = f"{event.source} to {event.target} ({event.bytes} bytes){withheld}"
        self._report(event, ("handoff", ""), text)

    def _print_address(self, event: events.AddressKnown) -> None:
        was_doubted = any((one.code, one.cluster) == (ADDRESS_DOUBTED, event.cluster) for one in self.view.notices)
        note = "; the warning about its address no longer applies" if was_doubted else ""
        self._report(event, ("address", ""), f"{self._name_gateway(event)} is at {' '.join(event.addresses)}{note}")

    def _name_gateway(self, event: events.AddressKnown) -> str:
        return event.service

    def _print_dns_waiting(self, event: events.DnsWaiting) -> None:
        key = (event.cluster, event.domain)
        if self._printed_records.get(key) != event.records:
            self._print_records(event)
            self._printed_records[key] = event.records
        last_printed, last_answers = self._printed_servers.get(key, (float("-inf"), {}))
        if last_answers != event.servers and event.time - last_printed >= WAITING_LINE_INTERVAL:
            self._printed_servers[key] = (event.time, event.servers)
            for server, answer in event.servers.items():
                self._print_continuation(f"{server} returns: {answer}")

    def _print_records(self, event: events.DnsWaiting, *, is_repeated: bool = False) -> None:
        """Print the records to create. With `is_repeated`, the titles and the hint have been printed before."""
        self._report(event, ("dns", "yellow"), _introduce_dns_records(event, event.cluster in self.view.simulated))
        for line in api.dns_recipe(event, "table").splitlines()[1 if is_repeated else 0 :]:
            self._printer.write_unwrapped(" " * (24 + self._width), (line, "bold"))
        if self.view.needs_manual_records(event) and not is_repeated:
            forms = ", ".join(form for form in api.dns_forms() if form != "table")
            command = bevel_tui_command(ANY_PRESET, "dns").spell()
            self._print_continuation(f"for other formats, run in another terminal: {command} -o {{{forms}}}")

    def _print_dns_ready(self, event: events.DnsReady) -> None:
        self._report(event, ("dns", "green"), f"{event.domain} resolves to {' '.join(event.addresses)}")
        for resolver, answer in event.behind.items():
            self._print_continuation(f"but {resolver} returns: {answer}")

    def _print_check(self, event: events.CheckDone) -> None:
        result = event.result
        if result.status == "warning":  # the summary shows the remedy and the other targets
            key = (result.cluster, result.id, result.code)
            if key not in self._printed_warnings:
                self._printed_warnings.add(key)
                self._print_line(
                    event.time, result.cluster, self._format_state("warning"), f"check {result.id}: {about(result)}"
                )
        elif result.status == "failed":
            self._printed_warnings.discard(self._name_retry(result))  # another target's success must not clear it
            self._print_line(
                event.time, result.cluster, self._format_state("failed"), f"check {result.id}: {about(result)}"
            )
            if result.trace is not None:
                self._print_continuation(f"path: {strip_styles(draw_hops(result.trace, unicode=False))}")
                if result.trace.cause:
                    self._print_continuation(f"cause: {result.trace.cause}")
            if result.remedy:
                self._print_remedy(result.advice.spell())
            for fact in result.evidence:
                self._print_continuation(f"detail: {fact}", "dim")
        elif result.status == "ok" and self._name_retry(result) in self._printed_warnings:
            if not any(self._name_retry(one.result) == self._name_retry(result) for one in self.view.list_retries()):
                self._printed_warnings.remove(self._name_retry(result))
                self._print_line(event.time, result.cluster, ("cleared", style("ok")), self._describe_recovery(result))
        elif result.id == "protocol" and result.status == "ok":
            self._print_line(event.time, result.cluster, self._format_state("ok"), about(result))

    @staticmethod
    def _name_retry(result: CheckResult) -> tuple[str, str, None]:
        return result.cluster, f"retry {result.id}", None

    def _print_check_retry(self, event: events.CheckRetried) -> None:
        result = event.result
        key = self._name_retry(result)
        if key not in self._printed_warnings and event in self.view.list_failing_links():
            self._printed_warnings.add(key)
            self._print_line(event.time, result.cluster, ("retrying", style("warning")), self._describe_retry(event))

    def _describe_retry(self, event: events.CheckRetried) -> str:
        return f"check {event.result.id}, for another {duration(event.seconds_left)}: {about(event.result)}"

    def _describe_recovery(self, result: CheckResult) -> str:
        return f"check {result.id} passes now"

    def _clear_printed_findings(self, event: events.StepRequeued) -> None:
        """Clear a retried step's findings, so that they are printed again if they recur."""
        self._printed_findings = {key for key in self._printed_findings if key[0] != event.step}

    def _print_finding(self, event: events.FindingRaised) -> None:
        finding = event.finding
        finding_key = (event.step, finding.severity, finding.cause)
        if finding_key in self._printed_findings:
            return
        self._printed_findings.add(finding_key)
        namespace_prefix = f"{finding.namespace}/" if finding.namespace else ""
        text = f"{finding.kind} {namespace_prefix}{finding.name}: {finding.cause} [{finding.code}]"
        self._print_line(event.time, finding.cluster, self._format_state(finding.severity), text)
        remedy, command = spell_advice(finding)
        self._print_remedy(remedy)
        if command:
            self._print_continuation(f"  $ {command}")
        for fact in finding.evidence:
            self._print_continuation(f"detail: {fact}", "dim")

    def _print_timeout_extended(self, event: events.BudgetExtended) -> None:
        self._report(
            event,
            RUN,
            f"extended the timeout for {self._name_step(event.step) or 'the run'} by {duration(event.seconds)}",
        )

    def _print_rollback(self, event: events.RollbackStarted) -> None:
        text = f"removing what this run created: {plural(len(event.steps), 'step')}"
        self._report(event, ("rollback", style("warning")), text)

    def _print_run_held(self, event: events.RunHeld) -> None:
        names = few([self._name_step(name) for name in event.steps])
        if names:
            text = f"all other steps have finished; stop the run, or retry these steps: {names}"
            self._report(event, ("held", style("warning")), text)

    def _print_log_line(self, event: events.LogLine) -> None:
        if event.about != "output":
            self._report(event, ("log", "dim"), f"{event.source}: {event.text}")

    def _print_interruption(self, event: events.Interrupted) -> None:
        text = (
            "finishing the running steps; press Ctrl+C again to stop immediately"
            if event.stage == 1
            else "stopping immediately; the next run completes the unfinished steps"
        )
        self._report(event, self._format_state("cancelled"), text)

    def _print_run_finished(self, event: events.RunFinished) -> None:
        state = event.outcome if event.outcome in ("ok", "waiting") else "failed"
        counts = ", ".join(f"{count} {word(name)}" for name, count in event.steps.items() if count)
        steps = f" ({counts})" if counts else ""
        outcome = "your part" if event.outcome == "waiting" else event.outcome
        self._report(event, ("finished", style(state)), f"{outcome} in {duration(event.duration)}{steps}")


def _introduce_dns_records(event: events.DnsWaiting, simulated: bool) -> str:
    purpose = f"so that {event.domain} resolves to its gateway:"
    if event.mode == "external-dns":
        return f"external-dns will create these records {purpose}"
    if event.mode == "rfc2136":
        return f"bevel-tui sent these records to the zone's name server {purpose}"
    if simulated:
        return f"the sandbox will create these records {purpose}"
    zone_text = f" in zone {event.zone}" if event.zone else ""
    return f"create these records{zone_text} {purpose}"
