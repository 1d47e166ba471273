"""Commands in remedies find the pods of every platform."""

from __future__ import annotations

import pytest

from bevel_tui.network.load import load
from bevel_tui.plan.build import build
from bevel_tui.reachability.remedies import Remedies
from bevel_tui.records.steps import CheckStep


@pytest.mark.parametrize(
    "preset", ["fabric-two-clusters", "substrate-one-cluster", "corda-one-cluster", "indy-one-cluster"]
)
def test_log_command_selects_pods_through_the_endpoints_service(preset: str) -> None:
    """Each chart labels its pods differently, but its Service always selects them."""
    endpoint = next(e for s in build(load(preset)).steps if isinstance(s, CheckStep) for e in s.endpoints)
    name, _, namespace = endpoint.service.partition(":")[0].partition(".")
    remedies = Remedies(domain=None, addresses=(), ttl=60, service="gw/gw", context="east")
    command = remedies.command("answer", endpoint)  # for a node whose response is wrong
    assert (
        command.for_context("east").render().startswith(f"kubectl --context east -n {namespace} logs service/{name} ")
    )
