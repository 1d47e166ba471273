"""A pair of age keys for tests of backup files, and archives that are encrypted for it."""

import gzip
from dataclasses import replace

import pyrage

from bevel_tui.backup.volume_encryption import encrypt

_IDENTITY = pyrage.x25519.Identity.generate()
PUBLIC_KEY, PRIVATE_KEY = str(_IDENTITY.to_public()), str(_IDENTITY).encode()
OTHER_PRIVATE_KEY = str(pyrage.x25519.Identity.generate()).encode()
ARCHIVE = gzip.compress(b"blocks" * 1000)


def make_reader(*chunks):
    """Return an async function that returns the chunks in turn, and then no data. An exception is raised instead."""
    remaining = iter(chunks)

    async def read():
        chunk = next(remaining, b"")
        if isinstance(chunk, Exception):
            raise chunk
        return chunk

    return read


async def write_archive(volume, folder, content=ARCHIVE):
    """Return the volume with the file that now holds `content`."""
    name = f"{volume.name}.tar.gz.age"
    written = await encrypt(make_reader(content), folder / name, [PUBLIC_KEY])
    return replace(volume, file=name, size=written.size, digest=written.digest)
