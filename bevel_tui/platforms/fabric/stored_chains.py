"""Find the channels in the volume of a stopped peer or orderer, and read where their blocks and Raft logs end.

A preset can move the directories within the volume, so files are recognized by their names. An orderer finds its Raft
ID by its certificate, so nothing in these files is specific to one orderer [fabric: etcdraft/consenter.go].
"""

from __future__ import annotations

import posixpath
import re
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator

from bevel_tui.platforms.common.chain_files import ChainFiles
from bevel_tui.platforms.fabric.ledger.ledger_blocks import hash_header
from bevel_tui.protobuf import decode_bytes, decode_varint, read_bytes, read_number
from bevel_tui.records.network import Network

_BLOCK_FILE = re.compile(r"(?:.+/)?chains/([^/]+)/blockfile_\d+")
_RAFT_FILE = re.compile(r".+/([^/]+)/[0-9a-f]{16}-[0-9a-f]{16}\.wal")
_SNAPSHOT_FILE = re.compile(r".+/([^/]+)/[0-9a-f]{16}-[0-9a-f]{16}\.snap")
#: record types [etcd: wal/wal.go]
_ENTRY = 2
_SNAPSHOT = 5


def can_transfer(network: Network) -> bool:
    """Return True, because all orderers of a channel store the same data."""
    return True


def find_chains(paths: Collection[str]) -> dict[str, ChainFiles]:
    """Group a volume's files by channel."""
    raft_files = _group_by_channel(_RAFT_FILE, paths)
    snapshots = _group_by_channel(_SNAPSHOT_FILE, paths)
    chains = {}
    for channel, block_files in _group_by_channel(_BLOCK_FILE, paths).items():
        files = (*block_files, *snapshots[channel], *raft_files[channel])
        directories = tuple(dict.fromkeys(map(posixpath.dirname, files)))
        chains[channel] = ChainFiles(
            block_files=tuple(block_files),
            read_last_block=read_last_block,
            has_other_blocks=f"{directories[0]}/bootstrappingSnapshot.info" in paths,
            raft_files=tuple(raft_files[channel]),
            read_last_entry=read_last_entry,
            paths=directories,
            derived_paths=(posixpath.normpath(f"{directories[0]}/../../index"),),
        )
    return chains


def _group_by_channel(pattern: re.Pattern[str], paths: Iterable[str]) -> defaultdict[str, list[str]]:
    groups = defaultdict(list)
    for path in sorted(paths, reverse=True):
        match = pattern.fullmatch(path)
        if match:
            groups[match[1]].append(path)
    return groups


def read_last_block(path: str, content: bytes) -> tuple[int, str] | None:
    """Return the height and header hash of a block file's last block [fabric: blkstorage/block_serialization.go]."""
    block = None
    offset = 0
    while offset < len(content):
        try:
            block, offset = decode_bytes(content, offset)
        except ValueError:  # the node also discards a block that it was killed while writing
            break
    if block is None:
        return None
    number, offset = decode_varint(block, 0)
    data_hash, offset = decode_bytes(block, offset)
    previous_hash, _ = decode_bytes(block, offset)
    if len(data_hash) != 32:
        raise ValueError(f"{path} does not end with a block")
    return number + 1, hash_header(number, previous_hash, data_hash)


def read_last_entry(content: bytes) -> tuple[int, int] | None:
    """Return the term and index at which a WAL file ends [etcd: wal/walpb/record.proto, raft/raftpb/raft.proto]."""
    last = None
    for record in _split_records(content):
        kind = read_number(record, 1)
        data = read_bytes(record, 3)
        if kind == _ENTRY:  # a new leader's entry replaces all entries from its index on
            last = read_number(data, 2), read_number(data, 3)
        elif kind == _SNAPSHOT and last is not None:  # one from the leader is ahead of the node's own entries
            last = max(last, (read_number(data, 2), read_number(data, 1)))
    return last


def _split_records(content: bytes) -> Iterator[bytes]:
    """Yield the records before the zeros that a WAL file is preallocated with [etcd: wal/encoder.go]."""
    offset = 0
    while True:
        length = int.from_bytes(content[offset : offset + 7], "little")
        start = offset + 8
        if not length or start + length > len(content):
            return
        yield content[start : start + length]
        offset = start + length + (content[start - 1] & 7)
