"""The programs of the tools image, which is based on Alpine.

Debian builds BusyBox with a different `nc`, so this module imitates Alpine's unless BEVEL_TUI_BUSYBOX names a BusyBox
with Alpine's configuration. [aports: main/busybox/busyboxconfig; busybox: networking/nc_bloaty.c]
"""

from __future__ import annotations

import os
import shutil
import sys
from pathlib import Path

_ALPINE_BUSYBOX = os.environ.get("BEVEL_TUI_BUSYBOX")
BUSYBOX = _ALPINE_BUSYBOX or shutil.which("busybox")
SHELL = (_ALPINE_BUSYBOX, "sh") if _ALPINE_BUSYBOX else ("/bin/sh",)

_NC = """
import errno, socket, sys

if "-h" in sys.argv:
    sys.exit("-w SEC  timeout; -v  verbose; -z  send no data")
*options, address, port = sys.argv[1:]
level = "".join(options).count("v")
connection = socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET)
connection.settimeout(int(options[options.index("-w") + 1]))
code = connection.connect_ex((address, int(port)))
reasons = {0: "open", errno.ECONNREFUSED: "Connection refused", errno.EAGAIN: "Operation timed out"}
if level >= (2 if code == errno.ECONNREFUSED else 1):
    print(address, reasons.get(code, "Network unreachable"), file=sys.stderr)
if level >= 2:
    print("sent 0, rcvd 0", file=sys.stderr)
sys.exit(code != 0)
"""


def install_programs(folder: Path, *names: str) -> None:
    """Put the named programs in `folder`. They come from BusyBox if there is one."""
    for name in names:
        if name == "nc" and not _ALPINE_BUSYBOX:
            (folder / name).write_text(f"#!{sys.executable} -IS{_NC}")
            (folder / name).chmod(0o755)
        else:
            (folder / name).symlink_to(BUSYBOX or shutil.which(name) or name)
