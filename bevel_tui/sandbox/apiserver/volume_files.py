"""The files in a simulated cluster's volumes.

A ledger node's files change with every block, so they are only generated when the volume is read.
"""

from __future__ import annotations

import gzip
import io
import tarfile
from collections.abc import Callable, Mapping


def pack_files(files: Mapping[str, bytes]) -> bytes:
    """Return a gzipped tar archive. The same files always give the same bytes."""
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w") as archive:
        for path, content in files.items():
            entry = tarfile.TarInfo(path)
            entry.size = len(content)
            archive.addfile(entry, io.BytesIO(content))
    return gzip.compress(packed.getvalue(), mtime=0)


def unpack_files(archive: bytes) -> dict[str, bytes]:
    """Return the regular files in a gzipped tar archive by relative path. Raise ValueError if it is invalid."""
    files = {}
    try:
        with tarfile.open(fileobj=io.BytesIO(archive), mode="r:gz") as entries:
            for entry in entries:
                if entry.isfile() and (content := entries.extractfile(entry)):
                    files[entry.name.removeprefix("./")] = content.read()
    except (tarfile.TarError, EOFError, OSError) as error:
        raise ValueError(str(error)) from None
    return files


class VolumeFiles:
    """The contents of volumes, by volume name. A new volume has one file, ``ledger``, which contains that name."""

    def __init__(self) -> None:
        self._files: dict[str, dict[str, bytes]] = {}
        self._generators: dict[str, Callable[[], Mapping[str, bytes]]] = {}
        #: the size in bytes of every volume, which only limits the files that commands write
        self.capacity = 1 << 40

    def read(self, volume: str) -> bytes:
        """Return a volume's contents as a gzipped tar archive."""
        return pack_files(self.read_files(volume))

    def write(self, volume: str, archive: bytes) -> None:
        """Replace a volume's contents. Raise ValueError if `archive` is not a valid gzipped tar archive."""
        self.write_files(volume, unpack_files(archive))

    def read_files(self, volume: str) -> dict[str, bytes]:
        """Return a volume's files by relative path."""
        generate = self._generators.get(volume)
        return {**self.get_static_files(volume), **(generate() if generate else {})}

    def write_files(self, volume: str, files: Mapping[str, bytes]) -> None:
        """Replace a volume's contents. Its node loads them when it next starts."""
        self._files[volume] = dict(files)
        self._generators.pop(volume, None)

    def get_static_files(self, volume: str) -> dict[str, bytes]:
        """Return the files that no node generates. Changing the result changes the volume."""
        return self._files.setdefault(volume, {"ledger": f"written in volume {volume}\n".encode()})

    def attach(self, volume: str, generate: Callable[[], Mapping[str, bytes]]) -> None:
        """Let a node supply its files until the volume's contents are replaced."""
        self._generators[volume] = generate

    def is_attached(self, volume: str) -> bool:
        """Return whether a node has used the volume since its contents were last replaced."""
        return volume in self._generators
