"""The shell script that a probe pod runs, and the parser for its log.

An image needs a POSIX shell, getent or nslookup, and nc or curl. Certificates are read with openssl, or else with curl
7.88 or later. Without curl, a pod can neither trace a request nor prove a link. The default images differ:

- Bevel's ``bevel-alpine``: BusyBox, musl, curl and openssl [Bevel v1.3.0: platforms/shared/images]
- ``helm-kubectl``: BusyBox, musl and curl, but no openssl
- ``fabric-tools``: dash, glibc, curl 7.81 and openssl, but neither nc nor nslookup
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Literal, NamedTuple, get_args

from bevel_tui.reachability.protocols.address_families import is_dual_stack, name_family
from bevel_tui.records.trace import OUTCOME_WORDS, HopOutcome
from bevel_tui.text.name_syntax import is_ip
from bevel_tui.text.shell import read_script

#: the prefix of the script's output lines; all other log lines are ignored
MARK = "bevel-tui-probe/1"
#: the number of hosts that are checked at the same time
PARALLEL = 16
#: the number of one gateway's ports that a link test connects to at the same time
PORTS_AT_ONCE = 4
#: the first label of a hostname that no route matches, so that the gateway responds by itself
UNROUTED = "bevel-tui-probe"
#: the timeout for the requests of a trace
HOP_SECONDS = 3

#: The tests that the script can run on a port: a connection, a certificate, or a request whose response is logged. The
#: requests fetch Substrate's `system_health` and latest finalized block, an Ethereum node's height and peers, the
#: Fabric and Tessera health pages, the HTTP status of any page, a Tessera node's own and known public keys, and the IDs
#: of an Ethereum node and its peers.
Try = Literal["tcp", "tls", "health", "eth", "healthz", "upcheck", "http", "managers", "peers"]
#: logged in place of a response if the image has no suitable tool, or if there was no response
NO_TOOL = "unknown"
NO_ANSWER = "-"

#: the storage key of a Substrate block's timestamp: twox128("Timestamp") followed by twox128("Now")
TIMESTAMP = "0xf0c365c3cf59d671eb72da0e7a4113c49f1f0515f462cdcf84e0f1d6045dfcbb"

SCRIPT = (
    read_script(__file__, "probe.sh")
    .replace("MARK", MARK)
    .replace("TIMESTAMP", TIMESTAMP)
    .replace("PARALLEL", str(PARALLEL))
    .replace("PORTS_AT_ONCE", str(PORTS_AT_ONCE))
    .replace("UNROUTED", UNROUTED)
    .strip()
    + "\n"
)


@dataclass(frozen=True, slots=True)
class HostProbe:
    """A host for a pod to resolve, and the tests to run on each of its addresses, such as ``("tcp", 443)``."""

    host: str
    tries: tuple[tuple[Try, int], ...] = ()

    @property
    def argument(self) -> str:
        """The command line argument for the script, such as ``host/tcp:443/tls:443``."""
        return "/".join((self.host, *(f"{kind}:{port}" for kind, port in self.tries)))

    @classmethod
    def parse(cls, argument: str) -> HostProbe:
        """Parse one of the script's arguments. Raise ValueError if it is invalid."""
        host, *tries = argument.split("/")
        parsed_tries: list[tuple[Try, int]] = []
        for one in tries:
            kind, _, port = one.partition(":")
            try_kind = next((known_kind for known_kind in get_args(Try) if known_kind == kind), None)
            if try_kind is None:
                raise ValueError(f"{argument}: {kind} is not a known test")
            parsed_tries.append((try_kind, int(port)))
        return cls(host, tuple(parsed_tries))


@dataclass(frozen=True, slots=True)
class HopProbe:
    """A request for `host` that a pod sends to another address. `protocol` is tcp, tls, http or https."""

    protocol: str
    host: str
    address: str
    port: int

    @property
    def argument(self) -> str:
        """The command line argument for the script."""
        return f"@{self.protocol}/{self.host}/{self.address}/{self.port}"

    @classmethod
    def parse(cls, argument: str) -> HopProbe:
        """Parse one of the script's arguments. Raise ValueError if it is invalid."""
        protocol, host, address, port = argument.removeprefix("@").split("/")
        return cls(protocol, host, address, int(port))


@dataclass(frozen=True, slots=True)
class LinkProbe:
    """A test of a gateway's ports, at the addresses of `host`.

    Each of `ports` has a protocol: tcp only connects, tls reads the certificate, http and https send a request that
    fills a whole packet, and each of `protocols.peer_ports.PEER_PROTOCOLS` tests a peer port. rpc is like http, but fails
    on status 404, which only a gateway without the route returns. The test first waits up to `wait_seconds` for the first port to respond.
    """

    host: str
    ports: tuple[tuple[str, int], ...]
    wait_seconds: int = 0

    @property
    def argument(self) -> str:
        """The command line argument for the script, such as ``+host/10/http:80/tcp:15010``."""
        ports = "/".join(f"{protocol}:{port}" for protocol, port in self.ports)
        return f"+{self.host}/{self.wait_seconds}/{ports}"

    @property
    def unrouted_name(self) -> str:
        """The name for a second request, which shows whether a failure was the gateway's or only the node's."""
        return f"{UNROUTED}.{self.host.partition('.')[2]}"

    @classmethod
    def parse(cls, argument: str) -> LinkProbe:
        """Parse one of the script's arguments. Raise ValueError if it is invalid."""
        host, wait_seconds, *entries = argument.removeprefix("+").split("/")
        ports = (entry.split(":") for entry in entries)
        return cls(host, tuple((protocol, int(port)) for protocol, port in ports), int(wait_seconds))


Probe = HostProbe | HopProbe | LinkProbe


