"""Private zones on real servers: a public BIND, a private one, and a caching resolver that forwards to both, as in a cloud."""

from __future__ import annotations

import asyncio
import contextlib
from dataclasses import dataclass, replace

import pytest

from bevel_tui.reachability.checks import check_cluster
from bevel_tui.reachability.dns.answers import Server
from bevel_tui.reachability.dns.private_zones import PodNames
from bevel_tui.reachability.dns.resolver import Resolver
from bevel_tui.reachability.dns.updates import TsigKey, Updater
from bevel_tui.reachability.dns.wait import gate
from bevel_tui.reachability.dns.zone_changes import read_changes
from bevel_tui.reachability.dns_records import records
from bevel_tui.reachability.protocols.dialer import Dialer
from bevel_tui.records.steps import Endpoint
from tests.reachability.dns_servers import RealDns, RealServer, find_free_port

PUBLIC, NEAR, GATEWAY = "192.0.2.1", "192.0.2.250", "10.20.0.5"


def zone(body="", primary="ns.test."):
    return f"$TTL 300\n@ SOA {primary} admin.test. 1 7200 900 1209600 900\n@ NS ns.test.\n{body}\n"


PRIVATE_ZONES = {
    "one.corp.test": f"* A {GATEWAY}",
    "late.corp.test": "",
    "hosts.corp.test": f"rpc A {GATEWAY}",
    "alias.corp.test": "* CNAME lb.cloud.internal.",
    "cloud.internal": f"lb A {GATEWAY}\n*.east A {GATEWAY}",
    "split.test": f"*.east A {GATEWAY}\n*.old A 10.20.0.99\n*.stale A 10.20.0.99",
}
PUBLIC_ZONES = {
    "test": f"ns A {PUBLIC}\ncorp NS ns.test.\nsplit NS ns.test.\nabove NS ns.test.",
    "corp.test": "*.open A 203.0.113.7\n*.shop A 203.0.113.1\nshop A 203.0.113.80",
    "split.test": f"*.east A 203.0.113.80\n*.west A {GATEWAY}\n*.stale A {GATEWAY}",
    "above.test": "* A 203.0.113.80",
}


@dataclass
class Cloud:
    public: RealServer
    private: RealServer
    near: RealServer
    key: str

    def resolver(self, *, is_port_open=True):
        public = self.public.where if is_port_open else f"127.0.0.1:{find_free_port()}"
        return Resolver(
            Dialer({f"{PUBLIC}:53": public, f"{NEAR}:53": self.near.where}), recursive=(Server(NEAR),), timeout=10
        )


@pytest.fixture(scope="module")
def cloud(tmp_path_factory):
    servers = RealDns(tmp_path_factory.mktemp("dns"))
    try:
        public = servers.bind({name: zone(body) for name, body in PUBLIC_ZONES.items()})
        private = servers.bind({name: zone(body, "inner.test.") for name, body in PRIVATE_ZONES.items()})
        forwards = "".join(
            f'zone "{name}" {{ type forward; forward only; forwarders {{ 127.0.0.1 port {server.port}; }}; }};\n'
            for name, server in {".": public, **dict.fromkeys(PRIVATE_ZONES, private)}.items()
        )
        options = "recursion yes; dnssec-validation no; empty-zones-enable no; max-cache-size 8m;"
        yield Cloud(public, private, servers.bind({}, options=options, more=forwards), servers.key)
    finally:
        servers.stop()


async def check_domain(resolver, domain, gateway=GATEWAY):
    async with contextlib.aclosing(
        gate(domain, (f"rpc.{domain}",), (gateway,), resolver=resolver, wait_timeout=0)
    ) as states:
        return await anext(states)


@pytest.mark.parametrize(("domain", "present"), [("stale.split.test", ["10.20.0.99"]), ("west.split.test", [])])
async def test_private_zone_that_hides_right_records_is_reported(cloud, domain, present):
    state = await check_domain(cloud.resolver(), domain)
    assert (state.is_hidden, state.zone) == (True, "split.test")
    change = (await read_changes(cloud.resolver(), records(domain, (GATEWAY,), 300), (GATEWAY,)))[0]
    assert change.is_private and [record.value for record in change.present] == present


