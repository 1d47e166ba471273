"""Prompt for confirmation before a command changes clusters."""

from __future__ import annotations

import os
import sys
from collections.abc import Sequence
from typing import TYPE_CHECKING

from bevel_tui.cli.common.options import get_left_alone
from bevel_tui.cli.output.text_stream import fit_to_terminal, print_text
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.text.enumerations import join_names
from bevel_tui.views.review.confirmation_text import targets

if TYPE_CHECKING:
    from bevel_tui.network.model import Network


def can_prompt() -> bool:
    """Return whether stdin and stderr are terminals, so that the user can answer a prompt."""
    return sys.stdin.isatty() and sys.stderr.isatty()


def confirm(question: str, *, yes: bool, details: tuple[str, ...] = (), remedy: str | None = None) -> None:
    """Ask for confirmation, unless `yes` is set.

    Raises BevelError: confirmation-needed if there is no terminal, or interrupted if the user declines. Pass `remedy`
    if the command has options other than --yes for running without a terminal.
    """
    if yes:
        return
    if not can_prompt():
        raise BevelError(
            Code.CONFIRMATION,
            "This command can change clusters, but it cannot prompt for confirmation without a terminal.",
            remedy=remedy,
        )
    for line in details:
        print_text(f"note: {line}", err=True)
    if not _ask(question):
        raise BevelError(Code.INTERRUPTED, "Cancelled. Nothing was changed.", remedy="")


def ask(question: str, lines: Sequence[str]) -> bool:
    """Print `lines`, and return the answer to a question that the command can go on without. It needs `can_prompt`."""
    for line in lines:
        print_text(line, err=True)
    return _ask(question)


def _ask(question: str) -> bool:
    """Ask a yes/no question that defaults to no. The prompt goes to stderr, because stdout may be redirected."""
    question = fit_to_terminal(question, sys.stderr, margin=len("?  (y/N) Yes "))
    if os.environ.get("TERM", "") in ("", "dumb"):
        sys.stderr.write(f"{question} [y/N] ")
        sys.stderr.flush()
        return sys.stdin.readline().strip().lower() in {"y", "yes"}
    import questionary
    from prompt_toolkit.output import create_output

    prompt = questionary.confirm(question, default=False, auto_enter=False, output=create_output(sys.stderr))
    try:
        return bool(prompt.application.run(in_thread=True))  # the caller may be in an event loop
    except (EOFError, KeyboardInterrupt):
        return False


def describe_contexts(network: Network) -> str:
    """Format the clusters that the current command modifies, with their contexts."""
    clusters = targets(network, get_left_alone())
    return join_names(name if name == context else f"{name} (context {context})" for name, context in clusters)
