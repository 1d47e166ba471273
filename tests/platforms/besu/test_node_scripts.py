"""The key tool and the allowlist of Besu's pods, run by Node.js and checked with other implementations."""

from __future__ import annotations

import asyncio
import hashlib
import json
import os
import shutil
import subprocess
from collections.abc import AsyncIterator
from dataclasses import dataclass
from pathlib import Path

import pytest
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.ciphers import Cipher, algorithms, modes
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from bevel_tui.platforms.besu import allowlist
from bevel_tui.sandbox.ledgers.ethereum.programs import NodeKey, extra_data, key_of, new_key

pytestmark = pytest.mark.skipif(shutil.which("node") is None, reason="needs Node.js")

FOLDER = Path(allowlist.__file__).parent


@pytest.mark.parametrize(("consensus", "count"), [("qbft", 2), ("ibft2", 1), ("clique", 1)])
def test_the_genesis_names_the_created_validators(consensus: str, count: int, tmp_path: Path) -> None:
    from bevel_tui.platforms.ethereum.account_libraries import Account

    options = f"--consensus {consensus} --validators {count} --members 0 --chainID 7 --accountPassword pw --outputPath {tmp_path}"
    script = (FOLDER / "create_keys.js").read_text()
    run = subprocess.run(["node", "-", *options.split()], input=script, capture_output=True, text=True, check=True)
    output = Path(run.stdout.strip())
    nodes = [{file.name: file.read_text() for file in (output / f"validator{i}").iterdir()} for i in range(count)]
    keys = [key_of(node["nodekey"]) for node in nodes]
    assert [(node["nodekey.pub"], node["address"]) for node in nodes] == [(key.public, key.address) for key in keys]
    genesis = json.loads((output / "besu" / "genesis.json").read_text())
    assert genesis["extraData"] == extra_data(consensus, [key.address for key in keys])
    assert (genesis["config"]["chainId"], set(genesis["alloc"])) == (7, {node["accountAddress"] for node in nodes})
    account = key_of(bytes(Account.decrypt(nodes[0]["accountKeystore"], "pw")).hex())
    assert (f"0x{account.private}", f"0x{account.address}") == (
        nodes[0]["accountPrivateKey"],
        nodes[0]["accountAddress"],
    )


def build_handshake(sender: NodeKey, recipient: NodeKey, padding: int = 150) -> bytes:
    """The first message of RLPx (EIP-8). The filter leaves its signature and MAC to Besu."""
    items = b"\xb8\x41" + bytes(65) + b"\xb8\x40" + bytes.fromhex(sender.public) + b"\xa0" + bytes(32) + b"\x04"
    temporary = ec.generate_private_key(ec.SECP256K1())
    point = ec.EllipticCurvePublicKey.from_encoded_point(ec.SECP256K1(), bytes.fromhex(f"04{recipient.public}"))
    key, iv = hashlib.sha256(b"\0\0\0\1" + temporary.exchange(ec.ECDH(), point)).digest()[:16], os.urandom(16)
    ciphertext = (
        Cipher(algorithms.AES(key), modes.CTR(iv))
        .encryptor()
        .update(bytes([0xF8, len(items)]) + items + bytes(padding))
    )
    body = (
        temporary.public_key().public_bytes(Encoding.X962, PublicFormat.UncompressedPoint) + iv + ciphertext + bytes(32)
    )
    return len(body).to_bytes(2, "big") + body


@dataclass
class Filter:
    port: int
    own: NodeKey
    listed: NodeKey
    peers_file: Path

    async def send(self, message: bytes) -> tuple[bytes, asyncio.StreamReader, asyncio.StreamWriter]:
        """Send a message in two parts. Returns what the node has got, and the connection."""
        reader, writer = await asyncio.open_connection("127.0.0.1", self.port)
        writer.write(message[:1])
        await writer.drain()
        writer.write(message[1:])
        try:
            return await reader.readexactly(len(message)), reader, writer
        except (asyncio.IncompleteReadError, ConnectionError):
            return b"", reader, writer


async def echo(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    while part := await reader.read(4096):
        writer.write(part)
    writer.close()


@pytest.fixture
async def peer_filter(tmp_path: Path) -> AsyncIterator[Filter]:
    own, listed, peers_file = new_key(), new_key(), tmp_path / "static-nodes.json"
    (tmp_path / "nodekey").write_text(own.private)
    peers_file.write_text(json.dumps([f"enode://{listed.public}@node.example.test:15010?discport=0"]))
    async with await asyncio.start_server(echo, "127.0.0.1", 0) as node:
        environment = {
            "PATH": os.environ["PATH"],
            "POD_IP": "127.0.0.1",
            "PORT": "0",
            "NODE_PORT": str(node.sockets[0].getsockname()[1]),
            "KEY_PATH": str(tmp_path / "nodekey"),
            "PEERS_PATH": str(peers_file),
            "REVIEW_MS": "50",
        }
        process = await asyncio.create_subprocess_exec(
            "node", FOLDER / "peer_filter.js", env=environment, stdout=subprocess.PIPE
        )
        assert process.stdout is not None
        yield Filter(int((await process.stdout.readline()).split()[-1]), own, listed, peers_file)
        process.terminate()
        assert await process.wait() == 0


async def test_other_nodes_and_messages_do_not_reach_besu(peer_filter: Filter) -> None:
    for message in (
        build_handshake(new_key(), peer_filter.own),
        build_handshake(peer_filter.listed, new_key()),
        build_handshake(peer_filter.listed, peer_filter.own, padding=800),
        b"GET / HTTP/1.1\r\n\r\n",
        bytes(2),
    ):
        received, _, writer = await peer_filter.send(message)
        writer.close()
        assert received == b""


async def test_a_listed_node_is_connected_until_it_leaves(peer_filter: Filter) -> None:
    handshake = build_handshake(peer_filter.listed, peer_filter.own)
    received, reader, writer = await peer_filter.send(handshake)
    writer.write(b"frame")
    assert (received, await reader.readexactly(5)) == (handshake, b"frame")
    emptied = peer_filter.peers_file.with_suffix(".new")
    emptied.write_text("[]")
    emptied.replace(peer_filter.peers_file)
    assert await reader.read() == b""
    writer.close()
