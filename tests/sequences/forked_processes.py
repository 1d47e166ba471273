"""Forks the test process, which copies its clusters, ledgers and clock in milliseconds.

The copy must not disturb what it shares with the original, which waits meanwhile. So it gets its own connections between
the simulator and the API servers, and its own selector. Listening sockets stay shared, so that all addresses stay valid.
"""

from __future__ import annotations

import contextlib
import gc
import os
import selectors
import shutil
import signal
import socket
import sys
import tempfile
import traceback
import warnings
from collections.abc import Callable
from pathlib import Path

from bevel_tui.clusters.helm.child_process import die_with_parent
from tests.virtual_clock import VirtualLoop


def run_in_copy(loop: VirtualLoop, work: Callable[[], None]) -> None:
    """Call `work` in a copy of this process, and undo what it did to the current folder. The loop must not be running."""

    def work_separately() -> None:
        _separate(loop)
        work()

    with tempfile.TemporaryDirectory() as saved:
        shutil.copytree(".", saved, symlinks=True, dirs_exist_ok=True)
        status = _wait_for(start_copy(work_separately))
        for entry in Path().iterdir():
            shutil.rmtree(entry) if entry.is_dir() else entry.unlink()
        shutil.copytree(saved, ".", symlinks=True, dirs_exist_ok=True)
    if status:
        raise ChildProcessError(f"the copy of the explorer ended with status {status}")


def start_copy(work: Callable[[], None]) -> int:
    """Call `work` in a copy of this process, and return the copy's process ID."""
    sys.stdout.flush()
    with warnings.catch_warnings(action="ignore", category=DeprecationWarning):  # the other threads are idle
        process = os.fork()
    if process:
        return process
    gc.freeze()  # a collection would touch, and so duplicate, all memory
    status = 1
    try:
        if die_with_parent is not None:
            die_with_parent()
        work()
        status = 0
    except BaseException:
        traceback.print_exc()
    finally:
        sys.stdout.flush()
        os._exit(status)


def _wait_for(process: int) -> int:
    try:
        return os.waitpid(process, 0)[1]
    except BaseException:  # a timeout of the test, or Ctrl+C
        os.kill(process, signal.SIGKILL)
        os.waitpid(process, 0)
        raise


def _separate(loop: VirtualLoop) -> None:
    """Give the copy its own connections, selector and threads."""
    selector = loop._selector  # type: ignore[attr-defined]
    _renew_connections(list(selector.get_map()))
    with selectors.DefaultSelector() as own:
        for key in selector.get_map().values():
            own.register(key.fd, key.events)
        os.dup2(own.fileno(), selector.fileno(), inheritable=False)
    loop._default_executor = None  # type: ignore[attr-defined]


def _renew_connections(descriptors: list[int]) -> None:
    """Replace each TCP connection that has both ends in this process by a new one, with the bytes that are on their way."""
    ends: dict[tuple[object, object], tuple[int, bytes]] = {}
    for descriptor in descriptors:
        with contextlib.suppress(OSError), socket.socket(fileno=os.dup(descriptor)) as end:
            if (end.family, end.type) == (socket.AF_INET, socket.SOCK_STREAM):
                ends[end.getsockname(), end.getpeername()] = descriptor, _peek(end)
    with socket.create_server(("127.0.0.1", 0)) as server:
        while ends:
            (here, there), first = ends.popitem()
            if (second := ends.pop((there, here), None)) is not None:
                with socket.create_connection(server.getsockname()) as one, server.accept()[0] as other:
                    _take_place(one, other, *first)
                    _take_place(other, one, *second)


def _peek(end: socket.socket) -> bytes:
    with contextlib.suppress(BlockingIOError):
        return end.recv(1 << 20, socket.MSG_PEEK | socket.MSG_DONTWAIT)
    return b""


def _take_place(end: socket.socket, other_end: socket.socket, descriptor: int, unread: bytes) -> None:
    other_end.sendall(unread)
    end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    end.setblocking(False)
    os.dup2(end.fileno(), descriptor, inheritable=False)
