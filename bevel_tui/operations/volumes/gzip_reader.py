"""Follow a gzip stream without keeping its content, to learn how much it holds and whether it has its end."""

from __future__ import annotations

import zlib

#: the most bytes that are decompressed at once
_STEP_SIZE = 1024 * 1024


class GzipReader:
    """Decompresses and discards a stream. The trailer of a gzip stream states its length and checksum."""

    def __init__(self) -> None:
        self._decompressor = zlib.decompressobj(wbits=zlib.MAX_WBITS | 16)

    @property
    def is_complete(self) -> bool:
        """Whether the trailer has been read, and matches the content."""
        return self._decompressor.eof

    def feed(self, data: bytes) -> int:
        """Read the next part, and return its uncompressed size. Invalid data leaves the stream incomplete."""
        size = 0
        try:
            while not self.is_complete and (content := self._decompressor.decompress(data, _STEP_SIZE)):
                size += len(content)
                data = self._decompressor.unconsumed_tail
        except zlib.error:
            return size
        return size
