"""Appends each line and branch of bevel-tui that runs to a log, once for each test.

`measure` makes every Python process of the environment import this module at its start. A process writes to the log of
the pytest process above it, without a buffer, so forks, programs and killed processes all count for their test.
"""

import contextlib
import fcntl
import os
import sys

FOLDER = f"{sys.prefix}/hits"
_SOURCE = f"{__file__.removesuffix('tools/strength/hit_log.py')}bevel_tui/"
_TOOL = 4
#: above the descriptors that tests duplicate or expect to be free
_LOWEST_DESCRIPTOR = 900

_monitoring = sys.monitoring
_events = _monitoring.events
_log = None
#: by the ID of a code object: that object, which must stay alive, and the beginnings of its lines in the log
_watched = {}


def write(line: bytes) -> object:
    """Append a line to the log, and return the value that silences a monitored event until the next test."""
    with contextlib.suppress(OSError):  # a program may close all its descriptors
        os.write(_log, line + b"\n")
    return _monitoring.DISABLE


def name_code(file: str, code) -> bytes:
    """Return how the branches of a code object begin in the log. `file` is relative to the package."""
    return f"B {file} {code.co_qualname}:{code.co_firstlineno}".encode()


def _watch(code, _offset: int) -> object:
    if code.co_filename.startswith(_SOURCE) and id(code) not in _watched:
        file = code.co_filename.removeprefix(_SOURCE)
        _watched[id(code)] = (code, f"L {file}".encode(), name_code(file, code))
        _monitoring.set_local_events(_TOOL, code, _events.LINE | _events.BRANCH_LEFT | _events.BRANCH_RIGHT)
    return _monitoring.DISABLE


_CALLBACKS = {
    _events.PY_START: _watch,
    _events.LINE: lambda code, line: write(b"%s %d" % (_watched[id(code)][1], line)),
    _events.BRANCH_LEFT: lambda code, offset, _: write(b"%s %d l" % (_watched[id(code)][2], offset)),
    _events.BRANCH_RIGHT: lambda code, offset, _: write(b"%s %d r" % (_watched[id(code)][2], offset)),
}


def start_logging(process: int) -> None:
    """Write to the log of a process from now on."""
    global _log  # noqa: PLW0603 - the callbacks run millions of times
    if _log is None:
        _monitoring.use_tool_id(_TOOL, "hits")
        for event, callback in _CALLBACKS.items():
            _monitoring.register_callback(_TOOL, event, callback)
        _monitoring.set_events(_TOOL, _events.PY_START)
        os.register_at_fork(after_in_child=_monitoring.restart_events)
    with open(f"{FOLDER}/{process}", "ab") as file:  # noqa: PTH123 - pathlib would slow down each start
        _log = fcntl.fcntl(file, fcntl.F_DUPFD_CLOEXEC, _LOWEST_DESCRIPTOR)


def join_test() -> None:
    """Start logging if this process was started by a measured test."""
    process = os.getppid()
    with contextlib.suppress(OSError):  # an ancestor has ended
        while process > 1:
            if os.access(f"{FOLDER}/{process}", os.F_OK):
                start_logging(process)
                return
            with open(f"/proc/{process}/stat") as file:  # noqa: PTH123
                process = int(file.read().rpartition(")")[2].split()[1])
