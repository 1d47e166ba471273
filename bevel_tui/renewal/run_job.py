"""Run a Job that renews certificates, and read its log."""

from __future__ import annotations

import secrets
from collections.abc import Sequence
from typing import Any

from bevel_tui.clusters.connected_cluster import Access
from bevel_tui.clusters.probe_pod import PodRefused, log_of
from bevel_tui.kube.client import ApiError, ref_of
from bevel_tui.network.model import Network
from bevel_tui.plan.pod_settings import apply_to_job
from bevel_tui.records.restricted_job import MARK
from bevel_tui.renewal.organization_state import renewal_error

#: maximum number of log lines to read
_LINES = 10_000


def new_name() -> str:
    """A unique name for a Job."""
    return f"bevel-tui-renewal-{secrets.token_hex(4)}"


async def run_job(access: Access, network: Network, job: dict[str, Any]) -> Sequence[str]:
    """Run a Job and return the log of its container, which must contain ``bevel-tui: end``. The Job is deleted
    afterwards.

    Raises BevelError if the Job cannot run, exceeds its deadline, or ends early.
    """
    ref = ref_of(job)
    job_name, deadline = f"{ref.namespace}/{ref.name}", job["spec"]["template"]["spec"]["activeDeadlineSeconds"]
    container = job["spec"]["template"]["spec"]["containers"][0]["name"]
    try:
        await access.client.create(apply_to_job(network, access.name, job))
        lines = await log_of(access, ref, container, deadline, tail=_LINES)
    except PodRefused as refusal:
        raise renewal_error(f"Job {job_name} cannot run: {refusal.words}") from None
    except TimeoutError:
        raise renewal_error(f"Job {job_name} did not finish within {deadline} s.") from None
    except ApiError as error:
        raise renewal_error(f"Job {job_name} cannot run: {error.message}") from None
    if not any(line.strip() == f"{MARK} end" for line in lines):
        raise renewal_error(f"Job {job_name} ended early; its last log line was: {lines[-1] if lines else '(none)'}")
    return lines
