"""The script's requests for a trace, run with the programs of the probe's image against servers on loopback."""

from __future__ import annotations

import asyncio
import contextlib
import hashlib
import shutil
import socket
import ssl
import sys

import pytest

from bevel_tui.reachability.probe_pod.script import SCRIPT, HopProbe, HostProbe, ProbeLog, read
from tests import alpine

pytestmark = pytest.mark.skipif(sys.platform != "linux" or not shutil.which("curl"), reason="needs Linux and curl")
HOST = "peer0.west.test"
LOOPBACK = "127.0.0.1"


@pytest.fixture
def image(tmp_path):
    """The programs of the tools image, which has no openssl."""
    alpine.install_programs(
        tmp_path, "awk", "base64", "cut", "date", "grep", "nc", "sed", "sha256sum", "sleep", "sort", "tr"
    )
    for program in ("curl", "timeout"):  # BusyBox's timeout would run its own nslookup instead of the one on PATH
        (tmp_path / program).symlink_to(shutil.which(program))
    return tmp_path


async def run(image, *questions, seconds=30) -> ProbeLog:
    environment = {"PATH": str(image), "PROBE_TIMEOUT": str(seconds), "PROBE_MACHINE": "west-1"}
    arguments = [question.argument for question in questions]
    process = await asyncio.create_subprocess_exec(
        *alpine.SHELL, "-c", SCRIPT, "probe", *arguments, env=environment, stdout=asyncio.subprocess.PIPE
    )
    output, _ = await process.communicate()
    return read(output.decode().splitlines())


@contextlib.asynccontextmanager
async def listen(response: bytes, context=None):
    """Send `response` to a request for `HOST`. Without a response, close each connection at once."""

    async def serve(reader, writer):
        with contextlib.closing(writer):
            if response and f"Host: {HOST}\r\n".encode() in await reader.readuntil(b"\r\n\r\n"):
                writer.write(b"HTTP/1.1 " + response + b"\r\nContent-Length: 0\r\n\r\n")

    async with await asyncio.start_server(serve, LOOPBACK, 0, ssl=context) as server:
        yield server.sockets[0].getsockname()[1]


async def assert_outcomes(image, outcomes, seconds=30):
    expected = {HopProbe(protocol, HOST, LOOPBACK, port): outcome for (protocol, port), outcome in outcomes.items()}
    log = await run(image, *expected, seconds=seconds)
    assert (log.hops, log.machine) == (expected, "west-1")


async def test_hop_requests_keep_the_hostname_and_report_how_they_end(image, organization_ca):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    organization_ca.issue_cert(HOST).configure_cert(context)
    names = set()
    context.sni_callback = lambda connection, name, _: names.add(name)
    async with listen(b"404 No") as plain, listen(b"503 No", context) as secure, listen(b"") as closing:
        with socket.socket() as unused:
            unused.bind((LOOPBACK, 0))
            outcomes = {("http", plain): "ok", ("tls", secure): "ok", ("https", secure): "backend"}
            for protocol in ("tcp", "tls", "http"):
                outcomes |= {(protocol, closing): "closed", (protocol, unused.getsockname()[1]): "refused"}
            await assert_outcomes(image, outcomes)
    assert names == {HOST}


async def test_a_server_that_sends_nothing_passes_only_as_a_tcp_route(image):
    with socket.create_server((LOOPBACK, 0)) as server:
        port = server.getsockname()[1]
        await assert_outcomes(image, {("tcp", port): "ok", ("tls", port): "silent", ("http", port): "silent"}, 3)


@pytest.mark.parametrize("absent", ["nc", "curl"])
async def test_either_program_tells_open_closed_and_filtered_ports_apart(image, absent):
    (image / absent).unlink()
    with (
        socket.create_server((LOOPBACK, 0)) as listening,
        socket.socket() as closed,
        socket.create_server((LOOPBACK, 0), backlog=0) as full,
        socket.create_connection(full.getsockname()),
    ):
        closed.bind((LOOPBACK, 0))
        tries = tuple(("tcp", each.getsockname()[1]) for each in (listening, closed, full))
        log = await run(image, HostProbe(LOOPBACK, tries), seconds=2)
    assert [log.list_outcomes(LOOPBACK, port) for _, port in tries] == [["connected"], ["refused"], ["timeout"]]


