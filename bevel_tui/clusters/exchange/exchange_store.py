"""The interface of the places that can serve as an exchange."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Protocol

from bevel_tui.clusters.state.bundle_file import MAX_BYTES

#: Line endings or another encoding can make a valid file larger than its bundle.
MAX_FILE_BYTES = 4 * MAX_BYTES

#: the content by file name. It is None for an entry that was not opened, or is too large, unreadable or no regular file
Files = Mapping[str, bytes | None]


class ExchangeStore(Protocol):
    """A flat collection of files. Both methods raise BevelError(EXCHANGE_UNAVAILABLE)."""

    async def read_files(self, suffix: str, names: frozenset[str]) -> Files:
        """Return the files whose names end with `suffix`. Only those in `names` are opened."""
        ...

    async def write_files(self, texts: Mapping[str, str], author: str) -> None:
        """Create or replace files. A reader sees either the old or the new version of each."""
        ...
