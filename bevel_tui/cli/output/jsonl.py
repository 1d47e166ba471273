"""``-o jsonl``: one event per line on stdout, and nothing else. The last line is `run-finished` with the exit code.

Non-ASCII characters are escaped, so the output works in any terminal and locale.
"""

from __future__ import annotations

import json
from typing import TextIO

from bevel_tui.cli.output.renderer import Renderer
from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.records.events import AnyEvent


class JsonLines(Renderer):
    """Writes every event as a JSON object."""

    def __init__(self, stdout: TextIO) -> None:
        self._printer = TextStream(stdout)

    def handle(self, event: AnyEvent) -> None:
        """Print an event as one line."""
        self._printer.raw(json.dumps(event.model_dump(mode="json"), separators=(",", ":")))
