"""Parse Linux's tables of TCP sockets, to find listening ports and lossy connections [linux: net/ipv4/tcp_ipv4.c]."""

from __future__ import annotations

import re
import struct
from collections import Counter, defaultdict
from collections.abc import Iterable
from ipaddress import IPv6Address, ip_address

from bevel_tui.records.measurements import ConnectionCounts

SOCKET_TABLES = ("/proc/net/tcp", "/proc/net/tcp6")
#: A socket in state ESTABLISHED or SYN_SENT. Closing sockets keep retransmitting long after a fault has been fixed.
_OPEN_SOCKET = re.compile(
    r"^ *\d+: \S+ (?P<remote>[0-9A-F]{8}|[0-9A-F]{32}):(?P<port>[0-9A-F]{4}) (?P<state>0[12]) "
    r"\S+ \S+ (?P<retransmits>[0-9A-F]{8}) ",
    re.MULTILINE,
)
_SYN_SENT = "02"
_LISTENING_SOCKET = re.compile(r"^ *\d+: [0-9A-F]+:([0-9A-F]{4}) \S+ 0A ", re.MULTILINE)


def list_listening_ports(table: str) -> list[int]:
    """Return the sorted ports of the listening sockets in a socket table."""
    return sorted({int(port, 16) for port in _LISTENING_SOCKET.findall(table)})


def count_connections(tables: Iterable[str]) -> dict[str, ConnectionCounts]:
    """Return the connections in the given socket tables by remote address, omitting loopback addresses."""
    totals: Counter[str] = Counter()
    retransmitting: Counter[str] = Counter()
    unanswered: dict[str, set[int]] = defaultdict(set)
    for table in tables:
        for socket in _OPEN_SOCKET.finditer(table):
            address = _parse_address(socket["remote"])
            totals[address] += 1
            if int(socket["retransmits"], 16):
                retransmitting[address] += 1
                if socket["state"] == _SYN_SENT:
                    unanswered[address].add(int(socket["port"], 16))
    remote_addresses = (address for address in totals if not ip_address(address).is_loopback)
    return {
        address: ConnectionCounts(totals[address], retransmitting[address], tuple(sorted(unanswered[address])))
        for address in remote_addresses
    }


def _parse_address(digits: str) -> str:
    """Convert an address from 32-bit words in host byte order, which is little-endian on amd64 and arm64."""
    words = [int(digits[start : start + 8], 16) for start in range(0, len(digits), 8)]
    address = ip_address(struct.pack(f"<{len(words)}I", *words))
    if isinstance(address, IPv6Address) and address.ipv4_mapped:
        return str(address.ipv4_mapped)
    return str(address)
