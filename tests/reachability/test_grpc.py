"""The health call against a real gRPC server (grpcio), over verified TLS: serving, ill, silent about itself, no gRPC at all."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import grpc
import pytest
from h2.config import H2Configuration
from h2.connection import H2Connection

from bevel_tui.platforms.fabric.health import probes as components
from bevel_tui.reachability.protocols.dialer import Dialer
from bevel_tui.reachability.protocols.grpc_call import GrpcConnection, frame_message, send_within_window
from bevel_tui.reachability.protocols.streams import ProbeError, ProbeResult, Target
from bevel_tui.reachability.protocols.tls import Trust
from bevel_tui.records.steps import Endpoint

HOST = "peer0.east.test"
ENDPOINT = Endpoint("peer0/grpc", "east", "east", "peer0", HOST, 443, "tls", "fabric-grpc", "peer0.east:7051")


@contextlib.contextmanager
def serving(organization_ca, answer: bytes | grpc.StatusCode | None) -> Iterator[int]:
    """A server whose health check answers so; None: it has none."""
    leaf = organization_ca.issue_cert(HOST)
    server = grpc.server(ThreadPoolExecutor(2))

    def check(request: bytes, context: grpc.ServicerContext) -> bytes:
        assert request == b""
        if isinstance(answer, grpc.StatusCode):
            context.abort(answer, "not today")
        return bytes(answer)

    handlers = {"Check": grpc.unary_unary_rpc_method_handler(check)} if answer is not None else {}
    server.add_generic_rpc_handlers((grpc.method_handlers_generic_handler("grpc.health.v1.Health", handlers),))
    chain = b"".join(pem.bytes() for pem in leaf.cert_chain_pems)
    credentials = grpc.ssl_server_credentials([(leaf.private_key_pem.bytes(), chain)])
    port = server.add_secure_port("127.0.0.1:0", credentials)
    server.start()
    try:
        yield port
    finally:
        server.stop(None).wait()


async def ask(organization_ca, port: int, wait_timeout: float = 30.0) -> ProbeResult:
    dialer = Dialer({"192.0.2.10:443": f"127.0.0.1:{port}"})
    target = Target(HOST, 443, "192.0.2.10", dialer, wait_timeout)
    return await components.probe_grpc(ENDPOINT, target, Trust(organization_ca.cert_pem.bytes().decode()))


@pytest.mark.parametrize(
    ("answer", "words", "fact"),
    [
        (b"\x08\x01", "the component is serving gRPC", "serving"),
        (None, "the component is responding over gRPC (HTTP/2)", "not implemented"),
        (grpc.StatusCode.UNAUTHENTICATED, "the component is responding over gRPC (HTTP/2)", "not authenticated"),
    ],
)
async def test_health_is_unknown_without_the_grpc_health_service(organization_ca, answer, words, fact) -> None:
    with serving(organization_ca, answer) as port:
        found = await ask(organization_ca, port)
    assert found.words == words
    assert f"grpc.health.v1: {fact}" in found.evidence
    assert set(found.phases) == {"connect", "tls", "first-byte"}


@pytest.mark.parametrize(
    ("answer", "words"),
    [
        (b"\x08\x02", "reports the status: not serving"),
        (b"", "reports the status: unknown"),  # protobuf leaves the zero out
        (grpc.StatusCode.INTERNAL, "the health call failed: not today"),
    ],
)
async def test_a_component_that_says_it_is_ill_is_believed(organization_ca, answer, words) -> None:
    with serving(organization_ca, answer) as port, pytest.raises(ProbeError) as no:
        await ask(organization_ca, port)
    assert no.value.kind == "answer"
    assert words in no.value.words


async def test_timeout_after_http2_settings_is_reported_as_timeout(organization_ca) -> None:
    import ssl

    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    organization_ca.issue_cert(HOST).configure_cert(context)
    context.set_alpn_protocols(["h2"])
    greets = [True, False]

    async def deaf(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        if greets.pop(0):
            writer.write(bytes((0, 0, 0, 4, 0, 0, 0, 0, 0)))
        with contextlib.suppress(ConnectionError):
            while await reader.read(1024):
                pass
        writer.close()

    server = await asyncio.start_server(deaf, "127.0.0.1", 0, ssl=context)
    async with server:
        port = server.sockets[0].getsockname()[1]
        for words in ("did not respond to a call", "no HTTP/2 response"):
            with pytest.raises(ProbeError) as no:
                await ask(organization_ca, port, wait_timeout=1.5)
            assert no.value.kind == "timeout"
            assert words in no.value.words


async def test_server_can_send_a_large_block_without_waiting_for_a_window_update():
    block = bytes(4_000_000)

    async def serve(reader, writer):
        connection = H2Connection(H2Configuration(client_side=False))
        connection.initiate_connection()
        with contextlib.closing(writer):
            while not connection.open_inbound_streams:
                connection.receive_data(await reader.read(65536))
            connection.send_headers(1, [(":status", "200")])
            send_within_window(connection, 1, frame_message(block))
            connection.send_headers(1, [("grpc-status", "0")], end_stream=True)
            writer.write(connection.data_to_send())
            await reader.read()

    async with await asyncio.start_server(serve, "127.0.0.1", 0) as server:
        reader, writer = await asyncio.open_connection(*server.sockets[0].getsockname())
        with contextlib.closing(writer):
            assert len(await GrpcConnection((reader, writer), HOST).call("/Deliver", b"", 60)) == len(block)
