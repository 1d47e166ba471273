"""Say what a finished run has proven, and which risks remain. The summary and the wizard's last screen both show this."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator

from bevel_tui.reachability.ledger_probes import PRIVATE_TRANSACTION, TRANSACTION
from bevel_tui.records.checks import STATED_FACT
from bevel_tui.records.events import RunFinished
from bevel_tui.text.display.state_labels import plural
from bevel_tui.views.checks import choose_ledger_state, ledger, phrase_ledger
from bevel_tui.views.deployment.address_access import describe_access, describe_token
from bevel_tui.views.deployment.addresses import name_target
from bevel_tui.views.deployment.run_relevance import is_first_deployment, is_unrelated
from bevel_tui.views.deployment.run_results import REPORT_NOT_SAVED, collect_results, list_open_access
from bevel_tui.views.deployment.run_stalls import IGNORE_OPTION
from bevel_tui.views.hosts.link_details import summarize_grid
from bevel_tui.views.hosts.link_grid import build_run_grid
from bevel_tui.views.other_operators import BundleTask, describe_waits, list_bundle_tasks
from bevel_tui.views.state import RunView

_ACTIONS = {
    "install": "installed",
    "upgrade": "upgraded",
    "adopt": "adopted",
    "repair": "repaired",
    "uninstall": "uninstalled",
}


def count_releases(view: RunView) -> list[str]:
    """Return a phrase for each Helm action of a run, such as ``2 releases upgraded``."""
    actions = Counter(step.applied.action for step in view.steps.values() if step.applied is not None)
    return [f"{plural(count, 'release')} {_ACTIONS.get(name, name)}" for name, count in actions.items()]


def describe_repairs(view: RunView) -> str:
    """Say what a deployment of an unchanged preset has done."""
    has_changed = any(
        step.kind not in ("check", "address", "dns", "links", "cluster") for step in view.list_steps("ok")
    )
    return f"{', '.join(count_releases(view)) or ('Objects were changed, but no releases' if has_changed else 'Nothing was changed')}."


def list_facts(view: RunView, finished: RunFinished, *, is_wide: bool = False) -> Iterator[str]:
    """Yield what a deployment has proven, and how its addresses can be used."""
    if view.command == "deploy" and not finished.exit_code:
        state, sentence = summarize_grid(build_run_grid(view))
        proofs = [*([] if is_wide else _list_ledger_proofs(view)), *([sentence] if state == "ok" else [])]
        yield from (f"{proof[:1].upper()}{proof[1:]}." for proof in proofs)
        if any(step.kind == "cluster" for step in view.steps.values()):
            yield "These names resolve only inside the clusters; `contract` uses local ports."
        if is_wide or is_first_deployment(finished) or count_releases(view):
            yield from filter(None, [describe_token(view.network, view.endpoints)])
        if is_wide:
            yield from (item.text for item in finished.open_items if item.state == "ok")
        elif is_first_deployment(finished) or count_releases(view):
            yield from filter(None, [describe_access(endpoint for endpoint in view.endpoints if endpoint.is_main)])
    if finished.waits and finished.outcome != "waiting":  # otherwise, the verdict says so
        yield f"{describe_waits(view.network, finished.waits)}."
    if view.simulated and (is_wide or (view.command == "deploy" and not finished.exit_code)):
        has_placeholders = any(step.applied is not None and step.applied.stand_in for step in view.steps.values())
        yield f"Simulated clusters{' and placeholder charts' if has_placeholders else ''}: no containers were started."


def list_run_bundle_tasks(view: RunView) -> list[BundleTask]:
    """Return the bundles to export and to import after a run, however it has ended."""
    if view.finished is None:
        return []
    return list_bundle_tasks(view.network, view.finished.waits, view.finished.unsent, has_exchange=view.has_exchange)


def _list_ledger_proofs(view: RunView) -> list[str]:
    """Return the test transactions of a working ledger, or its whole line if that mentions an untested part."""
    line = ledger(view.checks)
    if line is None or choose_ledger_state(line) != "ok":
        return []
    checks = [check for check in view.checks if check.category == "ledger"]
    proofs = [check.summary for check in checks if check.id in (TRANSACTION, PRIVATE_TRANSACTION)]
    has_omissions = any(check.status == "skipped" for check in checks)
    return proofs if proofs and not has_omissions else [phrase_ledger(line)]


def list_risks(
    view: RunView, finished: RunFinished, *, has_shown_plan: bool, is_wide: bool = False, omits_checks: bool = False
) -> Iterator[tuple[str, str]]:
    """Yield a state and a sentence for each loss, warning and untested part, the worst first.

    Set `omits_checks` if the caller shows the warnings of checks as causes.
    """
    if finished.outcome in ("ok", "unreachable"):
        results = collect_results(view, has_shown_plan=has_shown_plan and not is_wide)
        warnings = [
            *results.losses,
            *results.risks,
            *([] if is_wide or omits_checks else _list_check_warnings(view)),
            *results.warnings,
        ]
    elif finished.outcome == "waiting":  # the announced effects may not have happened yet
        warnings = [*list_open_access(view), *collect_results(view).warnings]
    else:
        warnings = [*list_open_access(view), *(one.text for one in view.notices if one.code == REPORT_NOT_SAVED)]
    if view.list_holding_steps():
        warnings.append(f"No new nodes were installed. {IGNORE_OPTION} A new organization can still change its domain.")
    yield from (("warning", warning) for warning in warnings)
    line = None if is_wide else ledger(view.checks)
    if line is not None and choose_ledger_state(line) != "ok":
        yield choose_ledger_state(line), phrase_ledger(line)
    if line is not None and "untested" in line.facts:
        yield "unknown", f"Not tested: {line.facts['untested']}"
    state, sentence = summarize_grid(build_run_grid(view))
    if finished.outcome == "ok" and state not in ("ok", "skipped"):
        yield state, sentence


def _list_check_warnings(view: RunView) -> list[str]:
    """Return one sentence for each kind of warning, except for the one that the Ledger line states."""
    line = ledger(view.checks)
    stated_codes = (line.code or line.id, line.facts.get(STATED_FACT)) if line else ()
    sentences: dict[str, str] = {}
    for check in view.checks:
        code = check.code or check.id
        if check.status == "warning" and code not in stated_codes:
            sentences.setdefault(code, f"{name_target(check.target, view.endpoints)}: {check.summary} [{code}]")
    related = [sentence for code, sentence in sentences.items() if not is_unrelated(view, code)]
    unrelated = len(sentences) - len(related)
    return (
        [*related, f"{plural(unrelated, 'warning')} unrelated to this run: bevel-tui report"] if unrelated else related
    )
