"""Run simulated clusters in the foreground: ``python -m bevel_tui.sandbox --contexts a,b``.

The first line on stdout is the path to their kubeconfig. All other output goes to stderr.
"""

from __future__ import annotations

import argparse
import asyncio
import gc
import logging
import sys
from pathlib import Path

from bevel_tui.records.errors import BevelError, ExitCode


def _parse_arguments(argv: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m bevel_tui.sandbox", description="Simulated clusters on loopback.")
    parser.add_argument("--contexts", default="", help="comma-separated names of the kubeconfig contexts")
    parser.add_argument("--context", action="append", default=[], help="add a context; its name may contain commas")
    parser.add_argument("--domain", action="append", default=[], help="a DNS zone to serve from startup")
    parser.add_argument("--fault", action="append", default=[], help="a fault to simulate from startup: NAME[:TARGET]")
    parser.add_argument("--speed", type=float, default=1.0, help="speed relative to real time (default: 1)")
    parser.add_argument("--state", type=Path, default=None, help="folder for the kubeconfig (default: XDG state)")
    parser.add_argument("--follow-parent", action="store_true", help="exit when stdin is closed")
    parser.add_argument("--verbose", action="store_true", help="log debug messages to stderr")
    return parser.parse_args(argv)


def _print_path(path: Path) -> None:
    sys.stdout.write(f"{path}\n")
    sys.stdout.flush()


def main(argv: list[str] | None = None) -> int:
    """Run the sandbox until it receives a signal, and return the exit code."""
    gc.set_threshold(50_000)  # simulated clusters hold many long-lived objects
    from bevel_tui.sandbox.process import run_foreground  # noqa: PLC0415 - an entry point

    options = _parse_arguments(sys.argv[1:] if argv is None else argv)
    logging.basicConfig(
        stream=sys.stderr, level=logging.DEBUG if options.verbose else logging.WARNING, format="sandbox: %(message)s"
    )
    contexts = [*filter(None, options.contexts.split(",")), *options.context]
    if not contexts or not options.speed > 0:
        sys.stderr.write("sandbox: --contexts is required, and --speed must be positive\n")
        return ExitCode.USAGE
    try:
        asyncio.run(
            run_foreground(
                contexts,
                speed=options.speed,
                state_dir=options.state,
                domains=options.domain,
                faults=options.fault,
                ready=_print_path,
                follow_parent=options.follow_parent,
            )
        )
    except BevelError as error:
        sys.stderr.write(f"sandbox: {error.message}\n")
        return error.exit_code
    except KeyboardInterrupt:
        pass
    return ExitCode.OK


if __name__ == "__main__":
    sys.exit(main())