async def test_dropped_packets_are_a_timeout(image):
    with socket.create_server((LOOPBACK, 0), backlog=0) as server, socket.create_connection(server.getsockname()):
        port = server.getsockname()[1]  # its queue is full, so Linux drops further connection requests
        await assert_outcomes(image, {(protocol, port): "timeout" for protocol in ("tcp", "tls", "http")}, 1)


@pytest.mark.parametrize("version", [ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3])
@pytest.mark.parametrize("client_certificate", [ssl.CERT_NONE, ssl.CERT_REQUIRED])
async def test_curl_reads_the_certificate_without_openssl(image, organization_ca, version, client_certificate):
    leaf = organization_ca.create_child_ca().issue_cert(HOST)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.maximum_version = version
    context.verify_mode = client_certificate
    leaf.configure_cert(context)
    async with listen(b"200 OK", context) as port:
        log = await run(image, HostProbe(LOOPBACK, (("tls", port),)))
    fingerprint = hashlib.sha256(ssl.PEM_cert_to_DER_cert(leaf.cert_chain_pems[0].bytes().decode())).hexdigest()
    is_untested = (version, client_certificate) == (ssl.TLSVersion.TLSv1_2, ssl.CERT_REQUIRED)
    assert log.links[LOOPBACK, port][LOOPBACK].certificate == ("" if is_untested else fingerprint)


@pytest.mark.parametrize("is_trace", [True, False])
async def test_a_new_pod_that_is_rejected_at_first_tries_again(image, is_trace):
    (image / "sleep").unlink()
    with socket.socket() as late:
        late.bind((LOOPBACK, 0))
        port = late.getsockname()[1]

        def open_port(reader, writer):
            late.listen()
            writer.close()

        # The script's pause opens the port, so the test does not depend on timing.
        async with await asyncio.start_server(open_port, LOOPBACK, 0) as trigger:
            pause = f"curl -s http://{LOOPBACK}:{trigger.sockets[0].getsockname()[1]}"
            for name, program in {"sleep": pause, "getent": f"echo {LOOPBACK}"}.items():
                (image / name).write_text(f"#!/bin/sh\n{program}\n")
                (image / name).chmod(0o755)
            question = HopProbe("tcp", HOST, LOOPBACK, port) if is_trace else HostProbe("a.b.svc", (("tcp", port),))
            log = await run(image, question, seconds=3)
    assert [*log.hops.values(), *log.list_outcomes("a.b.svc", port)] == ["ok" if is_trace else "connected"]


SILENT = ";; connection timed out; no servers could be reached"
FOUND = "Name: kubernetes.default.svc.cluster.local"


@pytest.mark.parametrize(
    ("for_host", "for_services", "failure"),
    [
        (f"** server can't find {HOST}.: NXDOMAIN", FOUND, None),
        (f"** server can't find {HOST}.: SERVFAIL", FOUND, "no-upstream"),
        (SILENT, FOUND, "no-upstream"),
        (f"Name: {HOST}", FOUND, "no-resolver"),
        (SILENT, SILENT, "no-resolver"),
    ],
)
async def test_a_silent_resolver_is_not_a_missing_record(image, for_host, for_services, failure):
    # The real nslookup only uses the servers in /etc/resolv.conf, so this one prints its messages.
    program = f'#!/bin/sh\ncase "$*" in *kubernetes*) echo "{for_services}" ;; *) echo "{for_host}"; exit 1 ;; esac\n'
    (image / "nslookup").write_text(program)
    (image / "nslookup").chmod(0o755)
    log = await run(image, HostProbe(HOST))
    assert (log.names, log.resolver_failures.get(HOST)) == ({HOST: ()}, failure)
