"""The notices that a deployment shows before it makes its first change."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Literal

from bevel_tui.clusters.helm.release_charts import ReleaseCharts
from bevel_tui.operations.deploy.links.link_plan import plan_link_steps
from bevel_tui.operations.deploy.probe.cross_cluster_checks import final_check_steps
from bevel_tui.operations.deploy.run.run_lifecycle import Run
from bevel_tui.plan.change_list.proposal_rows import list_change_rows
from bevel_tui.plan.decide.decision import list_available_corrections, may_change, pair_releases
from bevel_tui.plan.decide.gate import loss_gate
from bevel_tui.plan.decide.moves.cluster_rules import list_forgotten_clusters
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.decide.steps.adopted_release_values import list_kept_secrets
from bevel_tui.platforms.registry import platform
from bevel_tui.records.effects import OBJECT_PREPARED, Effect
from bevel_tui.records.events import PLACEHOLDER_CHARTS, ChangesPlanned, Notice
from bevel_tui.records.steps import Step


def announce_steps(run: Run, proposal: Proposal) -> None:
    """Emit RunStarted with all steps, warn about anything the run leaves in place, and start reporting chart downloads."""
    run.started(_register_extra_steps(run, proposal), helm=run.tools.driver.name)
    run.emit_notices(Notice(level="warning", text=text) for text in loss_gate.describe_kept(proposal.refusals))
    if isinstance(run.tools.charts, ReleaseCharts):  # API callers can supply their own chart provider
        run.tools.charts.report_to(lambda text: run.emit(Notice(text=text)))


def _register_extra_steps(run: Run, proposal: Proposal) -> tuple[Step, ...]:
    """Register the link tests, removals and final checks, which are not in the plan, and return all steps to execute."""
    steps = run.select_steps(proposal.plan.steps)
    extra_steps = (*plan_link_steps(proposal, run.options), *proposal.removed, *final_check_steps(steps))
    run.progress.steps.update({step.id: step for step in extra_steps})
    return (*steps, *extra_steps)


def announce_decisions(run: Run, proposal: Proposal) -> None:
    """Set the finished proposal as the one that the run executes, and report any placeholder charts."""
    run.emit.hide(list_kept_secrets(proposal.decisions))
    run.adopt(proposal)
    if proposal.decisions or proposal.error is None:
        _register_extra_steps(run, proposal)
    if not run.progress.results:  # if there are results, the gateway phase has already reported them
        _report_placeholders(run, proposal)


def _report_placeholders(run: Run, proposal: Proposal) -> None:
    decided = pair_releases(proposal.plan.steps, proposal.decisions)
    placeholders = [step for step, decision in decided if decision.located and decision.located.is_placeholder]
    if not placeholders:
        return
    text = f"Using placeholder charts for: {', '.join(sorted({step.chart for step in placeholders}))}."
    if any(step.origin == "ledger" for step in placeholders):
        text += " Run `bevel-tui doctor` to download Bevel's charts for future rehearsals."
    run.emit(Notice(text=text, code=PLACEHOLDER_CHARTS))


def emit_effects(run: Run, effects: Iterable[Effect]) -> None:
    """Emit a notice for each effect."""
    for effect in effects:
        level: Literal["info", "warning"] = "info" if effect.kind == "note" else "warning"
        code = effect.code or None
        result = effect.describe_result()
        run.emit(
            Notice(level=level, text=str(effect), code=code, is_effect=True, objects=effect.objects, result=result)
        )


def announce_changes(run: Run, proposal: Proposal) -> None:
    """Emit the list of changes, unless the gateway phase has already done so."""
    rows = () if run.progress.results else list_change_rows(proposal)
    if rows:
        run.emit(ChangesPlanned(rows=rows))


def announce_effects(run: Run, proposal: Proposal) -> None:
    """Report how the run affects an existing network or a new one's partners, and which corrections remain available."""
    decided = pair_releases(proposal.plan.steps, proposal.decisions)
    has_releases = any(step.organization is not None and decision.records for step, decision in decided)
    if proposal.former_state is None and not has_releases:  # a network can be running without any records
        emit_effects(run, platform(proposal.network.platform.type).list_partner_effects(proposal.network, "create"))
        emit_effects(run, (effect for effect in proposal.effects if effect.code == OBJECT_PREPARED))
        return
    # Without records, the effects also list who has access, which is just noise if nothing changes.
    if proposal.running.has_records or any(map(may_change, proposal.decisions.values())):
        emit_effects(run, proposal.effects)
    corrections = list_available_corrections(proposal.decisions)
    if corrections:
        security = sum(correction.is_security for correction in corrections)
        text = (
            f"Corrections available for this network: {len(corrections)} ({security} security-related). "
            "`plan --diff` lists them, and `deploy --corrections` applies them."
        )
        run.emit(Notice(level="warning" if security else "info", text=text, code="corrections-available"))


def announce_network_changes(run: Run, proposal: Proposal) -> None:
    """Report the clusters that are being dropped, and the adoption of a network that another tool deployed."""
    for name, organizations in list_forgotten_clusters(proposal).items():
        text = (
            f"The network continues without cluster {name} and {', '.join(organizations)}. Everything running "
            f"there is left in place."
        )
        run.emit(Notice(text=text))
    is_adopted = any(organization.state != "new" for organization in proposal.network.organizations)
    if is_adopted and not all(stored.inventory for stored in proposal.running.records.values()):
        run.emit(Notice(text=f"bevel-tui now manages network {proposal.plan.network_name}."))
