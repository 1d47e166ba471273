"""Names in this machine's hosts file lead to gateways without any DNS server."""

from __future__ import annotations

from pathlib import Path

from bevel_tui.reachability.dns.checks import NameChecks
from bevel_tui.reachability.dns.resolver import Resolver, find_addresses
from bevel_tui.reachability.dns.wait import gate
from bevel_tui.reachability.protocols.dialer import Dialer
from bevel_tui.reachability.remedies import Remedies

HOSTS = """\
127.0.0.1 localhost
# 192.0.2.9 peer0.example.test
192.0.2.1\tPEER0.example.test  ca.example.test # the gateway
2001:db8::1 peer0.example.test.
nonsense orderer1.example.test
"""


def write_hosts(folder: Path, text: str = HOSTS) -> Path:
    path = folder / "hosts"
    path.write_text(text)
    return path


def test_hosts_files_are_read_as_the_system_reads_them(tmp_path: Path) -> None:
    path = write_hosts(tmp_path)
    assert find_addresses(path, "peer0.example.test") == ("192.0.2.1", "2001:db8::1")
    assert find_addresses(path, "CA.example.test.") == ("192.0.2.1",)
    assert find_addresses(path, "orderer1.example.test") == ()
    assert find_addresses(tmp_path / "absent", "ca.example.test") == ()


async def test_the_gate_opens_for_names_in_the_hosts_file(tmp_path: Path) -> None:
    resolver = Resolver(Dialer(), hosts_file=write_hosts(tmp_path))  # no server that could be asked
    states = [state async for state in gate("example.test", ["ca.example.test"], ["192.0.2.1"], resolver=resolver)]
    assert states[-1].ready and states[-1].servers == {str(tmp_path / "hosts"): "192.0.2.1"}


async def test_a_check_names_the_hosts_file(tmp_path: Path) -> None:
    resolver = Resolver(Dialer(), hosts_file=write_hosts(tmp_path))
    names = NameChecks(
        "example.test", ("192.0.2.7",), resolver, Remedies("example.test", ("192.0.2.7",), 300, "edge/gate", None)
    )
    assert await names.zone_of("ca.example.test") is None
    resolved = await names.resolves("ca.example.test")
    assert resolved.status == "ok" and str(resolver.hosts_file) in resolved.words
    target = await names.check_gateway_address("ca.example.test", resolved)
    assert target.code == "dns-wrong-address" and f"192.0.2.7 ca.example.test to {resolver.hosts_file}" in str(
        target.remedy
    )
