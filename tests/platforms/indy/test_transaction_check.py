"""What is told of an identity that the pool refuses or loses. The lines are those of a real pool."""

from __future__ import annotations

import pytest

from bevel_tui.network.load import load
from bevel_tui.platforms.common.pod_commands import PodCommand, PodOutput
from bevel_tui.platforms.indy.transaction import WRITE, prove
from bevel_tui.records.problem import Problem

WRITTEN = ('Pool "proof" has been connected', "", "ledger nym did=...", "Nym request has been sent to Ledger.")
#: two of five stewards had stopped
NO_QUORUM = (
    'Pool "proof" has been connected',
    "",
    "ledger nym did=Dt9z6GaVZ7RcbZJercyn5y verkey=82E3HW6w6pQRm5XfSPfqtXTkPisZKqdT7oEuhsaxV3qs",
    "Transaction response has not been received",
    "Batch execution failed at line #7",
)


class Answers:
    """Clusters whose pods print given lines."""

    clusters = ("east", "west")

    def __init__(self, **answers: PodOutput) -> None:
        self.answers = answers

    async def run(self, command: PodCommand) -> PodOutput:
        return self.answers["write" if command.role == WRITE else "read"]


@pytest.mark.parametrize(
    ("write", "read", "code", "words"),
    [
        (PodOutput(NO_QUORUM), None, "ledger-refused-transaction", "Transaction response has not been received"),
        (PodOutput(()), None, "ledger-refused-transaction", "the pod produced no output"),
        (PodOutput(WRITTEN), PodOutput(("NYM not found",)), "ledger-lost-transaction", "could not be read in west"),
        (PodOutput(WRITTEN), PodOutput(problem=Problem("no pods")), None, "no pod could read it"),
        (
            PodOutput(problem=Problem("you have no permission to start a pod")),
            None,
            None,
            "you have no permission to start a pod",
        ),
    ],
)
async def test_the_answer_names_what_went_wrong(
    write: PodOutput, read: PodOutput | None, code: str | None, words: str
) -> None:
    found = await prove(load("indy-two-clusters"), Answers(write=write, read=read or PodOutput()))
    assert (found.code, found.summary[-len(words) :]) == (code, words)