class PortReading(NamedTuple):
    """The result of a `LinkProbe`, or of a `HostProbe`'s tcp or tls test, for one port at one address.

    ``connected`` means that the connection was accepted, but nothing has answered. `certificate` is the SHA-256 of the
    certificate that was served for `name`, if it could be read. Only this machine can tell whether it `is_named`, which
    means that it lists that very name.
    """

    outcome: HopOutcome | Literal["connected", "uncompared"]
    name: str = ""
    certificate: str = ""
    is_named: bool = False

    def compare_certificate(self, is_expected: bool | None) -> PortReading:
        """Return the reading after its certificate was compared. `is_expected` is None if that was not possible."""
        if self.outcome != "ok" or is_expected:
            return self
        return self._replace(outcome="certificate" if is_expected is False and self.certificate else "uncompared")


@dataclass(frozen=True, slots=True)
class ProbeLog:
    """The results parsed from a probe pod's log.

    - `names` holds each host's addresses, which are empty if it did not resolve.
    - `health` holds the response, with whitespace removed, by (host, port, address).
    - `complete` is true if the script ran to completion.
    - `resolver_failures` holds the hosts whose lookup failed for another reason than a missing record.
    - `machine` is the Kubernetes node that ran the pod, and `address` is the pod's own IP address.
    - `untested` holds the addresses of dual-stack hosts whose family the pod cannot use. They are not judged.
    - `links` holds the results of the connection tests by (host, port), and then by address.
    - `search_list` holds the pod's DNS search domains.
    """

    names: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    complete: bool = False
    health: Mapping[tuple[str, int, str], str] = field(default_factory=dict)
    hops: Mapping[HopProbe, HopOutcome] = field(default_factory=dict)
    resolver_failures: Mapping[str, HopOutcome] = field(default_factory=dict)
    machine: str = ""
    untested: frozenset[str] = frozenset()
    links: Mapping[tuple[str, int], Mapping[str, PortReading]] = field(default_factory=dict)
    search_list: tuple[str, ...] = ()
    address: str = ""

    def list_outcomes(self, host: str, port: int) -> list[str]:
        """Return the outcome of a connection test at each tested address of a host."""
        readings = self.links.get((host, port), {})
        return [reading.outcome for address, reading in readings.items() if address not in self.untested]

    def answers(self, host: str, port: int) -> list[str]:
        """Return the responses in `health` from all addresses of a host on the given port."""
        return [answer for (of, on, _), answer in self.health.items() if (of, on) == (host, port)]


def merge_logs(logs: Sequence[ProbeLog]) -> ProbeLog:
    """Combine the link tests of several gateways."""
    return ProbeLog(
        names={host: addresses for log in logs for host, addresses in log.names.items()},
        links={key: readings for log in logs for key, readings in log.links.items()},
        untested=frozenset(address for log in logs for address in log.untested),
    )


def read(lines: Iterable[str]) -> ProbeLog:
    """Parse a probe pod's log, skipping incomplete lines and lines that the script did not write."""
    names: dict[str, tuple[str, ...]] = {}
    health: dict[tuple[str, int, str], str] = {}
    hops: dict[HopProbe, HopOutcome] = {}
    resolver_failures: dict[str, HopOutcome] = {}
    outcomes = {str(outcome): outcome for outcome in OUTCOME_WORDS}
    links: dict[tuple[str, int], dict[str, PortReading]] = {}
    missing_families: set[str] = set()
    machine = ""
    pod_address = ""
    search_list: tuple[str, ...] = ()
    complete = False
    for line in lines:
        words = line.split()
        if words[:1] != [MARK]:
            continue
        match words[1:]:
            case ["name", host, addresses]:
                names[host] = () if addresses == "-" else tuple(a for a in addresses.split(",") if a)
            case ["health", host, port, address, answer] if port.isdigit():
                health[host, int(port), address] = answer
            case ["hop", protocol, host, address, port, outcome] if port.isdigit() and outcome in outcomes:
                hops[HopProbe(protocol, host, address, int(port))] = outcomes[outcome]
            case ["link", host, port, address, outcome, name, shown] if port.isdigit():
                # The script cannot classify every error of curl, but such a request has at least connected.
                reading = PortReading(outcomes.get(outcome, "connected"), name, shown.strip("-"))
                links.setdefault((host, int(port)), {})[address] = reading
            case ["resolver", host, outcome] if outcome in outcomes:
                resolver_failures[host] = outcomes[outcome]
            case ["machine", name]:
                machine = name
            case ["address", text] if is_ip(text):
                pod_address = text
            case ["search", *domains]:
                search_list = tuple(domains)
            case ["missing", family]:
                missing_families.add(family)
            case ["end", _]:
                complete = True
    log = ProbeLog(names, complete, health, hops, resolver_failures, machine, links=links, search_list=search_list)
    log = replace(log, address=pod_address)
    return _omit_family(log, missing_families.pop()) if len(missing_families) == 1 else log


def _omit_family(log: ProbeLog, family: str) -> ProbeLog:
    """Mark the addresses that only fail because the pod cannot use `family`, if the host has the other family too."""
    unreachable: set[str] = set()
    for readings in log.links.values():
        unreachable.update(address for address, reading in readings.items() if reading.outcome == "unreachable")
    unusable = {address for address in unreachable if name_family(address) == family}
    omitted: set[tuple[str, str]] = set()
    for host, addresses in log.names.items():
        if is_dual_stack(addresses):
            omitted.update((host, address) for address in unusable.intersection(addresses))
    health = {key: response for key, response in log.health.items() if (key[0], key[2]) not in omitted}
    return replace(log, health=health, untested=frozenset(address for _, address in omitted))
