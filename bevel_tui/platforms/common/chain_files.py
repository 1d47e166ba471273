"""Types that describe the chains in a stopped node's volume. A platform's `stored_chains` module finds and reads them."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass
from typing import Protocol

from bevel_tui.records.network import Network


@dataclass(frozen=True, slots=True)
class ChainPosition:
    """The end of a node's copy of one chain."""

    #: the number of blocks, which is one more than the number of the newest block
    height: int = 0
    #: the header hash of the newest block, in hex without a prefix
    last_hash: str = ""
    #: the last entry in the Raft log, or 0 if the node has none
    term: int = 0
    index: int = 0

    @property
    def rank(self) -> tuple[int, int, int]:
        """A sort key by which the newest copy comes last. It compares Raft logs as an election does."""
        return self.term, self.index, self.height


@dataclass(frozen=True, slots=True, kw_only=True)
class ChainFiles:
    """The files that store one chain. Paths are relative to the volume's root, and lists start with the newest file."""

    block_files: tuple[str, ...]
    #: (path, content) -> the height and hash at the end of a block file, or None if it has no block
    read_last_block: Callable[[str, bytes], tuple[int, str] | None]
    #: whether there can be blocks outside `block_files`, so that the height is unknown if these have none
    has_other_blocks: bool = False
    raft_files: tuple[str, ...] = ()
    #: content -> the term and index at the end of a Raft log file, or None if it has no entry
    read_last_entry: Callable[[bytes], tuple[int, int] | None] = lambda content: None
    #: everything that another node needs to continue the chain, starting with the blocks' directory. It includes no keys
    paths: tuple[str, ...]
    #: indexes that the node rebuilds if they are missing
    derived_paths: tuple[str, ...] = ()


class StoredChains(Protocol):
    """A platform's `stored_chains` module. The readers in `ChainFiles` raise ValueError if a file is damaged."""

    def find_chains(self, paths: Collection[str]) -> Mapping[str, ChainFiles]:
        """Group a volume's files by channel. A ledger without channels uses the name ""."""

    def can_transfer(self, network: Network) -> bool:
        """Return whether a voter may be given another node's `ChainFiles.paths`."""
