"""The console script `bevel-tui`. It answers `--version` before it imports the commands, which takes ten times as long."""

from __future__ import annotations

import sys

from bevel_tui import __version__


def main() -> None:
    """Run the program with the arguments of this process."""
    if sys.argv[1:] == ["--version"]:
        try:
            sys.stdout.write(f"bevel-tui {__version__}\n")
            sys.stdout.flush()
            return
        except (AttributeError, OSError):  # stdout is closed or its disk is full: the commands handle this
            pass
    if sys.platform not in ("linux", "darwin"):
        sys.stderr.write("bevel-tui supports only Linux, macOS, and Windows with WSL 2.\n")
        if sys.platform in ("win32", "cygwin", "msys"):  # other kinds of Unix probably work
            raise SystemExit(2)
    from bevel_tui.garbage_collection import reduce_garbage_collection

    reduce_garbage_collection()
    from bevel_tui import cli

    cli.main()
