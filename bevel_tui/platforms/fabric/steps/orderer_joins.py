"""Choose where the Jobs that join a running channel get their block. Orderers need the latest one (join_orderers.sh).

The changes are corrections, so the finished Job of an earlier version does not run again for them. Its release is
upgraded as soon as an orderer has lost its volume.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from itertools import permutations

from bevel_tui.charts.corrections import Correction, mark_correction
from bevel_tui.platforms.fabric.channel_members import owner_of
from bevel_tui.platforms.fabric.charts.chart_facts import CA_CERTS
from bevel_tui.platforms.fabric.charts.orderer_roots import ROOT_KEY, ROOT_PREFIX
from bevel_tui.platforms.fabric.charts.patch_names import (
    ADDED_ROOTS,
    ANCHOR_FROM_PEER,
    BLOCK_FROM_PEER,
    LATEST_JOIN_BLOCK,
)
from bevel_tui.platforms.fabric.history import ChannelHistory
from bevel_tui.platforms.fabric.steps.ordering_changes import list_admitted_owners
from bevel_tui.platforms.fabric.steps.release_builder import FabricView, msp_id
from bevel_tui.records.network import Organization
from bevel_tui.records.steps import HandoffStep, ReleaseStep

_LATEST_BLOCK = Correction("fabric-join-block", "Orderers join a channel from block 0, which may be out of date.")
_CHANGED_CONSENTERS = Correction(
    "fabric-changed-consenters", "An orderer that joins from block 0 can start a second ledger."
)
_ADDED_ROOTS = Correction("fabric-later-roots", "A joining orderer cannot ask the organizations that came later.")
_BLOCK_FROM_PEER = Correction("fabric-peer-block", "A further peer can only join while one orderer is up.")
_ANCHOR_FROM_PEER = Correction("fabric-peer-anchor", "A peer's join Job can only run again while one orderer is up.")


def allow_anchor_from_peer(step: ReleaseStep) -> ReleaseStep:
    """Let the Job that sets an anchor peer run again without its orderer."""
    return _correct(step, _ANCHOR_FROM_PEER, {}, ANCHOR_FROM_PEER)


def allow_block_from_peer(step: ReleaseStep) -> ReleaseStep:
    """Let the Job that joins a further peer to a channel work without its orderer."""
    return _correct(step, _BLOCK_FROM_PEER, {}, BLOCK_FROM_PEER)


def prefer_latest_block(step: ReleaseStep, organization: Organization) -> ReleaseStep:
    """Make a channel's Job ask block 0's consenters for a later configuration block, as the organization's admin."""
    if organization.state == "existing":
        return step
    values = {"orderer": {**step.values["orderer"], "localMspId": msp_id(organization)}}
    return _correct(step, _LATEST_BLOCK, values, LATEST_JOIN_BLOCK)


def require_latest_block(step: ReleaseStep, view: FabricView, history: ChannelHistory) -> ReleaseStep:
    """If a channel's consenters have changed, make its Job ask all of them, and fail if none sends a block.

    Removed orderers are asked too, because a run joins orderers before it removes any. Organizations that have left
    the network are no longer trusted to supply the block.
    """
    channel = step.release
    if LATEST_JOIN_BLOCK not in step.patches or not history.has_changed_consenters(channel):
        return step
    updates = [update for update in history.updates if update.channel == channel and update.orderer]
    orderers = {*history.consenters[channel], *(f"{update.organization}/{update.orderer}" for update in updates)}
    addresses = []
    for organization in view.network.organizations:
        for orderer in sorted(orderers):
            if owner_of(orderer) == organization.name:
                addresses.append(view.address(organization, orderer.partition("/")[2], 7050))
    step = _correct(step, _CHANGED_CONSENTERS, {"consenters": addresses})
    pairs = [(source, target) for source, target in _pair_for_roots(view, history) if target.name == step.organization]
    if not pairs:
        return step
    step = replace(step, needs=(*step.needs, *(hand_over_root(view, *pair).id for pair in pairs)))
    return _correct(step, _ADDED_ROOTS, {"addedRoots": [source.name for source, _ in pairs]}, ADDED_ROOTS)


def _pair_for_roots(view: FabricView, history: ChannelHistory) -> list[tuple[Organization, Organization]]:
    """Return each ordering organization with each other one, if either was admitted to a running channel."""
    admitted = list_admitted_owners(history)
    return [pair for pair in permutations(view.orderers, 2) if any(one.name in admitted for one in pair)]


def hand_over_root(view: FabricView, source: Organization, target: Organization) -> HandoffStep:
    """Return the handoff of a CA certificate. It needs only the CA, because an orderer may be waiting for a join."""
    ca = view.step_id(source, view.of_role(source, "ca")[0].name)
    name = ROOT_PREFIX + source.name
    return view.copy_to_namespace("orderer-root", source, ("Secret", CA_CERTS), target, name, ca, ROOT_KEY)


def plan_root_handoffs(view: FabricView, history: ChannelHistory) -> list[HandoffStep]:
    """Return the handoffs that let the ordering organizations' Jobs trust each other (see `orderer_roots`)."""
    return [hand_over_root(view, source, target) for source, target in _pair_for_roots(view, history)]


def _correct(step: ReleaseStep, correction: Correction, values: Mapping[str, object], *patches: str) -> ReleaseStep:
    """Add values and patches to a release. Its earlier forms may have been installed with or without them."""
    forms = [
        replace(form, values={**form.values, **values}, patches=(*form.patches, *patches)) for form in step.earlier
    ]
    corrected = replace(
        step, values={**step.values, **values}, patches=(*step.patches, *patches), earlier=(*forms, *step.earlier)
    )
    return mark_correction(correction, step, corrected)
