"""What a removal leaves in the clusters and in the DNS. Only reads."""

from __future__ import annotations

from bevel_tui.clusters.connect_clusters import cluster_error
from bevel_tui.clusters.connected_cluster import Access
from bevel_tui.clusters.gather import gather_all
from bevel_tui.clusters.volume_claims import has_existing_data
from bevel_tui.deploy.run.run_lifecycle import Run
from bevel_tui.kube.client import ApiError
from bevel_tui.records.effects import OTHERS_STAY
from bevel_tui.records.events import DATA_KEPT, Notice
from bevel_tui.records.steps import DnsStep, ReleaseStep, Step


async def report(run: Run, steps: tuple[Step, ...], kept: frozenset[str]) -> None:
    """Send a notice for each kind of thing that a removal of `steps` has left. Others need the `kept` ones. Raises BevelError."""
    if others := [organization.name for organization in run.network.organizations if not organization.managed]:
        run.emit(Notice(text=f"Nothing of {', '.join(others)} was removed.", code=OTHERS_STAY))
    await report_ledger_data(run, steps)
    for step in steps:
        by_hand = isinstance(step, DnsStep) and step.managed and step.mode == "manual" and step.update is None
        if isinstance(step, DnsStep) and by_hand and step.id not in kept:
            text = (
                f"DNS: delete the records for {step.domain} that point to this network. "
                "Otherwise, the next owner of the address could receive their traffic."
            )
            run.emit(Notice(cluster=step.cluster, text=text))


async def report_ledger_data(run: Run, steps: tuple[Step, ...]) -> None:
    """Send a notice with the namespaces that still contain ledger data. Raises BevelError."""
    if run.options.purge_data:
        return
    places: dict[tuple[str, str], list[ReleaseStep]] = {}
    for step in steps:
        if isinstance(step, ReleaseStep) and step.managed and step.origin == "ledger" and step.cluster in run.clusters:
            places.setdefault((step.cluster, str(step.namespace)), []).append(step)
    data_flags = await gather_all(
        _has_data(run.clusters[cluster], release_steps) for (cluster, _), release_steps in places.items()
    )
    names = [f"{cluster}/{name}" for (cluster, name), has_data in zip(places, data_flags, strict=True) if has_data]
    if names:
        text = (
            f"Ledger data stays in {', '.join(names)}: volumes, keys and genesis. The next deployment reuses this data."
        )
        run.emit(Notice(text=text, code=DATA_KEPT))


async def _has_data(access: Access, steps: list[ReleaseStep]) -> bool:
    try:
        for step in steps:
            if await has_existing_data(access.client, step):
                return True
    except ApiError as error:
        raise cluster_error(access.client, error) from None
    return False
