"""Fit the nodes and their joins around the updates that change a running channel's orderers.

`channel_members` chooses the updates and their order, and `channel_updates` plans their Jobs. This module adds what
happens between them:

- A new organization's orderers join after its admission, and before the updates that make them consenters.
- Its peers' Jobs use its own first orderer, so they wait until that is a consenter.
- The peers restart after the endpoints have changed, and before any consenter is removed. A peer that has ever restarted
  keeps the orderers that it first read [fabric: internal/peer/node/start.go].
- If the only change is that an organization leaves without signing, a peer only restarts if it fails a test afterwards
  (see `restart_reports`).

Only unfinished updates are waited for (see `Update.is_awaited`).

Consenters change one at a time, so every step leaves a working ledger. Those of a lost organization leave first.
Otherwise, all additions precede the first removal. The whole `Orderer` group signs an addition, or with separate
operators a majority and the new consenter's organization. An organization withdraws its own endpoints, and a majority
removes its consenters.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace

from bevel_tui.platforms.common.container_changes import ContainerChange, change_containers
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.fabric import chart_names
from bevel_tui.platforms.fabric.channel_members import Update
from bevel_tui.platforms.fabric.charts.patch_names import ORDERER_CA_BY_ADDRESS
from bevel_tui.platforms.fabric.history import ChannelHistory, get_channel_history
from bevel_tui.platforms.fabric.steps.release_builder import FabricView
from bevel_tui.records.network import Network
from bevel_tui.records.steps import ReleaseStep, Step

#: the peers' variable with each channel's last update that changed the endpoints; it only makes the pod restart
RESTART_VARIABLE = "BEVEL_TUI_ORDERING_UPDATES"


def list_admitted_owners(history: ChannelHistory) -> frozenset[str]:
    """Return the organizations that were ever admitted to the Orderer group of a running channel."""
    return frozenset(update.organization for update in history.updates if update.group)


def list_gated_joins(view: FabricView, history: ChannelHistory) -> dict[str, Update]:
    """Map the ID of each step that joins a new ordering organization's nodes to a channel to the update that it needs."""
    gated = {}
    for organization in view.orderers:
        first = view.of_role(organization, "orderer")[0].name
        for update in history.updates:
            if update.organization != organization.name or not (update.is_awaited and update.joins):
                continue
            if update.group:
                gated[view.step_id(organization, update.channel)] = update
            elif update.orderer == first:
                joins = (join for join in view.of_role(organization, "join") if join.channel == update.channel)
                gated |= {view.step_id(organization, join.name): update for join in joins}
    return gated


def follow_ordering_updates(network: Network, recorded_state: PermanentFacts, steps: Sequence[Step]) -> list[Step]:
    """Return the steps with the peers' restarts, and with the dependencies on and of the updates."""
    history = get_channel_history(recorded_state)
    if all(update.kind == "member" for update in history.updates):
        return list(steps)
    releases = [step for step in steps if isinstance(step, ReleaseStep)]
    order = _UpdateOrder(network, history, releases, list_gated_joins(FabricView(network), history))
    return [order.adapt(step) if isinstance(step, ReleaseStep) else step for step in steps]


def find_submissions(steps: Iterable[Step], updates: Iterable[Update]) -> tuple[str, ...]:
    """Return the IDs of the steps that submit the updates."""
    places = {(update.signers[-1], update.release) for update in updates if update.signers}
    releases = (step for step in steps if isinstance(step, ReleaseStep))
    return tuple(step.id for step in releases if (step.organization, step.release) in places)


def _follows_restarts(update: Update) -> bool:
    """Return whether an update removes a consenter whose endpoint was withdrawn before."""
    return not (update.joins or update.restarts_peers or update.tests_peers)


@dataclass(frozen=True, slots=True)
class _UpdateOrder(FabricView):
    history: ChannelHistory
    releases: Sequence[ReleaseStep]
    gated: dict[str, Update]

    def adapt(self, step: ReleaseStep) -> ReleaseStep:
        if step.chart in (chart_names.PEER, chart_names.CHANNEL_JOIN) and step.organization in list_admitted_owners(
            self.history
        ):
            step = replace(step, patches=(*step.patches, ORDERER_CA_BY_ADDRESS))
        if step.chart == chart_names.PEER:
            return self._restart_peer(step)
        if step.chart == chart_names.CHANNEL_JOIN:  # the channel has a quorum without the newcomers
            step = replace(step, needs=tuple(need for need in step.needs if need not in self.gated))
        return replace(step, needs=tuple(dict.fromkeys((*step.needs, *self._list_needs(step)))))

    def _restart_peer(self, step: ReleaseStep) -> ReleaseStep:
        updates = sorted((one for one in self.history.updates if one.restarts_peers), key=lambda one: one.number)
        if not updates or self._is_adopted(step):
            return step
        numbers = {update.channel: update.number for update in updates}
        value = " ".join(f"{channel}={number}" for channel, number in sorted(numbers.items()))
        step = change_containers(step, {step.release: ContainerChange(env={RESTART_VARIABLE: value})})
        awaited = find_submissions(self.releases, (update for update in updates if update.is_awaited))
        return replace(step, upgrades_after=awaited)

    def _is_adopted(self, step: ReleaseStep) -> bool:
        return any(one.name == step.organization and one.state == "existing" for one in self.network.organizations)

    def _list_needs(self, step: ReleaseStep) -> list[str]:
        needs: list[str] = []
        if step.id in self.gated:
            needs += find_submissions(self.releases, [self.gated[step.id]])
        for update in self.history.updates:
            if update.kind != "consenter":
                continue
            is_own_join = step.chart == chart_names.OSNADMIN and step.release == update.channel
            if update.joins and is_own_join and step.organization == update.organization:
                needs += self._list_ids(update.organization, update.orderer)
            elif step.release == update.release and update.joins and step.organization == update.organization:
                needs += self._list_ids(update.organization, update.channel)
            elif step.release == update.release and update.is_awaited and _follows_restarts(update):
                needs += (peer.id for peer in self.releases if peer.chart == chart_names.PEER)
        return needs

    def _list_ids(self, organization: str, release: str) -> list[str]:
        return [step.id for step in self.releases if (step.organization, step.release) == (organization, release)]
