"""Tell a sender that cannot use IPv4 or IPv6 from an address that is broken.

Some load balancers have addresses of both families, even in front of an IPv4-only cluster. Clients fall back to the
family that they have, so an address of the other one is untested rather than broken.
"""

from __future__ import annotations

import errno
import socket
import sys
from collections.abc import Iterable, Sequence

from bevel_tui.text.name_syntax import is_ip

#: what connect(2) returns without a route, a source address or kernel support
_NO_ROUTE = {errno.ENETUNREACH, errno.EADDRNOTAVAIL, errno.EAFNOSUPPORT}
if sys.platform == "darwin":
    _NO_ROUTE.add(errno.EHOSTUNREACH)
_DISCARD_PORT = 9


def name_family(address: str) -> str:
    """Return ``IPv4`` or ``IPv6``."""
    return "IPv6" if ":" in address else "IPv4"


def is_dual_stack(addresses: Iterable[str]) -> bool:
    """Return whether there are addresses of both families."""
    return len(set(map(name_family, addresses))) > 1


def has_route(address: str) -> bool:
    """Return whether this machine has a route to an IP address. Connecting a UDP socket sends no packet."""
    try:
        with socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET, socket.SOCK_DGRAM) as udp_socket:
            udp_socket.connect((address, _DISCARD_PORT))
    except OSError as error:
        return error.errno not in _NO_ROUTE
    return True


def is_missing_route(error: BaseException | None, address: str) -> bool:
    """Return whether a connection failed because this machine has no route. A remote router causes the same error."""
    return isinstance(error, OSError) and error.errno in _NO_ROUTE and is_ip(address) and not has_route(address)


def choose_address(addresses: Sequence[str], default: str) -> str:
    """Return the first address of a family that this machine can use, or `default` if there are no addresses."""
    if is_dual_stack(addresses):
        return next(filter(has_route, addresses), addresses[0])
    return addresses[0] if addresses else default
