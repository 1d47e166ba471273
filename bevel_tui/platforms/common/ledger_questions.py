"""The interface for asking the ledger about another operator's step, so that no bundle has to report it."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING

from bevel_tui.records.operator_waits import OperatorWait
from bevel_tui.records.steps import ReleaseStep, Step

if TYPE_CHECKING:
    from bevel_tui.platforms.common.access.contract_access import ContractAccess
    from bevel_tui.records.network import Network


@dataclass(frozen=True, slots=True)
class LedgerQuestion:
    """Finds out whether the ledger has what this operator needs from another operator's step.

    `ask` returns None if it has, and otherwise whom this operator waits for. It raises LedgerUnreadable or BevelError
    if it cannot tell, and the dependent steps then start, because their Jobs ask the ledger too.
    """

    ask: Callable[[ContractAccess], Awaitable[OperatorWait | None]]
    #: this operator's steps that must have succeeded first. None of them may depend on the awaited step
    after: tuple[str, ...] = ()
    #: how many seconds the answer may take to change after those steps, such as for the election of a leader
    settles_within: float = 0.0


#: (network, one of our releases, the last line of its Job's log) -> whom the Job waits for, if those are other operators.
#: The Job must log a different line for each attempt, because only a new line proves that it is still waiting
JobWaitReader = Callable[["Network", ReleaseStep, str], OperatorWait | None]
#: (network, all steps of the plan, another operator's step) -> the question, or None if only a bundle can tell
QuestionFinder = Callable[["Network", Sequence[Step], Step], LedgerQuestion | None]
