"""The records that a deployment shows name the zone that the sandbox serves, so that nsupdate can send them."""

from bevel_tui.reachability.dns.resolver import Resolver
from bevel_tui.reachability.dns.zone_changes import read_changes
from bevel_tui.reachability.dns_records import records
from bevel_tui.reachability.protocols.dialer import Dialer
from bevel_tui.sandbox.name_server import NameServer


async def test_a_named_authority_tells_the_zone_of_records():
    server = NameServer()
    server.add_zone("east.example.test")
    await server.start()
    try:
        resolver = Resolver.choose(Dialer(), authority=server.address, resolvers=())
        changes = await read_changes(resolver, records("east.example.test", ["203.0.113.10"], 300), ["203.0.113.10"])
    finally:
        await server.stop()
    assert {change.zone for change in changes} == {"east.example.test"}
