"""The probe's script, really run by this machine's shell against servers on loopback."""

from __future__ import annotations

import asyncio
import hashlib
import json
import re
import shutil
import socket
import ssl

import pytest

from bevel_tui.reachability.probe_pod.script import MARK, TIMESTAMP, HostProbe, PortReading, ProbeLog, read
from tests.reachability.probe_pod.real_script import run, runs


@runs
async def test_it_tells_names_ports_and_certificates_apart(organization_ca):
    leaf = organization_ca.issue_cert("localhost")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    leaf.configure_cert(context)

    async def greet(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await reader.read(64)
        writer.close()

    secure = await asyncio.start_server(greet, "127.0.0.1", 0, ssl=context)
    plain = await asyncio.start_server(greet, "127.0.0.1", 0)
    with socket.socket() as free:
        free.bind(("127.0.0.1", 0))
        closed = free.getsockname()[1]
        tls_port, tcp_port = (s.sockets[0].getsockname()[1] for s in (secure, plain))
        seen = await run(
            HostProbe("127.0.0.1", (("tcp", closed), ("tls", tls_port), ("tls", tcp_port))),
            HostProbe("no-such-host.invalid", (("tcp", 80),)),
        )
    secure.close()
    plain.close()
    der = ssl.PEM_cert_to_DER_cert(leaf.cert_chain_pems[0].bytes().decode())
    assert seen.complete
    assert seen.names == {"127.0.0.1": ("127.0.0.1",), "no-such-host.invalid": ()}
    assert seen.links == {
        ("127.0.0.1", closed): {"127.0.0.1": PortReading("refused", "127.0.0.1")},
        ("127.0.0.1", tls_port): {"127.0.0.1": PortReading("ok", "127.0.0.1", hashlib.sha256(der).hexdigest())},
        ("127.0.0.1", tcp_port): {"127.0.0.1": PortReading("closed", "127.0.0.1")},
    }


@runs
async def test_an_open_port_that_says_nothing_is_seen_at_once(tmp_path):
    async def wait(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await reader.read()
        writer.close()

    for program in ("curl", "cut", "getent", "grep", "sed", "sort", "tr"):  # an image whose nc lacks -z
        (tmp_path / program).symlink_to(shutil.which(program) or program)
    async with await asyncio.start_server(wait, "127.0.0.1", 0) as silent:
        port = silent.sockets[0].getsockname()[1]
        # with a connection that lasts as long as it may, the look would not end in the time that `run` gives it
        seen = await run(HostProbe("127.0.0.1", (("tcp", port),)), timeout="3600", path=str(tmp_path))
    assert seen.list_outcomes("127.0.0.1", port) == ["connected"]


@runs
async def test_a_handshake_that_takes_too_long_is_told_as_such():
    async def wait(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await reader.read()
        writer.close()

    async with await asyncio.start_server(wait, "127.0.0.1", 0) as silent:
        port = silent.sockets[0].getsockname()[1]
        seen = await run(HostProbe("127.0.0.1", (("tls", port),)))
    assert seen.list_outcomes("127.0.0.1", port) == ["silent"]


@runs
async def test_script_checks_more_hosts_than_its_parallel_limit():
    seen = await run(*(HostProbe(f"127.0.0.{i}") for i in range(1, 40)))
    assert len(seen.names) == 39
    assert seen.complete


@runs
async def test_script_logs_a_nodes_health_answer_unchanged():
    answers = {
        "system_health": b'{"jsonrpc":"2.0",\r\n "result":{"peers":3, "isSyncing":false},"id":1}',
        "chain_getFinalizedHead": b'{"jsonrpc":"2.0","result":"0xaa","id":1}',
        "chain_getHeader": b'{"jsonrpc":"2.0","result":{"parentHash":"0xbb","number":"0x1f"},"id":1}',
        "state_getStorage": b'{"jsonrpc":"2.0","result":"0x0100000000000000","id":1}',
        "chain_getBlockHash": b'{"jsonrpc":"2.0","result":"0xcc","id":1}',
    }
    asked: list[bytes] = []

    async def serve(which: bytes) -> asyncio.Server:
        async def answer(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            head = await reader.readuntil(b"\r\n\r\n")
            length = int(re.search(rb"(?i)content-length: (\d+)", head)[1])
            asked.append(await reader.readexactly(length))
            body = answers[json.loads(asked[-1])["method"]] if which == b"a" else b""
            writer.write(b"HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: %d\r\n\r\n" % len(body) + body)
            writer.close()

        return await asyncio.start_server(answer, "127.0.0.1", 0)

    well, empty = await serve(b"a"), await serve(b"b")
    with socket.socket() as free:
        free.bind(("127.0.0.1", 0))
        closed = free.getsockname()[1]
        ports = [server.sockets[0].getsockname()[1] for server in (well, empty)] + [closed]
        seen = await run(HostProbe("127.0.0.1", tuple(("health", port) for port in ports)), timeout="10")
    well.close()
    empty.close()
    assert [json.loads(body)["params"] for body in asked if b"0xaa" in body] == [["0xaa"], [TIMESTAMP, "0xaa"]]
    told, *nothing = (seen.health["127.0.0.1", port, "127.0.0.1"] for port in ports)
    assert nothing == ["-", "-"]
    node, _, block = told.partition(";")
    assert node == '{"jsonrpc":"2.0","result":{"peers":3,"isSyncing":false},"id":1}'
    assert re.fullmatch(r"number=0x1f;made=0x0100000000000000;first=0xcc;now=\d+", block)
    assert seen.complete and not seen.links


def test_incomplete_or_foreign_logs_give_no_result():
    assert not read(["sh: curl: not found", f"{MARK} name a.test 192.0.2.1"]).complete
    odd = read([f"{MARK} link a.test x 192.0.2.1 ok a.test -", f"{MARK} link a.test 80 192.0.2.1", "", MARK])
    assert odd == ProbeLog()


def test_questions_survive_the_way_through_arguments():
    question = HostProbe("a.east.test", (("tcp", 443), ("tls", 443), ("health", 9933)))
    assert HostProbe.parse(question.argument) == question
    with pytest.raises(ValueError, match="is not a known test"):
        HostProbe.parse("a.east.test/udp:53")
