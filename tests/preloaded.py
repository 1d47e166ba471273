"""Run `python -m bevel_tui ARGUMENTS` many times without importing it each time.

Two thirds of a short command's processor time are imports. So one process imports the program, and then forks for each
command. The command has its own process, environment, output and exit code, as after an ordinary start. Linux only;
elsewhere, and where a variable concerns Python itself, the program is started in the ordinary way.
"""

from __future__ import annotations

import atexit
import contextlib
import gc
import json
import os
import runpy
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Mapping, Sequence
from functools import cache
from importlib import import_module
from pathlib import Path

ROOT = Path(__file__).parents[1]
_NOT_PRELOADED = {"ui", "sandbox", "simulated", "assistant", "account_libraries"}


def run(arguments: Sequence[str], environ: Mapping[str, str], timeout: float) -> subprocess.CompletedProcess[str]:
    """Run the program in the project's folder, without input. `timeout` is in seconds.

    Raises subprocess.TimeoutExpired.
    """
    command = [sys.executable, "-m", "bevel_tui", *arguments]
    changed = {name for name in environ if environ[name] != os.environ.get(name)}
    if sys.platform != "linux" or any(name.startswith(("PYTHON", "LC_", "LANG")) for name in changed):
        return subprocess.run(
            command,
            cwd=ROOT,
            env=dict(environ),
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=timeout,
            check=False,
        )
    # tests/kubeconfig_guard.py looks at the kubeconfig files of started programs
    sys.audit("subprocess.Popen", sys.executable, command, str(ROOT), dict(environ))
    request = json.dumps({"arguments": list(arguments), "environ": dict(environ)}).encode()
    with tempfile.TemporaryFile() as output, tempfile.TemporaryFile() as errors:
        channel = _start()
        socket.send_fds(channel, [request], [output.fileno(), errors.fileno()])
        pid = int(channel.recv(64))
        channel.settimeout(timeout)
        try:
            code = int(channel.recv(64))
        except BaseException as error:  # also pytest's timeout: an unread exit code would reach the next command
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, 9)
            channel.settimeout(None)
            channel.recv(64)
            if isinstance(error, TimeoutError):
                raise subprocess.TimeoutExpired(command, timeout) from None
            raise
        finally:
            channel.settimeout(None)
        texts = []
        for file in (output, errors):
            file.seek(0)
            texts.append(file.read().decode())
    return subprocess.CompletedProcess(command, code, *texts)


@cache
def _start() -> socket.socket:
    """Start the process that imports the program. It ends with this one."""
    ours, theirs = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    process = subprocess.Popen(
        [sys.executable, "-m", "tests.preloaded", str(theirs.fileno())],
        cwd=ROOT,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.DEVNULL,
        pass_fds=[theirs.fileno()],
    )
    theirs.close()

    def end() -> None:
        ours.close()
        process.wait()

    atexit.register(end)
    return ours


def serve(channel: socket.socket) -> None:
    """Fork for each request. Returns in the child, which is then to run the program, and exits in the parent."""
    while True:
        message, files, _, _ = socket.recv_fds(channel, 1 << 20, 2)
        if not message:
            os._exit(0)
        pid = os.fork()
        if pid == 0:
            channel.close()
            for number, file in enumerate(files, start=1):
                os.dup2(file, number)
                os.close(file)
            request = json.loads(message)
            os.environ.clear()
            os.environ.update(request["environ"])
            time.tzset()
            sys.argv[1:] = request["arguments"]
            return
        for file in files:
            os.close(file)
        channel.send(str(pid).encode())
        channel.send(str(os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])).encode())


def import_program() -> None:
    """Import what commands import sooner or later. Screens and the sandbox are left out: few commands of tests need them."""
    for path in sorted((ROOT / "bevel_tui").rglob("[a-z]*.py")):
        parts = path.relative_to(ROOT).with_suffix("").parts
        if _NOT_PRELOADED.isdisjoint(parts):
            import_module(".".join(parts))
    for library in ("aiohttp", "cryptography.x509", "dns.asyncquery", "dns.asyncresolver", "dns.update"):
        import_module(library)


if __name__ == "__main__":
    gc.disable()
    import_program()
    gc.freeze()
    gc.enable()
    serve(socket.socket(fileno=int(sys.argv[1])))
    runpy.run_module("bevel_tui", run_name="__main__", alter_sys=True)
