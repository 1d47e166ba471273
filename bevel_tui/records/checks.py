"""The result of a reachability check."""

from __future__ import annotations

from typing import Literal, get_args

from pydantic import BaseModel

from bevel_tui.records.advised_record import AdvisedRecord
from bevel_tui.records.trace import PathTrace

CheckStatus = Literal["ok", "warning", "failed", "skipped"]

#: the categories in the order in which a connection is made, from DNS to the ledger; views use this order
Category = Literal["gateway", "dns", "connection", "tls", "ledger", "objects", "clusters", "exposure"]
CATEGORIES: tuple[Category, ...] = get_args(Category)


class CheckResult(AdvisedRecord, BaseModel):
    """The result of one check.

    - `id`: the kind of check, for example ``dns-address``. `category` groups related kinds of checks.
    - `target`: the host or Service that was checked.
    - `code`: the stable name of the problem, for example ``dns-lame-delegation``, or null if no problem was found.
      docs/reference/checks.md lists the IDs and codes.
    - `evidence`: observed facts, one per line. `facts`: values that are compared between clusters, for example
      ``chain-id``.
    - `remedy`: how to fix the problem. `command`: the command that applies the remedy, if there is one.
    - `phases`: the duration of each phase, in seconds (resolve, connect, tls, first-byte).
    - `vantage`: ``here``, or the cluster whose probe pod ran the check. `cluster`: the cluster whose names and
      gateway were checked.
    - `trace`: for a failed request, the result of repeating it at each hop (docs/reference/scripting.md).
    - `checked_at`: when the check finished, in seconds since the epoch, or null if that was not recorded.
    - `address`: the address of the target's host that a handshake or request used. Empty for other checks.
    """

    id: str
    category: Category = "ledger"
    cluster: str
    target: str
    status: CheckStatus
    summary: str
    code: str | None = None
    evidence: tuple[str, ...] = ()
    facts: dict[str, str] = {}
    remedy: str | None = None
    command: str | None = None
    duration: float = 0.0
    phases: dict[str, float] = {}
    vantage: str = "here"
    trace: PathTrace | None = None
    checked_at: float | None = None
    address: str = ""


#: the check of whether one cluster reaches another's gateway, which also works before there are any nodes
LINK_CHECK = "cluster-link"
#: the same check in a network whose nodes are installed, where it covers each hostname
PATH_CHECK = "cluster-path"
#: a fact of a blocked ``cluster-path``: the code that a ``cluster-link`` result has for the same fault
FAULT_FACT = "fault"
#: Prefix of the per-host keys in the `facts` of a ``cluster-path`` result. The value consists of three words: the pod's
#: results for DNS, TCP and TLS. ``ok`` means success, ``-`` means not tested, and any other word identifies a failure.
HOST_FACT = "host "
#: a fact of ``cluster-path``: the hosts whose gateway accepted the pod's connection, but from which no node answered
UNANSWERED_FACT = "unanswered"
#: facts of `lb-address`: whether the gateway is behind the user's router, and its expected Service type if that is not
#: LoadBalancer
FORWARDED_FACT = "forwarded"
SERVICE_TYPE_FACT = "service-type"
#: a fact of `lb-address`: the only client addresses that the load balancer admits
SOURCE_RANGES_FACT = "source-ranges"
#: with that fact: the addresses at which the ranges are compared with the addresses of the cluster's own pods
DIRECT_ADDRESSES_FACT = "direct-addresses"
#: a fact of `ledger-works`: the code of the check whose problem its summary states
STATED_FACT = "stated-code"
_DEFAULT_PORTS = {"http": 80, "ws": 80, "https": 443, "wss": 443}


def name_connection(target: str) -> str:
    """Name the target of a check between two clusters, such as ``west -> east``. Return "" for any other target."""
    source, arrow, destination = target.partition(" -> ")
    return f"the connection from {source} to {destination}" if arrow else ""


def split_target(target: str) -> tuple[str, int | None]:
    """Return the host and port of a check's target, which can be a host, ``host:port`` or a URL."""
    scheme, _, address = target.rpartition("://")
    address = address.partition("/")[0]
    host, _, port = address.rpartition(":")
    if port.isdecimal() and not host.endswith(":"):
        return host.strip("[]"), int(port)
    return address.strip("[]"), _DEFAULT_PORTS.get(scheme)
