"""Only for callers that still start a run to read the state. Use `deploy.propose`."""

from bevel_tui.deploy.propose import list_failed_checks
from bevel_tui.deploy.run.run_lifecycle import Run
from bevel_tui.records.checks import CheckResult


async def check_state(run: Run) -> list[CheckResult]:
    """Return the refusals as checks."""
    return await list_failed_checks(run.proposal, run.clusters)
