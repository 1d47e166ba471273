"""The question before a command changes clusters."""

from __future__ import annotations

import os
import sys
from typing import TYPE_CHECKING

from bevel_tui.records.errors import BevelError, Code
from bevel_tui.views.confirmation_text import targets

if TYPE_CHECKING:
    from bevel_tui.network.model import Network


def can_ask() -> bool:
    """Whether a person sees a question and can answer it."""
    return sys.stdin.isatty() and sys.stderr.isatty()


def confirm(question: str, *, yes: bool, details: tuple[str, ...] = (), remedy: str | None = None) -> None:
    """Ask for confirmation. Raises BevelError: confirmation-needed without a terminal, interrupted if the user refuses.

    `remedy` is for commands that have more options than --yes to continue without a terminal."""
    if yes:
        return
    if not can_ask():
        raise BevelError(
            Code.CONFIRMATION,
            "This command changes clusters, but it cannot prompt for confirmation without a terminal.",
            remedy=remedy,
        )
    for line in details:
        sys.stderr.write(f"note: {line}\n")
    if not _ask(question):
        raise BevelError(Code.INTERRUPTED, "Nothing was changed.", remedy="")


def _ask(question: str) -> bool:
    """Ask on standard error, because standard output may be a file. Anything but yes is no."""
    if os.environ.get("TERM", "") in ("", "dumb"):
        sys.stderr.write(f"{question} [y/N] ")
        sys.stderr.flush()
        return sys.stdin.readline().strip().lower() in {"y", "yes"}
    import questionary
    from prompt_toolkit.output import create_output

    prompt = questionary.confirm(question, default=False, auto_enter=False, output=create_output(sys.stderr))
    try:
        return bool(prompt.application.run(in_thread=True))  # some commands ask inside their event loop
    except (EOFError, KeyboardInterrupt):
        return False


def describe_contexts(network: Network) -> str:
    """The clusters that this operator changes, with their contexts."""
    return ", ".join(f"{name} (context {context})" for name, context in targets(network))
