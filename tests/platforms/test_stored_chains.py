"""Reading the end of a chain from the files of a stopped node."""

import struct

import pytest

from bevel_tui.platforms.ethereum import stored_chains
from bevel_tui.platforms.fabric.ledger.ledger_blocks import hash_header
from bevel_tui.platforms.fabric.stored_chains import find_chains, read_last_block, read_last_entry
from bevel_tui.protobuf import encode
from bevel_tui.sandbox.ledgers.ethereum.database_log import encode_besu_log, encode_geth_log

OLD, NEW = b"o" * 32, b"n" * 32
SEGMENT = "0000000000000000-0000000000000000"


def prefix_length(data):
    return encode((1, data))[1:]


def encode_block(number):
    return prefix_length(encode((1, number))[1:] + prefix_length(NEW) + prefix_length(OLD) + b"transactions" * 30)


def encode_record(kind, *fields):
    record = encode((1, kind), (2, 12345), (3, encode(*fields)))
    padding = -len(record) % 8
    return len(record).to_bytes(7, "little") + bytes([padding and 0x80 | padding]) + record + bytes(padding)


def encode_entry(term, index):
    return encode_record(2, (2, term), (3, index), (4, b"block"))


def test_half_written_block_does_not_count():
    content = encode_block(299) + encode_block(300) + encode_block(301)[:-1]
    assert read_last_block("file", content) == (301, hash_header(300, OLD, NEW))
    assert read_last_block("file", b"") is None


@pytest.mark.parametrize(
    ("tail", "expected"),
    [
        pytest.param(bytes(100), (2, 9), id="preallocated"),
        pytest.param(encode_entry(2, 10)[:12], (2, 9), id="torn"),
        pytest.param(encode_record(3, (1, 7), (3, 9)), (2, 9), id="lost-election"),
        pytest.param(encode_entry(3, 8), (3, 8), id="overwritten"),
        pytest.param(encode_record(5, (1, 4), (2, 2)), (2, 9), id="own-snapshot"),
        pytest.param(encode_record(5, (1, 40), (2, 3)), (3, 40), id="leader-snapshot"),
    ],
)
def test_end_of_raft_log(tail, expected):
    assert read_last_entry(encode_entry(2, 8) + encode_entry(2, 9) + tail) == expected


def test_channel_consists_of_its_own_blocks_log_and_snapshots():
    blocks = ("moved/chains/main/blockfile_000001", "moved/chains/main/blockfile_000000")
    raft = (f"etcdraft/wal/main/{SEGMENT}.wal", f"etcdraft/snapshot/main/{SEGMENT}.snap")
    chains = find_chains([*reversed(blocks), *raft, "moved/chains/audit/blockfile_000000", "tls/server.key"])
    assert chains["main"].block_files == blocks
    assert chains["main"].paths == ("moved/chains/main", "etcdraft/snapshot/main", "etcdraft/wal/main")
    assert chains["main"].derived_paths == ("moved/index",)
    assert chains["audit"].paths == ("moved/chains/audit",)


def read_head(path, content):
    return stored_chains.find_chains([path])[""].read_last_block(path, content)


@pytest.mark.parametrize(
    ("path", "encode_log"), [("database/4.log", encode_besu_log), ("geth/chaindata/4.log", encode_geth_log)]
)
def test_head_is_the_last_one_that_was_written_completely(path, encode_log):
    content = encode_log(9, OLD) + encode_log(10, NEW)
    assert read_head(path, content) == (11, NEW.hex())
    assert read_head(path, content[:-1]) == (10, OLD.hex())
    assert read_head(path, b"") is None


def test_reused_log_ends_where_its_earlier_content_begins():
    def encode_batch(number, head, transaction=b""):
        writes = {b"\x05" + number.to_bytes(32, "big"): head, b"chainHeadHash": head, b"body": transaction}
        return bytes(12) + b"".join(b"\x01" + prefix_length(key) + prefix_length(writes[key]) for key in writes)

    def encode_fragment(kind, log_number, data):
        return struct.pack("<IHBI", 0, len(data), kind, log_number) + data

    batch = encode_batch(70, NEW, transaction=bytes(40_000) + encode_besu_log(999, OLD))
    room = 32 * 1024 - 11
    content = encode_fragment(6, 12, batch[:room]) + encode_fragment(8, 12, batch[room:])
    assert read_head("database/000012.log", content + encode_fragment(5, 4, encode_batch(3, OLD))) == (71, NEW.hex())


def test_besu_chain_excludes_the_node_key_and_private_state():
    paths = ["private/database/4.log", "database/4.log", "key", "DATABASE_METADATA.json"]
    assert stored_chains.find_chains(paths)[""].paths == ("database", "DATABASE_METADATA.json")
