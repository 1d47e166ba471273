"""Parse the enode URLs that partners send. One invalid URL would stop a node [besu: StaticNodesParser.java]."""

from __future__ import annotations

import re
from ipaddress import ip_address
from typing import NamedTuple

_URL = re.compile(r"enode://(?:0x)?([0-9a-f]*)@(\[[0-9a-f:.]+\]|[^:]+):([0-9]{1,5})(?:\?discport=[0-9]{1,5})?")
#: Java requires the last label to start with a letter.
_HOSTNAME = re.compile(r"([a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?\.)*[a-z]([-a-z0-9]{0,61}[a-z0-9])?")
_SECP256K1_PRIME = 2**256 - 2**32 - 977


class Enode(NamedTuple):
    """A node's public key and p2p address, in lowercase. An IPv6 `host` has no brackets."""

    key: str
    host: str
    port: int

    @property
    def address(self) -> str:
        """The address as ``host:port``."""
        return f"[{self.host}]:{self.port}" if ":" in self.host else f"{self.host}:{self.port}"

    def __str__(self) -> str:
        return f"enode://{self.key}@{self.address}"


def parse_enode(text: str) -> Enode:
    """Parse a URL, ignoring its discovery port. Raise ValueError with a message that does not quote the key."""
    match = _URL.fullmatch(text.strip().lower())
    if match is None or not 0 < int(match[3]) < 65536:
        raise ValueError("must be an enode URL such as enode://PUBLIC-KEY@node.example.com:30303")
    key = match[1]
    if len(key) != 128:
        raise ValueError(f"must have a public key of 128 hexadecimal digits, not {len(key)}")
    if (int(key[64:], 16) ** 2 - int(key[:64], 16) ** 3 - 7) % _SECP256K1_PRIME:
        raise ValueError("has a key that is not a valid secp256k1 public key, so it is probably mistyped")
    host = match[2].strip("[]").removesuffix(".")
    _check_host(host)
    return Enode(key, host, int(match[3]))


def _check_host(host: str) -> None:
    try:
        address = ip_address(host)
    except ValueError:
        if not _HOSTNAME.fullmatch(host):
            raise ValueError("must have a hostname or an IP address after the @") from None
        is_local = host == "localhost"
    else:
        is_local = address.is_loopback or address.is_unspecified or address.is_link_local
    if is_local:
        raise ValueError(f"has the local address {host}; ask for the address at which other hosts reach that node")
