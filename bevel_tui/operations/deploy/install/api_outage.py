"""Retries for a cluster whose API server stops responding during a step, for example because it restarts.

The step waits until the cluster responds again. It then runs again from the current state of the cluster, because the
result of the interrupted Helm operation or request is unknown.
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
from bevel_tui.plan.ownership import acting_in
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.events import Notice, StepWaiting
from bevel_tui.records.steps import ObjectRef, Step

#: seconds without a response after which a cluster counts as lost; the upgrade of a control plane takes minutes
OUTAGE_TIMEOUT = 300.0
#: maximum number of retries per step, in case the cluster responds to bevel-tui but never to Helm
TIMES = 5
#: the same if the server itself answers, so that a webhook that stays broken is reported soon
_TIMES_IF_ANSWERED = 3
#: seconds between two checks whether the cluster responds; the pause grows by this value with each retry
PAUSE = 2.0
#: timeout in seconds for one check
_CHECK_TIMEOUT = 10.0
#: client-go's messages about status 401, and about a plugin that cannot log in
_REFUSED_LOGIN = re.compile(
    r"\bUnauthorized\b|asked for the client to provide credentials|must be logged in|getting credentials: exec"
)
#: `reason` of that error. Helm cannot repeat a request after its credential has expired, but the step can.
_HELM_LOGIN = "HelmUnauthorized"


class RunClusters(Protocol):
    """The clusters of a run. `Run` and `RunContext` implement it."""

    @property
    def clusters(self) -> Mapping[str, ConnectedCluster]: ...

    @property
    def leases(self) -> Mapping[str, Lease]: ...

    @property
    def emit(self) -> Emitter: ...


def _count_retries(error: ApiError | BevelError) -> int:
    """Return how often a step may start again. It does if the cluster, or a part such as a webhook, has not responded."""
    if isinstance(error, BevelError):
        return TIMES if error.code == Code.CLUSTER_UNREACHABLE else 0
    if error.reason == _HELM_LOGIN:
        return _TIMES_IF_ANSWERED
    if not error.is_transient:
        return 0
    return _TIMES_IF_ANSWERED if error.status == 500 else TIMES


def check_response(outcome: HelmOutcome) -> HelmOutcome:
    """Return the outcome of a Helm operation.

    Raises ApiError if the cluster did not respond, so that the result is unknown, or if it refused the login.
    """
    if not outcome.ok and outcome.reason not in {"hook", "render"} and _REFUSED_LOGIN.search(outcome.error or ""):
        raise ApiError(401, _HELM_LOGIN, f"Helm: {outcome.error}")
    if outcome.reason == "silent":
        answered = ApiError(500, "InternalError", f"Helm: {outcome.error}")
        raise answered if answered.is_transient else ApiError(0, "Unreachable", answered.message)
    return outcome


def explain_api_error(context: str, error: ApiError, remedy: str) -> Result:
    """Return the result of a step that ends with this error. `remedy` applies unless the user must log in again."""
    problem = "rejected the request" if error.status else "is not responding"
    if error.status == 401:
        problem = "rejected the credentials"
        remedy = f"{LOG_IN_AGAIN} The next run continues where this one stopped."
    cause = f"The cluster in context {context!r} {problem}: {error.message}"
    return Result.failed(cause, remedy if error.login is None else error.login.remedy)


async def retry_after_outage(
    where: RunClusters, step: Step, cancel: Cancellation, attempt: Callable[[bool], Awaitable[Result]]
) -> Result:
    """Run `attempt`, and repeat it with the argument True when unresponsive clusters are available again.

    The step's timeout limits the total time. If a cluster does not return, raises the last error of `attempt`.
    """
    times = 0
    while True:
        times += 1
        try:
            return await attempt(times > 1)
        except (ApiError, BevelError) as error:
            if times > _count_retries(error) or cancel.stopping.is_set():
                raise
            for cluster in (name for name in acting_in(step) if name in where.clusters):
                if not await _wait_for_cluster(where, step, cluster, cancel, error, PAUSE * times):
                    return Result("cancelled", "stopped while the cluster was not responding")


async def _wait_for_cluster(
    run: RunClusters, step: Step, cluster: str, cancel: Cancellation, error: ApiError | BevelError, pause: float
) -> bool:
    """Wait until a cluster responds. Return False if the run must stop or has lost its lease. Raises ApiError."""
    loop = asyncio.get_running_loop()
    began = loop.time()
    awaited = f"cluster {cluster} to respond: {error.message}"
    run.emit(StepWaiting(step=step.id, cluster=cluster, waiting_for=(awaited,)))
    while not await cancel.pause(pause):
        try:
            async with time_limit(_CHECK_TIMEOUT):
                is_still_ours = await _is_still_ours(run, cluster)
        except (TimeoutError, ApiError) as silence:
            if isinstance(silence, ApiError) and not silence.is_transient:
                raise
            if loop.time() - began > OUTAGE_TIMEOUT:
                raise error from None
            continue
        if is_still_ours:
            text = f"Cluster {cluster} is responding again after {loop.time() - began:.0f} s. bevel-tui is checking step {step.id} again."
            run.emit(Notice(level="warning", cluster=cluster, step=step.id, text=text))
        return is_still_ours
    return False


async def _is_still_ours(run: RunClusters, cluster: str) -> bool:
    """Whether no other run has taken over the cluster meanwhile. Raises ApiError if the cluster does not respond."""
    lease = run.leases.get(cluster)
    if lease is not None:
        return await lease.ours()
    await run.clusters[cluster].client.get(ObjectRef("v1", "Namespace", "default"))
    return True
