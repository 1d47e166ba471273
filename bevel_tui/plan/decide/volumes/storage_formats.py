"""Refuse to start a node on a volume whose database format differs from the one that the node expects."""

from __future__ import annotations

from collections.abc import Sequence

from bevel_tui.plan.decide.effects.step_effects import list_changed_releases
from bevel_tui.plan.decide.obsolete_releases import PREFIX
from bevel_tui.plan.decide.proposal import Additions, DecidedProposal
from bevel_tui.plan.observed.node_volumes import list_volumes
from bevel_tui.plan.observed.volume_formats import plan_format, read_format
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.platforms.common.volumes import StorageFormat
from bevel_tui.platforms.registry import platform
from bevel_tui.records.effects import Effect, make_effect
from bevel_tui.records.steps import ReleaseStep
from bevel_tui.text.enumerations import join_names

#: the ``--allow-destructive`` value for a volume whose recorded format is wrong
_CONSENT = "storage-format"


def check_storage_formats(proposal: DecidedProposal) -> Additions:
    """Add the effects and refusals for changed nodes whose volumes have a different format than the planned one."""
    network = proposal.network
    if platform(network.platform.type).read_storage_format is None:
        return Additions()
    completed_steps = index_completed_releases(proposal)
    nodes: dict[tuple[str, StorageFormat], list[str]] = {}
    for volume in list_volumes(proposal.running, _list_reconfigured_releases(proposal)):
        step = volume.step
        stored = read_format(network, volume, completed_steps.get(step.id))
        planned = plan_format(network, step, volume.workload)
        if stored and planned and stored != planned.name:
            nodes.setdefault((stored, planned), []).append(f"{step.organization}/{step.release}")
    effects = [_describe_difference(*formats, names) for formats, names in nodes.items()]
    return Additions(effects=effects, gated_effects=effects)


def index_completed_releases(proposal: DecidedProposal) -> dict[str, ReleaseStep]:
    """Return the releases of the last deployment by step ID, or nothing if that deployment did not succeed."""
    if proposal.former_state is None or not proposal.former_state.is_complete:
        return {}
    return {step.id: step for step in select_releases(proposal.former_steps)}


def _list_reconfigured_releases(proposal: DecidedProposal) -> list[ReleaseStep]:
    """Return the changed releases, except those that get new volumes and adopted ones that keep their settings."""
    rebuilt_ids = {step.id.removeprefix(PREFIX) for step in proposal.removals.early}
    steps = [step for step in list_changed_releases(proposal, proposal.decisions) if step.id not in rebuilt_ids]
    return [step for step in steps if step.decided is None or proposal.decisions[step.id].form is None]


def _describe_difference(stored: str, planned: StorageFormat, names: Sequence[str]) -> Effect:
    nodes = join_names(names, most=3)
    if stored in planned.detected:
        sentence = f"the data of {nodes} keeps the storage format {stored}; only new volumes get {planned.name}"
        return make_effect("storage-format-kept", stored, sentence, "warning")
    sentence = (
        f"{nodes} would not start: the data has the storage format {stored}, but the preset selects {planned.name}"
    )
    return make_effect("storage-format-differs", stored, sentence, "risk", _CONSENT)
