"""Extract node names, publication times and notaries from the documents of a Corda network map (no I/O).

The map and its documents are signed binary data (AMQP 1.0) in which names appear as plain text. A byte search is
therefore enough, and it works for both open-source and Enterprise maps.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence

#: a serialized hash: a binary value (type 0xa0) of 32 bytes
_HASH = re.compile(rb"\xa0\x20(.{32})", re.DOTALL)
#: a 64-bit integer
_LONG = re.compile(rb"(?=\x81(.{8}))", re.DOTALL)
#: the maximum number of documents to read from a large map
_MAX_DOCUMENTS = 500


def read_hashes(network_map: bytes) -> list[str]:
    """Return the hashes that identify the documents in a network map, up to `_MAX_DOCUMENTS`."""
    return [digest.hex().upper() for digest in dict.fromkeys(_HASH.findall(network_map))][:_MAX_DOCUMENTS]


def read_publication_time(document: bytes, now: float) -> float | None:
    """Return when a node published `document`, in seconds since the epoch, or None if unknown.

    The document's serial number is a timestamp in milliseconds [corda: NodeInfo.serial]. `now` is used to rule out
    numbers that cannot be timestamps.
    """
    numbers = (int.from_bytes(digits, "big") / 1000 for digits in _LONG.findall(document))
    # Corda 1.0 was released in October 2017
    return max((number for number in numbers if 1.5e9 < number < now + 86400), default=None)


def find_documents(names: Iterable[str], documents: Sequence[bytes]) -> Mapping[str, bytes]:
    """Return each node's document, keyed by legal name.

    The most specific names are matched first, because the document for ``O=A,OU=Notary 2`` also contains every part of
    ``O=A,OU=Notary`` and ``O=A,OU=A``.
    """
    remaining_documents = list(documents)
    found_documents = {}
    for name in sorted(names, key=lambda name: -sum(map(len, _read_values(name)))):
        document = next((document for document in remaining_documents if is_named_in(name, document)), None)
        if document is not None:
            found_documents[name] = document
            remaining_documents.remove(document)
    return found_documents


def is_named_in(name: str, document: bytes) -> bool:
    """Return whether `document` contains every part of the legal name `name`."""
    return all(value in document for value in _read_values(name))


def _read_values(name: str) -> set[bytes]:
    return {part.partition("=")[2].strip().encode() for part in name.split(",")}
