"""The log of a Job that renews certificates. Its script ends with a mark, so that a partial log is never trusted."""

from __future__ import annotations

from collections.abc import Sequence

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.jobs import JobFailed, run_job
from bevel_tui.network.model import Network
from bevel_tui.plan.pod_settings import apply_to_job
from bevel_tui.plan.running.organization_certificates import renewal_error
from bevel_tui.records.objects import MutableObject, Workload
from bevel_tui.records.restricted_job import MARK

#: maximum number of log lines to read
_LINES = 10_000
#: the role in the names of these Jobs
RENEWAL = "renewal"


async def read_job_result(access: ConnectedCluster, network: Network, job: MutableObject) -> Sequence[str]:
    """Run a Job and return its log. Raises BevelError if the Job cannot run, exceeds its deadline, or ends early."""
    workload = Workload(job)
    name, deadline = f"{workload.namespace}/{workload.name}", workload.pod_spec["activeDeadlineSeconds"]
    try:
        lines = await run_job(access, apply_to_job(network, access.name, job), deadline, tail=_LINES)
    except JobFailed as failure:
        raise renewal_error(f"Job {name} cannot run: {failure.problem.cause}") from None
    if not any(line.strip() == f"{MARK} end" for line in lines):
        raise renewal_error(f"Job {name} ended early; its last log line was: {lines[-1] if lines else '(none)'}")
    return lines
