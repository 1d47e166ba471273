"""ServiceLB adds the address of one node after another, so a gateway can gain addresses while the DNS step waits."""

from types import SimpleNamespace
from unittest.mock import Mock

from bevel_tui.operations.deploy.dns.dns_step import _RecordWait
from bevel_tui.records.steps import AddressStep, DnsStep, ObjectRef

NODES = ("192.0.2.1", "192.0.2.2")


async def test_records_with_the_gateways_later_addresses_are_accepted():
    async def get(ref):
        return {"kind": "Service", "status": {"loadBalancer": {"ingress": [{"ip": address} for address in NODES]}}}

    async def gate(access, step, addresses):
        yield SimpleNamespace(ready=addresses == NODES, elsewhere=NODES, addresses=addresses)

    gateway = AddressStep(id="east/address", cluster="east", service=ObjectRef("v1", "Service", "gateway", "edge"))
    step = DnsStep(id="east/dns", cluster="east", domain="east.example.test", mode="manual", address_step=gateway.id)
    ctx = Mock(plan=SimpleNamespace(steps=(gateway, step)), progress=SimpleNamespace(gateway_addresses={}))
    ctx.tools.reach.gate = gate
    ctx.access.return_value.client.get = get

    state = await _RecordWait(ctx, step).until_ready(NODES[:1])
    assert state.addresses == ctx.progress.gateway_addresses[gateway.id] == NODES
