"""Commands in pods of a ledger's clusters, for proofs that need keys which must not leave them.

A platform whose nodes take transactions only from clients with a key sets `Checks.pod_transaction` to a coroutine function
`(network, pods) -> CheckResult`. It asks `pods` to run a `PodCommand` where the key is, reads the lines that the script
prints, and says how it went:

    async def prove(network: Network, pods: Pods) -> CheckResult:
        answer = await pods.run(PodCommand(cluster="east", namespace="supply", role="ledger-transaction", ...))
        if problem := answer.problem:
            return report_pod_problem(network, "east", problem)
        ...

It runs once per `bevel-tui check --transaction` and once after the first deployment of a network. In the sandbox the
container does what `CONTAINERS["role <role>"]` in `sandbox/ledgers/LEDGER/programs.py` does.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Protocol

from bevel_tui.reachability.ledger_questions import TRANSACTION
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.problem import Problem
from bevel_tui.records.restricted_job import JobVolume

if TYPE_CHECKING:
    from bevel_tui.records.network import Network

#: the code of the problem of a script that has started, and has not ended in its time
UNFINISHED = "script-unfinished"
#: a volume of the pod
Mount = JobVolume


@dataclass(frozen=True, slots=True, kw_only=True)
class PodCommand:
    """A shell script in a short-lived, unprivileged pod of one cluster of ours.

    The pod has any user but root, a read-only file system, /tmp in memory (also $HOME) and no access to the Kubernetes API.
    Its log is read, and shown to users when the script fails, so the script must not print a secret. What varies goes
    into `arguments` and `environment`, never into `script`.
    """

    cluster: str
    namespace: str
    role: str
    """What the pod is for: the value of its label `bevel-tui.dev/role`."""
    image: str
    script: str
    arguments: Sequence[str] = ()
    environment: Mapping[str, str] = field(default_factory=dict)
    mounts: Sequence[JobVolume] = ()
    memory: str = "128Mi"
    seconds: int = 60
    """Within which the script has ended, counted from the start of its container."""


@dataclass(frozen=True, slots=True)
class PodAnswer:
    """What a script has printed, or the `problem` that kept its pod from running to its end."""

    lines: tuple[str, ...] = ()
    problem: Problem | None = None

    @property
    def refused(self) -> str:
        """The cause of the problem; empty without one."""
        return self.problem.cause if self.problem else ""


class PodRunner(Protocol):
    """The clusters in which a platform may run commands."""

    @property
    def clusters(self) -> Sequence[str]:
        """Those of ours that can be read, by name."""
        ...

    async def run(self, command: PodCommand) -> PodAnswer:
        """Run a command and remove its pod. Never raises for what the cluster or the user's rights refuse."""
        ...


def nothing_sent(network: Network, cluster: str, reason: str, remedy: str | None = None) -> CheckResult:
    """The result where no transaction was sent. That is no failure; the line about the ledger gives the reason."""
    return CheckResult(
        id=TRANSACTION,
        cluster=cluster,
        target=network.name,
        status="skipped",
        summary=f"no transaction was sent: {reason}",
        remedy=remedy,
    )


def report_pod_problem(network: Network, cluster: str, problem: Problem) -> CheckResult:
    """The result for a sender's pod without output. If its script ran, the ledger has left it waiting, and that is a failure."""
    result = nothing_sent(network, cluster, problem.cause, problem.remedy or None)
    if problem.code != UNFINISHED:
        return result
    summary = f"the transaction was not committed: {problem.cause}"
    return result.model_copy(update={"status": "failed", "code": "ledger-lost-transaction", "summary": summary})
