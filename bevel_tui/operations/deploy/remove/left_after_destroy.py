"""What a removal leaves in the clusters and in the DNS. Only reads."""

from __future__ import annotations

from itertools import compress

from bevel_tui.operations.deploy.run.run_lifecycle import Run
from bevel_tui.plan.running.running import apply_to_each
from bevel_tui.records.effects import OTHERS_STAY
from bevel_tui.records.events import DATA_KEPT, Notice
from bevel_tui.records.steps import DnsStep, ReleaseStep, Step


async def report(run: Run, steps: tuple[Step, ...], kept: frozenset[str]) -> None:
    """Send a notice for each kind of object that a removal of `steps` has left. Others need the `kept` ones. Raises BevelError."""
    if others := [organization.name for organization in run.network.organizations if not organization.managed]:
        run.emit(Notice(text=f"Nothing of {', '.join(others)} was removed.", code=OTHERS_STAY))
    await report_ledger_data(run, steps)
    for step in steps:
        if not isinstance(step, DnsStep) or step.id in kept:
            continue
        if step.managed and step.mode == "manual" and step.update is None:
            text = (
                f"DNS: delete the records for {step.domain} that point to this network. "
                "Otherwise, the next owner of the address could receive their traffic."
            )
            if not run.options.purge_data:
                text += " A deployment that resumes the network shows the records for its new address."
            run.emit(Notice(cluster=step.cluster, text=text))


async def report_ledger_data(run: Run, steps: tuple[Step, ...]) -> None:
    """Send a notice with the namespaces that still contain ledger data. Raises BevelError."""
    if run.options.purge_data:
        return
    own_steps = [
        step
        for step in steps
        if isinstance(step, ReleaseStep) and step.managed and step.origin == "ledger" and step.cluster in run.clusters
    ]
    has_data = await run.evaluate(lambda running: apply_to_each(running.has_data, own_steps))
    names = dict.fromkeys(f"{step.cluster}/{step.namespace}" for step in compress(own_steps, has_data))
    if names:
        text = (
            f"Ledger data stays in {', '.join(names)}: volumes, keys and genesis. The next deployment reuses this data."
        )
        run.emit(Notice(text=text, code=DATA_KEPT))
