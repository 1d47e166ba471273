"""The sandbox's name server, queried with dnspython over loopback sockets."""

from __future__ import annotations

from collections.abc import AsyncIterator

import dns.asyncquery
import dns.flags
import dns.message
import dns.rcode
import pytest

from bevel_tui.reachability.dns.updates import UpdateError, Updater
from bevel_tui.reachability.dns_records import records
from bevel_tui.reachability.protocols.dialer import Dialer
from bevel_tui.sandbox.name_server import NameServer


@pytest.fixture
async def server() -> AsyncIterator[NameServer]:
    names = NameServer()
    await names.start()
    names.add_zone("east.example.com")
    yield names
    await names.stop()


async def send_query(
    server: NameServer, name: str, rdtype: str = "A", *, tcp: bool = False, edns: bool = True
) -> dns.message.Message:
    query = dns.message.make_query(name, rdtype, use_edns=0 if edns else False, payload=1232)
    host, _, port = server.address.rpartition(":")
    send = dns.asyncquery.tcp if tcp else dns.asyncquery.udp
    return await send(query, host, port=int(port), timeout=2)


def list_records(message: dns.message.Message) -> set[str]:
    return {str(item) for rrset in message.answer for item in rrset}


async def test_unknown_name_gets_an_authoritative_nxdomain_with_the_soa(server: NameServer) -> None:
    reply = await send_query(server, "nothing.east.example.com")
    assert reply.rcode() == dns.rcode.NXDOMAIN
    assert reply.flags & dns.flags.AA
    assert [r.rdtype.name for r in reply.authority] == ["SOA"]


async def test_missing_record_type_gets_an_empty_answer_with_the_soa(server: NameServer) -> None:
    reply = await send_query(server, "east.example.com")
    assert reply.rcode() == dns.rcode.NOERROR and not reply.answer
    assert [r.rdtype.name for r in reply.authority] == ["SOA"]


async def test_query_outside_the_zones_is_refused(server: NameServer) -> None:
    assert (await send_query(server, "example.org")).rcode() == dns.rcode.REFUSED


async def test_zone_apex_has_soa_and_ns_records(server: NameServer) -> None:
    assert "ns1.bevel-tui.sandbox." in list_records(await send_query(server, "east.example.com", "NS"))
    assert (await send_query(server, "east.example.com", "SOA")).answer


@pytest.fixture
def wildcard_server(server: NameServer) -> NameServer:
    """A zone with a wildcard and an empty non-terminal, `sub`. RFC 4592 defines the expected responses."""
    server.add("*.east.example.com", "A", "127.101.1.1")
    server.add("host.sub.east.example.com", "A", "127.101.1.9")
    return server


@pytest.mark.parametrize("name", ["a.b.c.east.example.com", "Ca.Org-Net.east.example.com"])
async def test_wildcard_matches_names_of_any_depth_and_case(wildcard_server: NameServer, name: str) -> None:
    assert list_records(await send_query(wildcard_server, name)) == {"127.101.1.1"}


async def test_wildcard_does_not_match_an_existing_name_without_records(wildcard_server: NameServer) -> None:
    reply = await send_query(wildcard_server, "sub.east.example.com")
    assert reply.rcode() == dns.rcode.NOERROR and not reply.answer


async def test_wildcard_does_not_match_below_an_existing_name(wildcard_server: NameServer) -> None:
    assert (await send_query(wildcard_server, "other.sub.east.example.com")).rcode() == dns.rcode.NXDOMAIN


async def test_wildcard_without_the_queried_type_gives_noerror(wildcard_server: NameServer) -> None:
    assert (await send_query(wildcard_server, "x.east.example.com", "AAAA")).rcode() == dns.rcode.NOERROR


async def test_cname_is_followed(server: NameServer) -> None:
    server.add("*.east.example.com", "CNAME", "lb.cloud.example.net.")
    server.add("lb.cloud.example.net", "A", "127.101.1.1")
    assert list_records(await send_query(server, "x.east.example.com")) == {"lb.cloud.example.net.", "127.101.1.1"}
    assert server.addresses("x.east.example.com") == ["127.101.1.1"]


async def test_record_changes_take_effect_immediately(server: NameServer) -> None:
    server.add("east.example.com", "A", "127.101.1.1")
    assert server.addresses("east.example.com") == ["127.101.1.1"]
    server.set("east.example.com", "A", ["127.101.1.2"])
    assert list_records(await send_query(server, "east.example.com")) == {"127.101.1.2"}
    server.remove("east.example.com")
    assert not (await send_query(server, "east.example.com")).answer


async def test_long_response_is_truncated_over_udp_and_complete_over_tcp(server: NameServer) -> None:
    for number in range(1, 120):
        server.add("many.east.example.com", "A", f"127.101.1.{number}")
    udp_reply = await send_query(server, "many.east.example.com", edns=False)
    assert udp_reply.flags & dns.flags.TC and not udp_reply.answer
    assert len(list_records(await send_query(server, "many.east.example.com", tcp=True))) == 119


async def test_queries_are_recorded(server: NameServer) -> None:
    await send_query(server, "x.east.example.com", tcp=True)
    assert [(q.name, q.type, q.transport) for q in server.queries] == [("x.east.example.com.", "A", "tcp")]


# These tests use bevel-tui's own updater, whose requests have been tested against BIND and Knot.
FIRST_RECORDS, SECOND_RECORDS = (records("east.test", [address], 60) for address in ("203.0.113.1", "203.0.113.2"))


@pytest.fixture
def updater(server: NameServer) -> Updater:
    server.add_zone("east.test")
    return Updater(Dialer(), server.address, None)


async def test_dynamic_updates_create_replace_and_remove_records(server: NameServer, updater: Updater) -> None:
    assert (await updater.publish("east.test", FIRST_RECORDS, network="trade")).outcome == "created"
    assert server.addresses("rpc.east.test") == ["203.0.113.1"]
    assert (await updater.publish("east.test", SECOND_RECORDS, network="trade")).outcome == "replaced"
    assert (await updater.withdraw("east.test", network="trade")).outcome == "removed"
    assert server.addresses("rpc.east.test") == []


async def test_dynamic_update_of_another_networks_records_is_refused(server: NameServer, updater: Updater) -> None:
    await updater.publish("east.test", SECOND_RECORDS, network="trade")
    with pytest.raises(UpdateError, match="belongs to network trade"):
        await updater.publish("east.test", FIRST_RECORDS, network="staging")
    assert server.addresses("rpc.east.test") == ["203.0.113.2"]


async def test_dynamic_update_outside_the_zones_is_refused(updater: Updater) -> None:
    with pytest.raises(UpdateError) as caught:
        await updater.publish("west.test", SECOND_RECORDS, network="trade")
    assert caught.value.problem.code == "update-not-authoritative"
