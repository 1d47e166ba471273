"""Tell from its log whether a node is rebuilding its block index or its databases. This module does no I/O.

A node does so at its start, after its operations service is up and its pod is ready, and serves nothing else meanwhile.
No metric shows the progress. The log has every 10,000th block of the index, and every 1,000th block of a database
[hyperledger/fabric: common/ledger/blkstorage/blockfile_mgr.go, core/ledger/kvledger/kv_ledger.go].
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import replace

from bevel_tui.platforms.common.checks import LedgerRebuild

_INDEX_START = re.compile(r"Start building index from block \[(\d{1,20})\] to last block \[(\d{1,20})\]")
_INDEX_BLOCK = re.compile(r"(?:Indexed block number|indexing block) \[(\d{1,20})\]")
_DATABASE_START = re.compile(r"Recommitting lost blocks - firstBlockNum=(\d{1,20}), lastBlockNum=(\d{1,20})")
_DATABASE_BLOCK = re.compile(r"Recommitting block \[(\d{1,20})\] to")
_END = re.compile(r"Finished building index|Recommitted lost blocks")


def find_rebuild(lines: Sequence[str]) -> LedgerRebuild | None:
    """Return the rebuild that is unfinished at the end of a log, if any."""
    rebuild = None
    for line in lines:
        if match := _INDEX_START.search(line):
            rebuild = LedgerRebuild("rebuilding-index", int(match[1]), int(match[2]))
        elif match := _INDEX_BLOCK.search(line):
            rebuild = replace(rebuild or LedgerRebuild("rebuilding-index", 0), block=int(match[1]))
        elif match := _DATABASE_START.search(line):
            rebuild = LedgerRebuild("rebuilding-databases", int(match[1]), int(match[2]))
        elif match := _DATABASE_BLOCK.search(line):
            rebuild = replace(rebuild or LedgerRebuild("rebuilding-databases", 0), block=int(match[1]))
        elif _END.search(line):
            rebuild = None
    return rebuild
