"""Keep a deployment from resuming peers and adding orderers in the same run.

A peer that starts with a ledger keeps the orderers that it then reads, so a running peer restarts after they have changed
(`ReleaseStep.upgrades_after`). A stopped one cannot wait for that, because the change needs objects from its release.
"""

from __future__ import annotations

from bevel_tui.plan.decide.proposal import PlannedProposal
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.platforms.common.membership import CONSENTER_JOINS
from bevel_tui.records.effects import Effect, make_effect
from bevel_tui.text.enumerations import join_names

_CODE = "peers-miss-orderers"


def check_stopped_peers(proposal: PlannedProposal) -> list[Effect]:
    """Return a refusal if stopped peers would start before the new orderers are consenters.

    An interrupted change has no preset that leaves the orderers alone, so it continues with a warning.
    """
    if not any(effect.code == CONSENTER_JOINS for effect in proposal.effects):
        return []
    running = proposal.running
    stopped = []
    for step in select_releases(proposal.plan.steps):
        is_waiting = step.upgrades_after and step.managed and step.cluster in running.clusters
        if is_waiting and not running.revisions(step) and running.claims_of(step):
            stopped.append(f"{step.organization}/{step.release}")
    if not stopped:
        return []
    names = join_names(stopped, most=3)
    problem = f"{names} would start before the orderers change, and keep using only the old ones"
    if any(step.upgrades_after for step in select_releases(proposal.former_steps)):
        advice = "after this deployment, delete the peers' pods one at a time, so that they restart"
        return [make_effect(_CODE, names, f"{problem}; {advice}", "warning", result=advice)]
    return [make_effect(_CODE, names, problem, "never")]
