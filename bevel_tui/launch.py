"""The `bevel-tui` console script. It handles `--version` itself, since importing the commands is ten times slower."""

from __future__ import annotations

import sys

from bevel_tui import __version__


def main() -> None:
    """Run bevel-tui with this process's arguments."""
    if sys.argv[1:] == ["--version"]:
        try:
            sys.stdout.write(f"bevel-tui {__version__}\n")
            sys.stdout.flush()
            return
        except (AttributeError, OSError):  # stdout is closed or the disk is full; let the CLI handle it
            pass
    if sys.platform not in ("linux", "darwin"):
        sys.stderr.write("bevel-tui supports only Linux, macOS, and Windows with WSL 2.\n")
        if sys.platform in ("win32", "cygwin", "msys"):  # other Unix systems probably work
            raise SystemExit(2)
    from bevel_tui.garbage_collection import reduce_garbage_collection
    from bevel_tui.text_encoding import use_utf8

    use_utf8()
    reduce_garbage_collection()
    from bevel_tui import cli

    cli.main()
