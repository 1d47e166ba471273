"""Names that contain the address of a gateway: wrong ones and unresolved ones end a deployment. In virtual time."""

from __future__ import annotations

import asyncio
from dataclasses import replace
from functools import partial
from types import SimpleNamespace
from typing import Any

import looptime  # noqa: F401 - its marker makes time virtual
import pytest

from bevel_tui.clusters.object_watches import Watcher
from bevel_tui.clusters.stop_pause_retry import Cancellation
from bevel_tui.network.model import Network
from bevel_tui.operations.deploy.dns import gateway_step
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.step_results import Progress
from bevel_tui.operations.deploy.run.task_scheduler import Result
from bevel_tui.records.errors import Code
from bevel_tui.records.problem import Problem
from bevel_tui.records.steps import AddressStep, DnsStep

pytestmark = pytest.mark.looptime(start=0)

DOMAIN = "192-0-2-1.sslip.io"


def name_by_address(harness: Any, domain: str) -> None:
    """Let the first cluster of the world have a domain that contains an address."""
    tree = harness.network.model_dump(mode="json", by_alias=True, exclude_defaults=True)
    tree["clusters"][0]["domain"] = domain
    harness.network = Network.model_validate(tree)
    steps = tuple(
        replace(step, domain=domain, mode="skip") if isinstance(step, DnsStep) else step for step in harness.plan.steps
    )
    harness.plan = replace(harness.plan, steps=steps)


async def test_names_with_the_present_address_need_no_record(harness: Any) -> None:
    name_by_address(harness, DOMAIN)
    events = await harness.run()
    assert events[-1].exit_code == 0, events[-1]
    assert "dns-waiting" not in {event.type for event in events}


async def test_names_with_an_address_that_do_not_resolve_end_the_wait(harness: Any) -> None:
    name_by_address(harness, DOMAIN)
    harness.reach.delay = 1000.0
    events = await harness.run()
    end = next(event for event in events if event.type == "step-finished" and event.step == "east/dns")
    assert (end.outcome, end.code) == ("failed", "gateway-address")
    assert end.duration <= 61.0
    assert "rebind-domain-ok=/sslip.io/" in end.remedy and "dns.service" in end.remedy


async def test_names_with_another_address_are_refused(harness: Any) -> None:
    name_by_address(harness, "192-0-2-9.sslip.io")
    events = await harness.run()
    end = next(event for event in events if event.type == "step-finished" and event.step == "east/dns")
    assert end.outcome == "failed"
    assert end.code == Code.GATEWAY_ADDRESS and "192.0.2.9" in end.remedy and "gateway-ns/gateway" in end.remedy


async def test_wait_for_an_address_ends_with_a_failed_gateway(harness: Any) -> None:
    step = next(step for step in harness.plan.steps if isinstance(step, AddressStep))
    (need,) = step.needs
    access = SimpleNamespace(client=harness.clusters["east"])
    context = SimpleNamespace(
        access=lambda _: access,
        tools=SimpleNamespace(watcher=Watcher()),
        cancel=Cancellation(),
        report_wait=lambda *_: None,
        progress=Progress(),
    )
    asyncio.get_running_loop().call_later(
        5.0, context.progress.record_result, need, Result("failed", problem=Problem("no nodes"))
    )
    result = await gateway_step.perform(context, step)
    await context.tools.watcher.close()
    assert (result.outcome, result.reason) == ("skipped", f"needs {need}")


async def test_load_balancer_that_ends_tls_is_reported(harness: Any) -> None:
    step = next(step for step in harness.plan.steps if isinstance(step, AddressStep))
    annotations = {"service.beta.kubernetes.io/aws-load-balancer-ssl-cert": "arn:aws:acm:x"}
    service = {
        "metadata": {"annotations": annotations},
        "spec": {"ports": [{"port": port} for port in step.ports]},
        "status": {"loadBalancer": {"ingress": [{"ip": "192.0.2.1"}]}},
    }

    async def get(_: Any) -> dict[str, Any]:
        return service

    events: list[Any] = []
    context = SimpleNamespace(
        access=lambda _: SimpleNamespace(client=SimpleNamespace(get=get)),
        progress=Progress(),
        emit=events.append,
    )
    context.warn = partial(RunContext.warn, context)
    await gateway_step.perform(context, step)
    notice = events[0]
    assert (notice.type, notice.level) == ("notice", "warning")
    assert "aws-load-balancer-ssl-cert" in notice.text
