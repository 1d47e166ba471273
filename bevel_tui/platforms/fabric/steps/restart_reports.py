"""Plan the Jobs that do nothing, and only record that an organization's peers use no orderer that is being removed.

Each is named after the updates that it follows, so it runs once for them. There are two kinds:

- A report tells the other operators that the peers have restarted after a withdrawal of endpoints. A bundle confirms a
  step by its ID, and a peer's step has the same ID before and after its restart, so the removals wait for the reports.
- A test follows a removal without such a withdrawal. Its release is installed once each peer has passed the test or has
  restarted (`ReleaseStep.tests_peers`). The result is each operator's own, so no other step depends on it.
"""

from __future__ import annotations

import zlib
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from bevel_tui.platforms.fabric.channel_members import Update
from bevel_tui.platforms.fabric.charts import channel_update_chart
from bevel_tui.platforms.fabric.history import ChannelHistory
from bevel_tui.platforms.fabric.names import channels
from bevel_tui.platforms.fabric.steps.channel_updates import Signatures
from bevel_tui.platforms.fabric.steps.ordering_changes import find_submissions
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.steps import ReleaseStep, Step

#: above the numbers of the recorded updates, and of those that are derived from settings
_FIRST_NUMBER = 10**8


def add_restart_reports(network: Network, history: ChannelHistory, steps: Sequence[Step]) -> list[Step]:
    """Return the steps with the reports and the tests that the recorded updates call for."""
    planner = _RestartReports(network, history)
    return [*planner.add_reports(steps), *planner.plan_tests(steps)]


@dataclass(frozen=True, slots=True)
class _RestartReports(Signatures):
    def add_reports(self, steps: Sequence[Step]) -> list[Step]:
        withdrawals = [update for update in self.history.updates if update.kind == "endpoints" and not update.joins]
        if not withdrawals or all(organization.managed for organization in self.network.organizations):
            return list(steps)
        reports = []
        reports_by_peer: dict[str, ReleaseStep] = {}
        for organization in self.network.organizations:
            if peers := self._list_peer_ids(organization):
                about = f"it tells the other operators that the peers of {organization.name} have restarted"
                reports.append(replace(self._plan_job(organization, withdrawals, peers), about=about))
                reports_by_peer |= dict.fromkeys(peers, reports[-1])
        return [*(_await_reports(step, reports_by_peer) for step in steps), *reports]

    def plan_tests(self, steps: Sequence[Step]) -> Iterator[ReleaseStep]:
        removals = [update for update in self.history.updates if update.tests_peers]
        for organization in self.network.organizations:
            joined = {one.name for one in channels(self.network) if organization.name in one.participants}
            own_removals = [update for update in removals if update.channel in joined]
            peers = self._list_peer_ids(organization)
            if own_removals and peers and organization.state != "existing":
                submissions = find_submissions(steps, (update for update in own_removals if update.is_awaited))
                joins = [self.step_id(organization, join.name) for join in self.of_role(organization, "join")]
                job = self._plan_job(organization, own_removals, (*peers, *joins, *submissions))
                about = f"it restarts the peers of {organization.name} if they still use a removed orderer"
                yield replace(job, about=about, tests_peers=peers)

    def _list_peer_ids(self, organization: Organization) -> tuple[str, ...]:
        return tuple(self.step_id(organization, peer.name) for peer in self.of_role(organization, "peer"))

    def _plan_job(self, organization: Organization, updates: Sequence[Update], needs: Sequence[str]) -> ReleaseStep:
        releases = sorted(update.release for update in updates)
        number = _FIRST_NUMBER + zlib.crc32(" ".join(releases).encode()) % _FIRST_NUMBER
        channel = min(update.channel for update in updates)
        update = Update(channel, number, organization.name, False, (organization.name,))
        values: dict[str, object] = {"channel": channel, "makes": True, "submits": False, "spent": True}
        return self._plan_signing_step(update, organization, values, needs)


def _await_reports(step: Step, reports_by_peer: dict[str, ReleaseStep]) -> Step:
    if not isinstance(step, ReleaseStep) or step.chart != channel_update_chart.CHART:
        return step
    needs = []
    for need in step.needs:
        report = reports_by_peer.get(need)
        needs.append(need if report is None or report.organization == step.organization else report.id)
    return replace(step, needs=tuple(dict.fromkeys(needs)))
