"""Only for callers that still start a run to read the plan. Use `deploy.propose`."""

from bevel_tui.deploy.propose import make_partial_proposal
from bevel_tui.deploy.run.run_lifecycle import Run


async def make_final_plan(run: Run) -> None:
    """Observe and decide."""
    run.adopt(
        await make_partial_proposal(
            run.preset, run.clusters, run.command, run.options, run.backends, lacks_clusters=False
        )
    )
