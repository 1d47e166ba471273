"""The guard against traffic to other machines. The tests raise Python's audit events, so a broken guard sends nothing."""

from __future__ import annotations

import socket
import subprocess
import sys

import pytest

from tests.offline.attempts import take_attempts


@pytest.mark.parametrize(
    "event",
    [
        ("socket.getaddrinfo", "vault.example.test", 8200, 0, 0, 0),
        ("socket.getaddrinfo", b"127.example.test", 443, 0, 0, 0),
        ("socket.gethostbyname", "vault.example.test"),
        ("socket.gethostbyaddr", "192.0.2.1"),
        ("socket.connect", None, ("192.0.2.1", 443)),
        ("socket.sendto", None, ("2001:db8::1", 53, 0, 0)),
    ],
    ids=lambda event: event[0],
)
def test_traffic_to_other_machines_is_refused_and_recorded(event: tuple) -> None:
    with pytest.raises(OSError, match=r"unreachable|not known"):
        sys.audit(*event)
    assert [attempt.split()[0] for attempt in take_attempts()] == [event[0]]


def test_lookup_in_the_invalid_domain_fails_without_being_recorded() -> None:
    with pytest.raises(socket.gaierror):
        sys.audit("socket.getaddrinfo", "east.invalid", 443, 0, 0, 0)
    assert take_attempts() == []


def test_loopback_is_allowed() -> None:
    with socket.create_server(("127.0.0.1", 0)) as server:
        socket.create_connection(("localhost", server.getsockname()[1])).close()
    assert take_attempts() == []


def test_python_subprocesses_are_guarded() -> None:
    program = "import sys; sys.audit('socket.connect', None, ('192.0.2.1', 443))"
    process = subprocess.run([sys.executable, "-c", program], capture_output=True, check=False)
    assert process.returncode == 1  # the guard has raised an error
    assert "192.0.2.1:443" in take_attempts()[0]
