"""The shell script of a probe pod, and the parser for its log.

The image `ghcr.io/hyperledger/bevel-alpine` is Alpine with curl, jq and openssl (Dockerfile: Bevel v1.3.0,
platforms/shared/images); busybox provides nc, and musl provides getent. Another image needs a POSIX shell, getent or
nslookup, and nc or curl. Without openssl, certificates are not checked, and the log says so.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from typing import Literal, get_args

from bevel_tui.records.text.shell import read_script

#: the prefix of the script's lines; other lines of the log are ignored
MARK = "bevel-tui-probe/1"
#: the number of hosts that are checked at the same time
PARALLEL = 16

Word = Literal["open", "refused", "timeout", "unreachable"]
#: what the script tries at a port: a connection, a certificate, or a request whose answer is logged (Substrate's
#: `system_health` and newest finalized block, the height and peers of an Ethereum node, the health page of Fabric and
#: Tessera, the HTTP status of any page, the public keys that a Tessera node has and those that it knows, the ids of an
#: Ethereum node and its peers)
Try = Literal["tcp", "tls", "health", "eth", "healthz", "upcheck", "http", "managers", "peers"]
#: logged instead of an answer: the image has no suitable program; there was no answer
NO_PROGRAM = "unknown"
NO_ANSWER = "-"
#: logged instead of a fingerprint: the handshake exceeded its timeout
TIMED_OUT = "timeout"

#: where a Substrate chain keeps the time of a block: twox128("Timestamp") and twox128("Now")
TIMESTAMP = "0xf0c365c3cf59d671eb72da0e7a4113c49f1f0515f462cdcf84e0f1d6045dfcbb"

SCRIPT = (
    read_script(__file__, "probe.sh")
    .replace("MARK", MARK)
    .replace("TIMESTAMP", TIMESTAMP)
    .replace("PARALLEL", str(PARALLEL))
    .strip()
    + "\n"
)


@dataclass(frozen=True, slots=True)
class HostQuestion:
    """A host that a pod resolves, and the tests for each of its addresses: ``("tcp", 443)``, ``("tls", 443)``."""

    host: str
    tries: tuple[tuple[Try, int], ...] = ()

    @property
    def argument(self) -> str:
        """The script's argument: ``host/tcp:443/tls:443``."""
        return "/".join((self.host, *(f"{kind}:{port}" for kind, port in self.tries)))

    @classmethod
    def parse(cls, argument: str) -> HostQuestion:
        """Parse an argument. Raises ValueError."""
        host, *tries = argument.split("/")
        parsed_tries: list[tuple[Try, int]] = []
        for one in tries:
            kind, _, port = one.partition(":")
            try_kind = next((known_kind for known_kind in get_args(Try) if known_kind == kind), None)
            if try_kind is None:
                raise ValueError(f"{argument}: {kind} is nothing to try")
            parsed_tries.append((try_kind, int(port)))
        return cls(host, tuple(parsed_tries))


@dataclass(frozen=True, slots=True)
class ProbeLog:
    """The results in a pod's log.

    - `names`: addresses by host, empty if there are none.
    - `tcp`: a word by (host, port, address).
    - `tls`: the certificate's SHA-256 by (host, port, address), None without a certificate, or `TIMED_OUT`.
    - `health`: the answer without blanks, by the same key.
    - `complete`: the script ran to its end.
    """

    names: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    tcp: Mapping[tuple[str, int, str], Word] = field(default_factory=dict)
    tls: Mapping[tuple[str, int, str], str | None] = field(default_factory=dict)
    complete: bool = False
    health: Mapping[tuple[str, int, str], str] = field(default_factory=dict)

    def answers(self, host: str, port: int) -> list[str]:
        """The answers in `health` at all addresses of a host."""
        return [answer for (of, on, _), answer in self.health.items() if (of, on) == (host, port)]


def read(lines: Iterable[str]) -> ProbeLog:
    """Parse a log. Incomplete lines and lines of other programs are skipped."""
    names: dict[str, tuple[str, ...]] = {}
    tcp: dict[tuple[str, int, str], Word] = {}
    tls: dict[tuple[str, int, str], str | None] = {}
    health: dict[tuple[str, int, str], str] = {}
    complete = False
    for line in lines:
        words = line.split()
        if words[:1] != [MARK]:
            continue
        match words[1:]:
            case ["name", host, addresses]:
                names[host] = () if addresses == "-" else tuple(a for a in addresses.split(",") if a)
            case ["tcp", host, port, address, ("open" | "refused" | "timeout" | "unreachable") as word, _] if (
                port.isdigit()
            ):
                tcp[host, int(port), address] = word
            case ["tls", host, port, address, word, shown] if port.isdigit() and word != "unknown":
                tls[host, int(port), address] = {"served": shown, "timeout": TIMED_OUT}.get(word)
            case ["health", host, port, address, answer] if port.isdigit():
                health[host, int(port), address] = answer
            case ["end", _]:
                complete = True
    return ProbeLog(names, tcp, tls, complete, health)
