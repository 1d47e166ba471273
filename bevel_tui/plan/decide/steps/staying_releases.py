"""The releases that `destroy` finds, and those that it leaves because other programs own them."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from functools import partial

from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.decide.removals import is_removable
from bevel_tui.plan.decide.steps.gitops_releases import ApplyingProgram, applied_by, staying_releases
from bevel_tui.plan.running.running import Running, pair_each
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.records.release_revision import Record
from bevel_tui.records.steps import ReleaseStep, Step

#: by cluster: (namespace, release) -> release records
InstalledReleases = dict[str, dict[tuple[str, str], tuple[Record, ...]]]


def list_installed_releases(running: Running, steps: Iterable[Step]) -> InstalledReleases:
    """Return the records of all releases in the namespaces of `steps`. Pure."""
    places = {
        (step.cluster, str(step.namespace)) for step in select_releases(steps) if step.cluster in running.clusters
    }
    records_by_cluster: InstalledReleases = {}
    for (cluster, namespace), releases in pair_each(lambda place: running.namespace(*place).releases, sorted(places)):
        records_by_cluster.setdefault(cluster, {}).update({(namespace, name): each for name, each in releases.items()})
    return records_by_cluster


def describe_staying_releases(proposal: Proposal, steps: Sequence[Step]) -> tuple[str, ...]:
    """Return sentences about the releases among `steps` that other programs apply or installed. They stay. Pure."""
    running, installed = proposal.running, list_installed_releases(proposal.running, steps)
    planned = [step for step in select_releases(steps) if step.cluster in running.clusters]
    programs = pair_each(lambda step: find_applying_program(running, step, installed), planned)
    applied = [(step, program) for step, program in programs if program is not None]
    foreign_notices = [
        f"Release {step.namespace}/{step.release} in {step.cluster} is kept because another program installed it."
        for step in planned
        if (records := find_records(step, installed)) and not is_removable(proposal, step, records)
    ]
    return (*staying_releases(applied, purge=proposal.command.purge), *foreign_notices)


def find_records(step: ReleaseStep, installed_releases: InstalledReleases) -> tuple[Record, ...]:
    return installed_releases.get(step.cluster, {}).get((str(step.namespace), step.release), ())


def find_applying_program(
    running: Running, step: ReleaseStep, installed_releases: InstalledReleases
) -> ApplyingProgram | None:
    """Return the program that would create a removed release again."""
    if step.origin != "ledger":  # definitions of a gateway can stay after its removal, without a mark of Helm
        return None
    return applied_by(step, partial(running.get, step.cluster), recorded=bool(find_records(step, installed_releases)))
