"""The pod's script and this machine read the same servers on loopback alike, with each default image's programs."""

from __future__ import annotations

import asyncio
import contextlib
import hashlib
import shutil
import socket
import ssl
from functools import partial

import pytest

from bevel_tui.reachability.links.local_probe import run_link_probe
from bevel_tui.reachability.probe_pod.script import LinkProbe, PortReading
from bevel_tui.reachability.protocols.dialer import Dialer
from bevel_tui.reachability.protocols.peer_ports import INVALID_HANDSHAKE
from tests.alpine import install_programs
from tests.reachability.probe_pod.real_script import run, runs

HOST = "127.0.0.1"
TLS_ALERT = bytes.fromhex("15030300020232")


async def run_here(probe):
    return await run_link_probe(probe, (HOST,), Dialer(), 1.0)


#: what every image has, from BusyBox or else from coreutils
BASE = ("awk", "base64", "cut", "date", "grep", "head", "sed", "sha256sum", "sleep", "sort", "timeout", "tr")


@pytest.fixture(
    params=["here", *(pytest.param(one, marks=runs) for one in ("bevel-alpine", "helm-kubectl", "fabric-tools"))]
)
def send(request, tmp_path):
    """Return a function that runs a probe on this machine, or with the programs of an image."""
    if request.param == "here":
        return run_here
    programs = ["curl", "getent"] if request.param == "helm-kubectl" else ["curl", "getent", "openssl"]
    if request.param == "fabric-tools":  # its curl 7.81 does not know the variable `certs`
        write_program(tmp_path, programs.pop(0), f'exec {shutil.which("curl")} "${{@//certs/unknown}}"')
        programs += BASE
    else:
        install_programs(tmp_path, "nc", *BASE)
    for name in programs:
        (tmp_path / name).symlink_to(shutil.which(name))
    return partial(run, path=str(tmp_path), timeout="2")


def behave(reply, *, is_waiting=True):
    """Return a handler that sends a reply and closes, or never reacts if the reply is None."""

    async def handle(reader, writer):
        with contextlib.closing(writer), contextlib.suppress(OSError):
            if is_waiting:
                await reader.read(-1 if reply is None else 512)
            writer.write(reply or b"")

    return handle


def respond(choose_status):
    """Return a handler that answers with the status for the request's text, or not at all if that is None."""

    async def handle(reader, writer):
        with contextlib.suppress(OSError, asyncio.IncompleteReadError):
            status = choose_status(await reader.readuntil(b"\r\n\r\n"))
            if status is None:
                await reader.read()
            else:
                writer.write(f"HTTP/1.1 {status} Status\r\nContent-Length: 0\r\n\r\n".encode())
        writer.close()

    return handle


def find_free_port():
    with socket.create_server((HOST, 0)) as server:
        return server.getsockname()[1]


async def test_ports(send, organization_ca):
    leaf = organization_ca.issue_cert("localhost")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    leaf.configure_cert(context)
    der = ssl.PEM_cert_to_DER_cert(leaf.cert_chain_pems[0].bytes().decode())
    servers = [
        ("http", respond(lambda request: 404), None, "ok"),
        ("http", respond(lambda request: 503), None, "ok"),
        ("http", respond(lambda request: 400), None, "bad-request"),
        ("http", respond(lambda request: 404 if b"bevel-tui-probe" in request else 400), None, "ok"),
        ("http", respond(lambda request: None if len(request) > 1500 else 404), None, "silent"),
        ("rlpx", behave(None), None, "silent"),
        ("stream", behave(None), None, "connected"),
        ("tcp", respond(lambda request: None), None, "connected"),
        ("http", behave(b"SSH-2.0-OpenSSH\r\n\r\n", is_waiting=False), None, "answer"),
        ("rpc", respond(lambda request: 201), None, "ok"),
        ("rpc", respond(lambda request: 404), None, "route"),
        ("rlpx", behave(b""), None, "ok"),
        ("rlpx", behave(b"", is_waiting=False), None, "connected"),
        ("rlpx-open", behave(b"", is_waiting=False), None, "closed"),
        ("rlpx-open", behave(b""), None, "ok"),
        ("rlpx-open", behave(TLS_ALERT), None, "answer"),
        ("rlpx", behave(b"HTTP/1.1 400 Bad request\r\n\r\n"), None, "answer"),
        ("rlpx", behave(TLS_ALERT), None, "answer"),
        ("rlpx", behave(b"SSH-2.0-OpenSSH\r\n", is_waiting=False), None, "answer"),
        ("stream", behave(TLS_ALERT), None, "ok"),
        ("stream", behave(b"HTTP/1.1 400 Bad request\r\n\r\n"), None, "answer"),
        ("tls", behave(b""), context, "ok"),
        ("https", behave(b""), context, "ok"),
        ("https", respond(lambda request: 404), context, "ok"),
    ]
    async with contextlib.AsyncExitStack() as stack:
        reserved = stack.enter_context(socket.socket())
        reserved.bind((HOST, 0))
        expected = {("tcp", reserved.getsockname()[1]): "refused"}
        for protocol, handler, tls, outcome in servers:
            server = await stack.enter_async_context(await asyncio.start_server(handler, HOST, 0, ssl=tls))
            expected[protocol, server.sockets[0].getsockname()[1]] = outcome
        log = await send(LinkProbe(HOST, tuple(expected)))
    readings = [log.links[HOST, port][HOST] for _, port in expected]
    assert [reading.outcome for reading in readings] == list(expected.values())
    assert set(readings[-3:]) == {PortReading("ok", HOST, hashlib.sha256(der).hexdigest())}


async def test_peer_port_gets_the_same_handshake_from_everywhere(send):
    received = asyncio.Queue()

    async def record(reader, writer):
        with contextlib.closing(writer), contextlib.suppress(OSError, asyncio.IncompleteReadError):
            received.put_nowait(await reader.readexactly(len(INVALID_HANDSHAKE)))

    async with await asyncio.start_server(record, HOST, 0) as server:
        await send(LinkProbe(HOST, (("rlpx", server.sockets[0].getsockname()[1]),)))
    assert received.get_nowait() == INVALID_HANDSHAKE
    assert int.from_bytes(INVALID_HANDSHAKE[:2]) == len(INVALID_HANDSHAKE) - 2


def write_program(folder, name, script):
    """Put a program in front of this machine's, and return the PATH for it."""
    (folder / name).write_text(f"#!/bin/bash\n{script}\n")
    (folder / name).chmod(0o755)
    return f"{folder}:/usr/bin:/bin"


@runs
async def test_script_resolves_a_name_for_which_musl_ends_its_search_early(tmp_path):
    path = write_program(tmp_path, "getent", f'[ "$2" = node.example.test. ] && echo "{HOST} STREAM"')
    async with await asyncio.start_server(respond(lambda request: 404), HOST, 0) as server:
        port = server.sockets[0].getsockname()[1]
        log = await run(LinkProbe("node.example.test", (("http", port),)), path=path)
    assert log.links["node.example.test", port][HOST].outcome == "ok"


@runs
async def test_script_waits_for_a_gateway_that_is_starting():
    port = find_free_port()
    probing = asyncio.ensure_future(run(LinkProbe(HOST, (("http", port),), wait_seconds=50)))
    await asyncio.sleep(1.0)
    async with await asyncio.start_server(respond(lambda request: 404), HOST, port):
        assert (await probing).links[HOST, port][HOST].outcome == "ok"


def test_argument_can_be_parsed_again():
    probe = LinkProbe("ca.east.example.test", (("https", 443), ("tcp", 15010)), 20)
    assert LinkProbe.parse(probe.argument) == probe