async def check(resolver, domain, *, is_reachable=True):
    listener = await asyncio.start_server(lambda _, writer: writer.close(), "127.0.0.1", 0)
    port = listener.sockets[0].getsockname()[1] if is_reachable else find_free_port()
    endpoint = Endpoint(
        id="rpc",
        cluster="east",
        organization="o",
        release="r",
        host=f"rpc.{domain}",
        port=80,
        protocol="tcp",
        probe="tls",
        service="rpc.ns:80",
    )
    dialer = Dialer({f"{GATEWAY}:80": f"127.0.0.1:{port}"})
    with contextlib.closing(listener):
        results = check_cluster(
            "east",
            (endpoint,),
            domain,
            addresses=(GATEWAY,),
            service_ports=(80,),
            resolver=resolver,
            dialer=dialer,
            probes={},
            trust={},
        )
        return {(result.status, result.code) async for result in results}


@pytest.mark.parametrize(
    ("domain", "gateway", "zone_name"),
    [
        ("one.corp.test", GATEWAY, "one.corp.test"),
        ("east.split.test", GATEWAY, "split.test"),
        ("east.cloud.internal", GATEWAY, "cloud.internal"),
        ("alias.corp.test", "lb.cloud.internal", "alias.corp.test"),
    ],
    ids=["below a public zone", "split horizon", "private top-level domain", "alias"],
)
async def test_a_private_zone_counts_without_a_setting(cloud, domain, gateway, zone_name):
    state = await check_domain(cloud.resolver(), domain, gateway)
    assert (state.ready, state.zone) == (True, zone_name)
    assert await check(cloud.resolver(), domain) == {("ok", None)}


async def test_clients_get_the_inner_view_of_a_split_horizon(cloud):
    assert (await cloud.resolver().lookup("rpc.east.split.test")).addresses == (GATEWAY,)
    assert (await cloud.resolver().lookup("rpc.open.corp.test")).source == "authorities"


async def test_the_wait_caches_no_missing_host(cloud):
    domain = "late.corp.test"
    assert not (await check_domain(cloud.resolver(), domain)).ready
    wanted = records(domain, [GATEWAY], 300)
    changes = await read_changes(cloud.resolver(), wanted, [GATEWAY])
    assert {(change.zone, change.is_private, change.present) for change in changes} == {(domain, True, ())}
    await Updater(Dialer(), cloud.private.where, TsigKey("updater", "hmac-sha256", cloud.key)).publish(
        domain, wanted, "n"
    )
    assert (await check_domain(cloud.resolver(), domain)).ready


async def test_checks_accept_single_hosts_in_a_private_zone(cloud):
    assert await check(cloud.resolver(), "hosts.corp.test") == {("ok", None)}


async def test_a_wrong_private_record_is_replaced_in_its_zone(cloud):
    assert ("failed", "dns-wrong-address") in await check(cloud.resolver(), "old.split.test")
    change, *_ = await read_changes(cloud.resolver(), records("old.split.test", [GATEWAY], 60), [GATEWAY])
    assert (change.is_private, [(each.value, each.ttl) for each in change.present]) == (True, [("10.20.0.99", 300)])


async def test_others_records_stay_out_of_the_changes(cloud):
    shop = await read_changes(cloud.resolver(), records("shop.corp.test", [GATEWAY], 60), [GATEWAY])
    assert [(change.name, change.is_private) for change in shop] == [("*.shop.corp.test", False)]
    inherited = await read_changes(cloud.resolver(), records("east.above.test", [GATEWAY], 60), [GATEWAY])
    assert not any(change.present for change in inherited)


async def test_with_port_53_closed_the_resolvers_decide(cloud):
    assert (await check_domain(cloud.resolver(is_port_open=False), "open.corp.test", "203.0.113.7")).ready
    state = await check_domain(cloud.resolver(is_port_open=False), "none.corp.test")
    assert (state.ready, state.zone, set(state.servers)) == (False, "corp.test", {NEAR, "authority"})


async def test_names_that_only_pods_resolve_count_with_a_warning(cloud):
    asked = []

    async def ask_pod(names):
        asked.extend(names)
        return dict.fromkeys(names, (GATEWAY,))

    domain = "pods.corp.test"
    resolver = replace(cloud.resolver(), pods=PodNames(ask_pod, [f"rpc.{domain}"], [], expects_private_zone=True))
    state = await check_domain(resolver, domain)
    assert (state.ready, state.is_only_inside) == (True, True)
    assert await check(resolver, domain) == {("ok", None), ("warning", "dns-only-inside")}
    outside = await check(resolver, domain, is_reachable=False)
    assert ("skipped", "tcp-only-inside") in outside
    assert "failed" not in {status for status, _ in outside}
    assert asked and f"rpc.{domain}" not in asked
