"""A gateway without a usable address ends the run at once, with a remedy for that gateway."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import looptime  # noqa: F401 - its marker makes time virtual
import pytest

from bevel_tui import api
from bevel_tui.reachability.gateway_addresses import UNUSABLE_ADDRESS, find_address_problem
from bevel_tui.records.errors import Code
from bevel_tui.records.steps import AddressStep, DnsStep, ObjectRef
from tests.deployed import DeployedNetwork, with_deployed_copy

EXISTING = AddressStep(id="east/address", cluster="east", service=ObjectRef("v1", "Service", "proxy", "edge"))
INSTALLED = replace(EXISTING, needs=("east/gateway",))


@pytest.mark.parametrize(
    ("addresses", "is_usable_alone", "is_usable_with_others"),
    [
        (["localhost"], False, False),
        (["169.254.3.4", "proxy.edge.svc"], False, False),
        (["127.0.0.1"], True, False),
        (["127.101.1.1"], True, True),
        (["localhost", "127.0.0.1", "10.0.0.7"], True, True),
    ],
)
def test_usable_addresses(addresses: list[str], is_usable_alone: bool, is_usable_with_others: bool) -> None:
    assert (find_address_problem(INSTALLED, addresses) is None) == is_usable_alone
    assert (find_address_problem(INSTALLED, addresses, has_other_clusters=True) is None) == is_usable_with_others


@pytest.mark.parametrize(
    ("gateway", "field"), [(INSTALLED, "clusters[].gateway_address"), (EXISTING, "clusters[].existing_gateway.address")]
)
def test_remedy_names_the_field_for_this_gateway(gateway: AddressStep, field: str) -> None:
    problem = find_address_problem(gateway, ["localhost"])
    assert problem is not None
    assert field in problem.remedy


def use_localhost(harness: Any, mode: str) -> None:
    steps = [
        replace(step, address="localhost") if isinstance(step, AddressStep) else step for step in harness.plan.steps
    ]
    steps = [replace(step, mode=mode) if isinstance(step, DnsStep) else step for step in steps]
    harness.plan = replace(harness.plan, steps=tuple(steps))


@pytest.mark.looptime(start=0)
@pytest.mark.parametrize("mode", ["manual", "rfc2136", "external-dns"])
async def test_wait_for_records_fails_at_once(harness: Any, mode: str) -> None:
    use_localhost(harness, mode)
    harness.reach.delay = 1000.0
    events = await harness.run()
    (end,) = [event for event in events if event.type == "step-finished" and event.step == "east/dns"]
    assert (end.outcome, end.code) == ("failed", Code.GATEWAY_ADDRESS)
    assert end.duration < 1
    assert "dns-waiting" not in {event.type for event in events}


@pytest.mark.looptime(start=0)
@pytest.mark.parametrize(("mode", "delay"), [("manual", 0.0), ("skip", 5.0)])
async def test_names_that_need_no_wait_only_get_a_warning(harness: Any, mode: str, delay: float) -> None:
    use_localhost(harness, mode)
    harness.reach.delay = delay
    events = await harness.run()
    assert events[-1].exit_code == 0
    assert UNUSABLE_ADDRESS in {event.code for event in events if event.type == "notice"}


async def patch_gateway(deployed: DeployedNetwork, patch: dict[str, Any], **options: str) -> None:
    gateway = next(step for step in api.plan(deployed.network).steps if isinstance(step, AddressStep))
    site = deployed.sandbox.runtime.world.sites[deployed.network.cluster(gateway.cluster).context]
    await site.cluster_writer.patch("Service", gateway.service.namespace, gateway.service.name, patch, **options)


@with_deployed_copy("besu-two-clusters")
async def test_check_and_dns_name_the_address(deployed: DeployedNetwork) -> None:
    status = {"status": {"loadBalancer": {"ingress": [{"hostname": "localhost"}]}}}
    await patch_gateway(deployed, status, subresource="status")
    results = [
        event.result async for event in api.check(deployed.network, deployed.options) if event.type == "check-done"
    ]
    assert {result.code for result in results if result.status == "failed" and result.category == "dns"} == {
        UNUSABLE_ADDRESS
    }
    state, _ = await api.domains(deployed.network, deployed.options)
    assert (state.ready, state.records, state.changes) == (False, (), ())
    assert "clusters[].gateway_address" in state.problem


@pytest.mark.looptime(start=0)
async def test_service_that_never_gets_an_address_fails_at_once(harness: Any) -> None:
    east = harness.clusters["east"]
    service = {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "proxy", "namespace": "gateway-ns"}}
    east.put({**service, "spec": {"type": "ClusterIP"}})
    reference = ObjectRef("v1", "Service", "proxy", "gateway-ns")
    steps = [replace(step, service=reference) if isinstance(step, AddressStep) else step for step in harness.plan.steps]
    harness.plan = replace(harness.plan, steps=tuple(steps))
    events = await harness.run()
    (end,) = [event for event in events if event.type == "step-finished" and event.step == "east/address"]
    assert (end.outcome, end.code) == ("failed", Code.GATEWAY_ADDRESS)


@with_deployed_copy("besu-two-clusters")
async def test_sandbox_publishes_no_record_for_localhost(deployed: DeployedNetwork) -> None:
    world = deployed.sandbox.runtime.world
    wildcard = f"*.{deployed.network.clusters[0].domain}"
    earlier_addresses = world.names.values(wildcard, "A")
    status = {"status": {"loadBalancer": {"ingress": [{"hostname": "localhost"}]}}}
    await patch_gateway(deployed, status, subresource="status")
    await world.clock.sleep(120)
    assert world.names.values(wildcard, "A") == earlier_addresses != frozenset()
