"""The permit for changes that cannot be undone. Only `plan.decide.loss_gate` issues one.

The client and Helm's driver ask for it at the moment of the change, so a code path that forgets the gate fails and loses
nothing. The permit in use is a context variable, because it must reach them through helpers that know nothing of it.
"""

from __future__ import annotations

import contextlib
from collections.abc import Iterator
from contextvars import ContextVar
from dataclasses import dataclass
from typing import Literal

from bevel_tui.records.errors import BevelError, Code

#: ``create`` keys or a genesis, ``uninstall`` a release without its data, ``delete`` data
Verb = Literal["create", "uninstall", "delete"]
_VERBS: tuple[Verb, ...] = ("create", "uninstall", "delete")

#: verb, context and namespace; None stands for all namespaces
_IN_USE: ContextVar[frozenset[tuple[Verb, str, str | None]]] = ContextVar("permit", default=frozenset())


@dataclass(frozen=True, slots=True)
class Permit:
    """What the gate allows: pairs of a verb and the id of a step."""

    grants: frozenset[tuple[Verb, str]] = frozenset()

    def allows(self, verb: Verb, step: str) -> bool:
        """Whether a step may do this."""
        return (verb, step) in self.grants

    @contextlib.contextmanager
    def use(self, step: str, context: str, namespace: str | None = None) -> Iterator[None]:
        """Let the block, and the tasks that it starts, do what the step may do in a cluster or in one of its namespaces."""
        acts = {(verb, context, namespace) for verb in _VERBS if self.allows(verb, step)}
        token = _IN_USE.set(_IN_USE.get() | acts)
        try:
            yield
        finally:
            _IN_USE.reset(token)


def require_permit(verb: Verb, subject: str, context: str, namespace: str | None) -> None:
    """Raises BevelError(DESTRUCTIVE) unless a permit is in use that allows the change."""
    if _IN_USE.get().isdisjoint({(verb, context, namespace), (verb, context, None)}):
        raise BevelError(
            Code.DESTRUCTIVE,
            f"bevel-tui did not {verb} {subject} in context {context!r}, because it had not checked that this loses nothing.",
            remedy="This is a bug in bevel-tui; please report it and attach the journal for this run.",
        )
