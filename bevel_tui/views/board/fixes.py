"""Choose what `status` and the dashboard tell the user to do about the causes on a board.

One deployment of the stored preset is the fix for all causes that it would undo, unless it would also restart something
else. The snapshot's forecast says so, which is the answer of `decide`. Every other cause keeps its own remedy.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from bevel_tui.diagnosis.explanation.model import CauseList, ExplainedCause
from bevel_tui.diagnosis.forecast_repairs import find_forecast, is_undone, list_places
from bevel_tui.records.commands import bevel_tui_command
from bevel_tui.records.invocation import get_invocation
from bevel_tui.records.snapshot import DeploymentForecast, Snapshot
from bevel_tui.views.board.fix_lines import Fix
from bevel_tui.views.findings.finding_groups import describe_cause
from bevel_tui.views.network_state import has_unfinished_run

_ALSO_RESUMES = "That also resumes the unfinished run with all of its changes, so fix the other causes first."


def list_fixes(snapshot: Snapshot, explanation: CauseList) -> list[Fix]:
    """Return the fixes for the causes of the snapshot's one network, in the order of their first causes."""
    fixes = []
    for number, cause in enumerate(explanation.causes, start=1):
        problem = describe_cause(explanation.diagnosis, cause.roots, is_brief=True)
        fixes.append(Fix((number,), problem.remedy, problem.command, problem.effect))
        if cause.is_fault and _resumes_run(snapshot, explanation, cause):
            fixes[-1] = fixes[-1]._replace(advice=f"{problem.remedy} {_ALSO_RESUMES}")
    forecast = find_forecast(snapshot, snapshot.networks[0].name) if len(snapshot.networks) == 1 else None
    deploy = _spell_deployment(snapshot, explanation) if forecast else ""
    if forecast and deploy:
        effect = "restarts" if forecast.restarted else "changes"
        deployed = [cause for cause, fix in zip(explanation.causes, fixes, strict=True) if fix.command == deploy]
        for index in _select_undone(forecast, explanation.causes, deployed):
            fixes[index] = Fix(fixes[index].causes, "", deploy, effect)
    return _merge_equal_commands(fixes)


def _resumes_run(snapshot: Snapshot, explanation: CauseList, cause: ExplainedCause) -> bool:
    """Return whether a cause's own remedy deploys a stored preset that has not been applied in full."""
    command = cause.repair.command
    if command is None or command.subcommand != "deploy" or len(explanation.faults) < 2:
        return False
    return any(has_unfinished_run(snapshot, network) for network in snapshot.networks)


def _spell_deployment(snapshot: Snapshot, explanation: CauseList) -> str:
    """Return the command that deploys the stored preset, or "" if only a file leads to the clusters."""
    commands = (cause.repair.command for cause in explanation.causes)
    access = next((command.access for command in commands if command and command.access), None)
    command = bevel_tui_command(snapshot.networks[0].name).bind(access).complete(get_invocation())
    needs_file = command.preset_option not in ("", command.network) or any(one.kubeconfig for one in snapshot.clusters)
    return "" if needs_file else command.render()


def _select_undone(
    forecast: DeploymentForecast, causes: Sequence[ExplainedCause], deployed: Sequence[ExplainedCause]
) -> list[int]:
    """Return the indexes of the causes that the deployment undoes, or none if it would restart anything else.

    The `deployed` causes have a deployment as their own remedy.
    """
    indexes = [index for index, cause in enumerate(causes) if all(is_undone(forecast, root) for root in cause.roots)]
    repaired = [*(causes[index] for index in indexes), *deployed]
    # A node with a mere warning still works, so a fault elsewhere is no reason to restart it.
    roots = (root for cause in repaired if cause.is_fault for root in cause.roots)
    places = {place for root in roots for place in list_places(root)}
    # A deployment also deletes the failing pods of unready releases, which may belong to a fault that it leaves.
    has_other_faults = any(cause.is_fault and cause.locations and cause not in repaired for cause in causes)
    if not places.issuperset(forecast.restarted) or (forecast.has_unready_releases and has_other_faults):
        return []
    return indexes


def _merge_equal_commands(fixes: Iterable[Fix]) -> list[Fix]:
    """Give the causes that one command repairs a single fix. A command that only shows something repairs none."""
    groups: dict[object, list[Fix]] = {}
    for fix in fixes:
        is_repair = bool(fix.command) and fix.effect != "reads"
        groups.setdefault(fix.command if is_repair else fix.causes, []).append(fix)
    return [_merge_fixes(group) for group in groups.values()]


def _merge_fixes(group: Sequence[Fix]) -> Fix:
    causes = tuple(number for fix in group for number in fix.causes)
    advice = " ".join(dict.fromkeys(fix.advice for fix in group if fix.advice))
    effect = "restarts" if any(fix.effect == "restarts" for fix in group) else group[0].effect
    return Fix(causes, advice, group[0].command, effect)
