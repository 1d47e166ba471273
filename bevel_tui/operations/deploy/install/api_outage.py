"""Retry a step when a cluster's API server stops responding partway through, for example during a restart.

The step waits for the cluster to come back and then starts over from the cluster's current state, because the outcome
of the interrupted Helm operation or request is unknown.

Only transient errors (`clusters.kube.api_errors`) are retried, and only while the run holds its Lease. A run that has
not changed anything yet does not wait: it continues without the cluster, or exits with 3.
"""

from __future__ import annotations

import asyncio
import re
from collections.abc import Awaitable, Callable, Mapping
from typing import Protocol

from bevel_tui.clusters.connect_clusters import LOG_IN_AGAIN
from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.helm.driver import HelmOutcome
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.kube.logins import time_limit
from bevel_tui.clusters.state.lease import Lease
from bevel_tui.clusters.stop_pause_retry import Cancellation
from bevel_tui.operations.deploy.run.event_log import Emitter
from bevel_tui.operations.deploy.run.task_scheduler import Result
from bevel_tui.plan.ownership import list_required_clusters
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.events import Notice, StepWaiting
from bevel_tui.records.steps import ObjectRef, Step

#: Seconds without a response before giving up on a cluster. A control plane upgrade can take several minutes.
OUTAGE_TIMEOUT = 300.0
#: The maximum number of retries per step, in case the cluster responds to bevel-tui but never to Helm.
TIMES = 5
#: The lower limit that applies if the API server does respond, so that a broken webhook is reported quickly.
_MAX_RETRIES_IF_RESPONDING = 3
#: Seconds between checks of whether the cluster is back. The interval grows by this amount with each retry.
PAUSE = 2.0
#: The timeout for each of those checks, in seconds.
_CHECK_TIMEOUT = 10.0
#: Matches client-go's messages for HTTP 401 and for a failed credential plugin.
_REJECTED_LOGIN = re.compile(
    r"\bUnauthorized\b|asked for the client to provide credentials|must be logged in|getting credentials: exec"
)
#: The `ApiError.reason` for those failures. Helm cannot retry after its credentials expire, but the step can.
_HELM_LOGIN = "HelmUnauthorized"


class RunClusters(Protocol):
    """Access to a run's clusters, as provided by both `Run` and `RunContext`."""

    @property
    def clusters(self) -> Mapping[str, ConnectedCluster]: ...

    @property
    def leases(self) -> Mapping[str, Lease]: ...

    @property
    def emit(self) -> Emitter: ...


def _count_retries(error: ApiError | BevelError) -> int:
    """Return how many times a step may be retried after `error`.

    Steps are only retried if the cluster, or a component such as a webhook, did not respond, or Helm's login expired.
    """
    if isinstance(error, BevelError):
        return TIMES if error.code == Code.CLUSTER_UNREACHABLE else 0
    if error.reason == _HELM_LOGIN:
        return _MAX_RETRIES_IF_RESPONDING
    if not error.is_transient:
        return 0
    return _MAX_RETRIES_IF_RESPONDING if error.status == 500 else TIMES


def check_response(outcome: HelmOutcome) -> HelmOutcome:
    """Return the outcome of a Helm operation unchanged, unless it points to a connection problem.

    Raises ApiError if the cluster rejected the credentials, or if it did not respond and the result is unknown.
    """
    if not outcome.ok and outcome.reason not in {"hook", "render"} and _REJECTED_LOGIN.search(outcome.error or ""):
        raise ApiError(401, _HELM_LOGIN, f"Helm: {outcome.error}")
    if outcome.reason == "silent":
        server_error = ApiError(500, "InternalError", f"Helm: {outcome.error}")
        raise server_error if server_error.is_transient else ApiError(0, "Unreachable", server_error.message)
    return outcome


def explain_api_error(context: str, error: ApiError, remedy: str) -> Result:
    """Return the result for a step that failed with `error`. `remedy` is used unless the user has to log in again."""
    problem = "rejected the request" if error.status else "is not responding"
    if error.status == 401:
        problem = "rejected the credentials"
        remedy = f"{LOG_IN_AGAIN} The next run continues where this one stopped."
    cause = f"The cluster in context {context!r} {problem}: {error.message}"
    return Result.failed(cause, remedy if error.login is None else error.login.remedy)


async def retry_after_outage(
    run_clusters: RunClusters, step: Step, cancel: Cancellation, attempt: Callable[[bool], Awaitable[Result]]
) -> Result:
    """Call `attempt(False)`, and retry with `attempt(True)` whenever an unresponsive cluster comes back.

    The step's timeout limits the total time. If a cluster does not come back, the last error is re-raised.
    """
    attempts = 0
    while True:
        attempts += 1
        try:
            return await attempt(attempts > 1)
        except (ApiError, BevelError) as error:
            if attempts > _count_retries(error) or cancel.stopping.is_set():
                raise
            for cluster in (name for name in list_required_clusters(step) if name in run_clusters.clusters):
                if not await _wait_for_cluster(run_clusters, step, cluster, cancel, error, PAUSE * attempts):
                    return Result("cancelled", "stopped while the cluster was not responding")


async def _wait_for_cluster(
    run: RunClusters, step: Step, cluster: str, cancel: Cancellation, error: ApiError | BevelError, pause: float
) -> bool:
    """Wait until a cluster responds. Return False if the run is stopped or has lost its Lease. Raises ApiError."""
    loop = asyncio.get_running_loop()
    started = loop.time()
    awaited = f"cluster {cluster} to respond: {error.message}"
    run.emit(StepWaiting(step=step.id, cluster=cluster, waiting_for=(awaited,)))
    while not await cancel.pause(pause):
        try:
            async with time_limit(_CHECK_TIMEOUT):
                is_still_ours = await _is_still_ours(run, cluster)
        except (TimeoutError, ApiError) as check_error:
            if isinstance(check_error, ApiError) and not check_error.is_transient:
                raise
            if loop.time() - started > OUTAGE_TIMEOUT:
                raise error from None
            continue
        if is_still_ours:
            text = (
                f"Cluster {cluster} is responding again after {loop.time() - started:.0f} s. Retrying step {step.id}."
            )
            run.emit(Notice(level="warning", cluster=cluster, step=step.id, text=text))
        return is_still_ours
    return False


async def _is_still_ours(run: RunClusters, cluster: str) -> bool:
    """Return False if another run has taken over the cluster. Raises ApiError if the cluster does not respond."""
    lease = run.leases.get(cluster)
    if lease is not None:
        return await lease.is_still_held()
    await run.clusters[cluster].client.get(ObjectRef("v1", "Namespace", "default"))
    return True
