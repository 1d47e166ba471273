"""Encode a probe pod's results for each hostname as `CheckResult.facts`, which the reachability table displays."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping

from bevel_tui.reachability.probe_pod.script import TIMED_OUT, HostProbe, ProbeLog
from bevel_tui.records.checks import HOST_FACT


def describe_hosts(
    questions: Iterable[HostProbe],
    log: ProbeLog,
    ports: Mapping[str, Collection[int]],
    certificates: Mapping[tuple[str, int], str],
) -> dict[str, str]:
    """Return a `HOST_FACT` entry for each host, with the pod's DNS, TCP and TLS results, such as ``ok ok timeout``.

    `ports` and `certificates` come from the checks that ran on this machine.
    """
    # A pod connects to each gateway port only once, so all hosts behind that port share the result.
    connections: dict[tuple[str, int], str] = {(address, port): word for (_, port, address), word in log.tcp.items()}
    for probe, outcome in log.hops.items():
        if outcome in ("closed", "silent"):
            connections[probe.address, probe.port] = "timeout" if outcome == "silent" else outcome
    facts = {}
    for host in (question.host for question in questions):
        addresses = log.names.get(host)
        dns = "ok" if addresses else "unanswered" if addresses is None else "missing"
        if host in log.resolver_failures:
            dns = "timeout"
        tcp = _summarize(
            connections[address, port].replace("open", "ok")
            for address in addresses or ()
            for port in ports.get(host, ())
            if (address, port) in connections
        )
        tls = _summarize(_compare_certificates(host, log, certificates) if tcp in ("ok", "-") else ())
        facts[HOST_FACT + host] = f"{dns} {tcp} {tls}"
    return facts


def _compare_certificates(host: str, log: ProbeLog, certificates: Mapping[tuple[str, int], str]) -> Iterator[str]:
    for (name, port, _), served in log.tls.items():
        if name == host:
            yield _compare_certificate(served, certificates.get((host, port)))


def _compare_certificate(served: str | None, expected: str | None) -> str:
    """If this machine got no certificate to compare with, any completed handshake passes."""
    return {TIMED_OUT: "timeout", None: "closed"}.get(served, "ok" if expected in (None, served) else "other")


def _summarize(words: Iterable[str]) -> str:
    """Return the first failure, ``ok`` if there is none, or ``-`` if there are no results at all."""
    return min(words, key=lambda word: word == "ok", default="-")
