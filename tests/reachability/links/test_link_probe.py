"""The pod's script and this machine read the same servers on loopback alike."""

from __future__ import annotations

import asyncio
import contextlib
import hashlib
import shutil
import socket
import ssl

import pytest

from bevel_tui.reachability.links.local_probe import run_link_probe
from bevel_tui.reachability.probe_pod.script import LinkProbe, PortReading
from bevel_tui.reachability.protocols.dialer import Dialer
from tests.reachability.probe_pod.real_script import run, runs

HOST = "127.0.0.1"


async def run_here(probe):
    return await run_link_probe(probe, (HOST,), Dialer(), 1.0)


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


@pytest.mark.parametrize("send", [pytest.param(run, marks=runs), run_here])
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
        ("tcp", respond(lambda request: None), None, "connected"),
        ("https", respond(lambda request: 404), context, "ok"),
    ]
    async with contextlib.AsyncExitStack() as stack:
        expected = {("tcp", find_free_port()): "refused"}
        for protocol, handler, tls, outcome in servers:
            server = await stack.enter_async_context(await asyncio.start_server(handler, HOST, 0, ssl=tls))
            expected[protocol, server.sockets[0].getsockname()[1]] = outcome
        log = await send(LinkProbe(HOST, tuple(expected)))
    readings = [log.links[HOST, port][HOST] for _, port in expected]
    assert [reading.outcome for reading in readings] == list(expected.values())
    assert readings[-1] == PortReading("ok", HOST, hashlib.sha256(der).hexdigest())


def write_program(folder, name, script):
    """Put a program in front of this machine's, and return the PATH for it."""
    (folder / name).write_text(f"#!/bin/bash\n{script}\n")
    (folder / name).chmod(0o755)
    return f"{folder}:/usr/bin:/bin"


@runs
async def test_script_reads_the_certificate_with_the_old_curl_of_fabrics_image(organization_ca, tmp_path):
    path = write_program(tmp_path, "curl", f'exec {shutil.which("curl")} "${{@//certs/unknown}}"')
    leaf = organization_ca.issue_cert("localhost")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    leaf.configure_cert(context)
    der = ssl.PEM_cert_to_DER_cert(leaf.cert_chain_pems[0].bytes().decode())
    async with await asyncio.start_server(respond(lambda request: 404), HOST, 0, ssl=context) as server:
        port = server.sockets[0].getsockname()[1]
        log = await run(LinkProbe(HOST, (("https", port),)), path=path)
    assert log.links[HOST, port][HOST] == PortReading("ok", HOST, hashlib.sha256(der).hexdigest())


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
