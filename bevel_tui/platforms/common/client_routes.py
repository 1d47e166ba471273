"""The route by which an organization's applications reach the ledger. `connect` hands it out, and `status` tests it."""

from __future__ import annotations

from collections.abc import Iterable
from typing import NamedTuple

from bevel_tui.reachability.protocols.streams import Target
from bevel_tui.reachability.protocols.tls import Trust
from bevel_tui.records.steps import Endpoint

#: how the releases of the nodes that are meant to serve applications are named
_CLIENT_RELEASES = ("peer", "member")


class ClientRoute(NamedTuple):
    """An endpoint, the target that it resolves to from this machine, and its CA certificates and token."""

    endpoint: Endpoint
    target: Target
    trust: Trust | None


def choose_client_node(releases: Iterable[str]) -> str:
    """Return the node that an organization's applications use, given its nodes' releases in installation order.

    The result is empty if there are none.
    """
    return min(releases, key=lambda release: not release.startswith(_CLIENT_RELEASES), default="")
