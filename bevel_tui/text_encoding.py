"""Make the console scripts independent of the locale.

Pipes and files always carry UTF-8, which JSON and YAML require. Only a terminal keeps the locale's encoding, because
that is what it can display.
"""

from __future__ import annotations

import io
import os
import sys
from contextlib import suppress

#: tells the restarted process which encoding the terminal had
_TERMINAL_ENCODING = "_BEVEL_TUI_TERMINAL_ENCODING"


def use_utf8() -> None:
    """Set the encodings of the standard streams. Call this first, because it may restart the process."""
    terminal_encoding = os.environ.pop(_TERMINAL_ENCODING, None)
    if terminal_encoding is None and sys.getfilesystemencoding() == "ascii":
        _restart_in_utf8_mode()
    for stream in (sys.stdin, sys.stdout, sys.stderr):
        if isinstance(stream, io.TextIOWrapper):
            encoding = (terminal_encoding or stream.encoding) if stream.isatty() else "utf-8"
            stream.reconfigure(
                encoding=encoding, errors="surrogateescape" if stream is sys.stdin else "backslashreplace"
            )


def _restart_in_utf8_mode() -> None:
    """Replace this process, because Python fixes the encoding of paths, arguments and variables when it starts."""
    environment = {**os.environ, "PYTHONUTF8": "1", _TERMINAL_ENCODING: getattr(sys.stdout, "encoding", "ascii")}
    with suppress(OSError):
        os.execve(sys.executable, [sys.executable, *sys.orig_argv[1:]], environment)  # noqa: S606
