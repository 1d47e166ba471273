"""The documents of a Corda network map: who has published a node, when, and who is a notary. Pure.

The map and its documents are signed binary data (AMQP 1.0) that contain names as plain text. Searching them is enough for
these questions, and works with open-source and Enterprise maps.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence

#: a serialized hash: a binary value (type 0xa0) of 32 bytes
_HASH = re.compile(rb"\xa0\x20(.{32})", re.DOTALL)
#: a whole number of 64 bits
_LONG = re.compile(rb"(?=\x81(.{8}))", re.DOTALL)
#: the most documents that are read of a large map
_MOST = 500


def read_hashes(network_map: bytes) -> list[str]:
    """The hashes with which the documents of a map are requested, up to a limit."""
    return [digest.hex().upper() for digest in dict.fromkeys(_HASH.findall(network_map))][:_MOST]


def read_publication_time(document: bytes, now: float) -> float | None:
    """When a node published this document, in seconds since the epoch. None if it does not tell.

    The serial number of a node's document is the time in milliseconds [corda: NodeInfo.serial]. `now` excludes other numbers.
    """
    numbers = (int.from_bytes(digits, "big") / 1000 for digits in _LONG.findall(document))
    # Corda 1.0 is from October 2017
    return max((number for number in numbers if 1.5e9 < number < now + 86400), default=None)


def find_documents(names: Iterable[str], documents: Sequence[bytes]) -> Mapping[str, bytes]:
    """The document of each node by its legal name. Names with more distinct text are searched first, because the document of
    ``O=A,OU=Notary 2`` also contains all parts of ``O=A,OU=Notary`` and of ``O=A,OU=A``."""
    remaining_documents = list(documents)
    found_documents = {}
    for name in sorted(names, key=lambda name: -sum(map(len, _read_values(name)))):
        document = next((document for document in remaining_documents if is_named_in(name, document)), None)
        if document is not None:
            found_documents[name] = document
            remaining_documents.remove(document)
    return found_documents


def is_named_in(name: str, document: bytes) -> bool:
    """Whether a document contains all parts of a legal name."""
    return all(value in document for value in _read_values(name))


def _read_values(name: str) -> set[bytes]:
    return {part.partition("=")[2].strip().encode() for part in name.split(",")}
