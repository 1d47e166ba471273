"""The releases that `destroy` finds, and those that it leaves because other programs own them."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from functools import partial

from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.decide.removals import is_removable
from bevel_tui.plan.decide.steps.gitops_releases import ApplyingProgram, applied_by, staying_releases
from bevel_tui.plan.running.running import Running, pair_each
from bevel_tui.plan.step_queries import locate_release, select_releases
from bevel_tui.records.release_revision import Record
from bevel_tui.records.steps import ReleaseStep, Step

#: Helm's records of each release, by `locate_release`
InstalledReleases = Mapping[tuple[str, str, str], tuple[Record, ...]]


def list_installed_releases(running: Running, steps: Iterable[Step]) -> InstalledReleases:
    """Return the records of the releases among `steps` whose clusters are connected."""
    releases = [step for step in select_releases(steps) if step.cluster in running.clusters]
    return {locate_release(step): records for step, records in pair_each(running.revisions, releases)}


def describe_staying_releases(proposal: Proposal, steps: Sequence[Step]) -> tuple[str, ...]:
    """Return sentences about the releases among `steps` that other programs apply or installed. They stay."""
    running = proposal.running
    planned = [step for step in select_releases(steps) if step.cluster in running.clusters]
    foreign_notices = [
        f"Release {step.namespace}/{step.release} in {step.cluster} is kept because another program installed it."
        for step, records in pair_each(running.revisions, planned)
        if records and not is_removable(proposal, step, records)
    ]
    programs = pair_each(lambda step: find_applying_program(running, step, running.revisions(step)), planned)
    applied = [(step, program) for step, program in programs if program is not None]
    return (*staying_releases(applied, purge=proposal.command.purge), *foreign_notices)


def find_applying_program(running: Running, step: ReleaseStep, records: Sequence[Record]) -> ApplyingProgram | None:
    """Return the program that would create a removed release again."""
    if step.origin != "ledger":  # definitions of a gateway can stay after its removal, without a mark of Helm
        return None
    return applied_by(step, partial(running.get, step.cluster), recorded=bool(records))
