"""The answers of the API servers during one reading, so that a command sends no request twice.

The search for a network, its decision, its checks and the comparison ask for the same objects, each through its own client.
Every request costs a round trip. They share the answers here rather than know of each other. Whatever a command has changed, or
has seen changing, ends the reading, so all that happens under a Lease asks the clusters.
"""

from __future__ import annotations

import contextlib
import math
import time
from collections.abc import Hashable, Iterator
from contextvars import ContextVar

#: seconds for which an answer counts in a command that may wait by asking again
WAITING_AGE = 5.0


class RememberedAnswers:
    """The answers of one reading."""

    def __init__(self) -> None:
        self.has_ended = False
        self.max_age = math.inf
        self._answers: dict[Hashable, tuple[float, object]] = {}

    def find(self, key: Hashable) -> object | None:
        """Return a fresh answer, or None."""
        received, answer = self._answers.get(key, (0.0, None))
        return answer if time.monotonic() - received < self.max_age else None

    def keep(self, key: Hashable, answer: object) -> None:
        """Remember an answer."""
        if not self.has_ended:
            self._answers[key] = (time.monotonic(), answer)

    def clear(self) -> None:
        """Forget all answers. They may contain keys."""
        self._answers.clear()


_READING: ContextVar[RememberedAnswers | None] = ContextVar("reading", default=None)


def get_remembered_answers() -> RememberedAnswers | None:
    """Return the answers of the present reading. None outside a reading."""
    answers = _READING.get()
    return None if answers is None or answers.has_ended else answers


@contextlib.contextmanager
def remember_answers(max_age: float = math.inf) -> Iterator[None]:
    """Begin a reading, or continue the one of the caller. Either way, its answers are forgotten at the end. `max_age` is in seconds."""
    answers = get_remembered_answers() or RememberedAnswers()
    is_outermost = answers is not _READING.get()
    former_age, answers.max_age = answers.max_age, max_age
    token = _READING.set(answers)
    try:
        yield
    finally:
        forget_answers(ends_reading=is_outermost)
        answers.max_age = former_age
        _READING.reset(token)


def forget_answers(*, ends_reading: bool = False) -> None:
    """Let the next requests ask the clusters; with `ends_reading`, all further ones too."""
    if answers := get_remembered_answers():
        answers.clear()
        answers.has_ended = ends_reading
