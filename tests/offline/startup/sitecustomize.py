"""Refuses name lookups and connections that leave this machine, and writes each attempt to a file.

Python imports this module at its start if the folder is in PYTHONPATH, so it also guards the programs that tests start.
It imports nothing that Python has not loaded by then. The file is needed because the product handles the error like any
other network failure. Programs in other languages are not guarded.

It also records the bugs that bevel-tui reports, for `tests/reported_bugs.py`, and the work that `tests/budget.py` counts.
"""

import errno
import os
import sys

#: names the file of attempts
VARIABLE = "BEVEL_TUI_TEST_OUTSIDE"
#: added to that name for the file of reported bugs
BUGS_SUFFIX = ".bugs"
#: added to that name for the file of counted work
WORK_SUFFIX = ".work"

_FILE_AT_START = os.environ.get(VARIABLE)  # a program may clear its environment
_LOOKUPS = {"socket.getaddrinfo", "socket.gethostbyname"}
_CALLS = {"socket.connect", "socket.sendto", "socket.sendmsg"}
_WORK = {"bevel_tui.execute": "deployments", "bevel_tui.helm": "helm_runs", "import": "program_starts"}
_EVENTS = {*_LOOKUPS, *_CALLS, *_WORK, "socket.gethostbyaddr", "bevel_tui.bug"}


def _is_address(host: str) -> bool:
    return ":" in host or host.replace(".", "").isdigit()


def _is_this_machine(host: str) -> bool:
    if _is_address(host):
        return host in ("::", "::1", "0.0.0.0") or host.removeprefix("::ffff:").startswith("127.")
    return host.rstrip(".") in ("", "localhost", sys.modules["socket"].gethostname())


def refuse_outside(event: str, arguments: tuple) -> None:
    """An audit hook. Raises OSError, as on a machine without a network."""
    if event not in _EVENTS:
        return
    if event == "bevel_tui.bug":  # a second hook would slow down every audited call
        _record(arguments[0], BUGS_SUFFIX)
        return
    if event in _WORK:
        if event != "import" or arguments[0] == "bevel_tui":
            _append(f"{_WORK[event]}\n", WORK_SUFFIX)
        return
    if event in _CALLS:
        if not isinstance(arguments[1], tuple) or not isinstance(arguments[1][0], str):
            return  # a Unix or netlink socket, or one that is connected already
        host, port = arguments[1][:2]
        if not _is_this_machine(host):
            if (event, host) != ("socket.connect", "255.255.255.255"):  # the kernel has no route for it either
                _record(f"{event} {host}:{port}")
            raise OSError(errno.ENETUNREACH, os.strerror(errno.ENETUNREACH))
        return
    host = os.fsdecode(arguments[0] or "")
    if _is_this_machine(host) or (event in _LOOKUPS and _is_address(host)):
        return
    if not host.rstrip(".").endswith(".invalid"):  # RFC 6761, 6.4: a resolver may answer for these names itself
        _record(f"{event} {host}")
    socket = sys.modules["socket"]
    raise socket.gaierror(socket.EAI_NONAME, "Name or service not known")


def _record(attempt: str, suffix: str = "") -> None:
    _append(f"{attempt} by {' '.join(sys.argv)[-120:]!r}\n", suffix)


def _append(text: str, suffix: str) -> None:
    if path := os.environ.get(VARIABLE, _FILE_AT_START):
        with open(path + suffix, "a", encoding="utf-8", errors="replace") as file:  # noqa: PTH123 - pathlib is not loaded yet
            file.write(text)


# A worker of pytest imports this file under two names, and two hooks would count everything twice.
if __name__ == "sitecustomize" or not hasattr(sys.modules.get("sitecustomize"), "refuse_outside"):
    sys.addaudithook(refuse_outside)
