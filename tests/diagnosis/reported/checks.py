"""Failed results of `bevel-tui check` that accompany faults."""

from __future__ import annotations

import re
from typing import cast, get_args

from bevel_tui.reachability.protocols.streams import FailureKind
from bevel_tui.reachability.remedies import Remedies
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.commands import CommandAccess
from bevel_tui.records.steps import Endpoint

_REMEDIES = Remedies("east.example.test", ("192.0.2.4",), 300, "org/gateway", "east")
_ENDPOINT = Endpoint("node", "east", "org", "node", "node.east.example.test", 443, "https", "tls", "node.org:8545")


def failed_check(check: str, code: str, summary: str, target: str = "http://node.east.example.test") -> CheckResult:
    """A failed check. Probes and missing records have the remedy that the program gives."""
    kind = code.partition("-")[2]
    remedy = _REMEDIES.create(_ENDPOINT.host) if code == "dns-no-record" else None
    if kind in get_args(FailureKind):
        remedy = _REMEDIES.probe(cast("FailureKind", kind), _ENDPOINT, is_host_rejected="HTTP 403" in summary)
        remedy = remedy.bind(CommandAccess("east")).text
    statuses = re.findall(r"HTTP \d{3}", summary)  # a probe quotes the status line of a response
    return CheckResult(
        id=check, category="dns" if check.startswith("dns") else "ledger", cluster="east", target=target, status="failed",
        code=code, summary=summary, remedy=remedy, evidence=tuple(statuses),
    )  # fmt: skip


def failed_probe(check: str, kind: FailureKind, summary: str) -> CheckResult:
    return failed_check(check, f"{check.partition('-')[0]}-{kind}", summary)


def halted(block: int, words: str = "the newest is still") -> CheckResult:
    """The check of a ledger that makes no block after this one."""
    return failed_check("ledger-grows", "ledger-halted", f"no new block within 21 s: {words} {block}")


NO_RECORD = failed_check("dns-resolves", "dns-no-record", "node.east.example.test has no record", "node.east.example.test")  # fmt: skip
NO_ROUTE = failed_check("protocol", "protocol-route", "the gateway has no route for node.east.example.test (HTTP 404)")
NO_TLS = failed_check(
    "tls-handshake", "tls-closed", "the connection is closed during the handshake", "node.east.example.test:443"
)
NO_PEERS = failed_check("ledger-peers", "ledger-no-peers", "the node has no peers")
NO_MANAGER = failed_check("ledger-managers", "ledger-unknown-manager", "the manager is not connected to that of another organization")  # fmt: skip
CONNECTION_REFUSED = failed_check("protocol", "protocol-refused", "the gateway refuses the connection")
