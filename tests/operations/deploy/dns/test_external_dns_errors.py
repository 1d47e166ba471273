"""An external-dns that cannot create its records: the deployment and the check say why."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest

from bevel_tui.clusters.options import RunOptions
from bevel_tui.clusters.stop_pause_retry import Cancellation
from bevel_tui.network.load import load
from bevel_tui.network.model import Network
from bevel_tui.operations.deploy.entry_points import deploy
from bevel_tui.operations.deploy.plan_diff import find_changes
from bevel_tui.plan.build import build
from bevel_tui.reachability.dns import external_dns_log
from bevel_tui.reachability.dns.external_dns import ExternalDnsController, ExternalDnsFacts, evaluate
from bevel_tui.reachability.dns_records import records
from bevel_tui.sandbox.practice import create_dns_credentials
from tests.partial_plans import trim_plan_to
from tests.sandbox.conftest import start_sandbox

REQUIRED = [
    "--rfc2136-host=ns.example.test",
    "--rfc2136-zone=example.test",
    "--rfc2136-tsig-keyname=bevel",
    "--rfc2136-tsig-secret-alg=hmac-sha256",
]
NAMESPACE = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "external-dns"}}
#: logged by external-dns 0.21.0 with a wrong key for BIND
WRONG_KEY = (
    'time="2026-12-26T17:48:37Z" level=error msg="Failed to do run once: soft error\\nRFC2136 had errors in one or more of '
    'its batches: [soft error\\ndns: bad authentication] (consecutive soft errors: 1)"'
)


def plan_gateway(*args: str) -> tuple[Network, Any]:
    """A network whose external-dns has the required arguments and these, and its plan up to the records of east."""
    document = load("fabric-two-clusters").model_dump(mode="json", by_alias=True, exclude_none=True)
    settings = {"provider": "rfc2136", "credentials": "dns-credentials", "args": [*REQUIRED, *args]}
    network = Network.model_validate({**document, "dns": {"mode": "external-dns", "external_dns": settings}})
    return network, trim_plan_to(build(network), "east/dns")


def secret(key: str) -> dict[str, Any]:
    metadata = {"name": "dns-credentials", "namespace": "external-dns"}
    return {"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "data": {key: "YzJWamNtVjA="}}


@pytest.mark.sandbox
async def test_deployment_names_missing_secret_then_the_logged_error(tmp_path: Path) -> None:
    network, plan = plan_gateway("--rfc2136-port=0")
    context = network.clusters[0].context
    async with start_sandbox(tmp_path, context) as box:
        box.world.names.add_zone("east.example.test")
        options = RunOptions(kubeconfig=str(box.kubeconfig), journal=False)

        refused = [event async for event in deploy(network, plan, options)]
        assert (refused[-1].exit_code, refused[-1].code) == (2, "secret-unset")
        assert not [event for event in refused if event.type == "step-started"]
        assert "create namespace external-dns && " in refused[-1].remedy
        assert refused[-1].remedy.endswith("create secret generic dns-credentials --from-file=tsig-secret")

        await box.apply(context, NAMESPACE, secret("other-key"))
        (change,) = [change for change in await find_changes(network, plan, options) if change.action == "refuse"]
        assert "create namespace" not in change.cause
        assert change.cause.endswith("--type merge --patch-file /dev/stdin")

        await create_dns_credentials(network.model_copy(update={"clusters": network.clusters[:1]}), str(box.kubeconfig))
        cancel, events = Cancellation(), []
        async for event in deploy(network, plan, options, cancel=cancel):
            events.append(event)
            if event.type == "notice" and "dial tcp ns.example.test:0" in event.text:
                cancel.expire()
        (ended,) = [event for event in events if event.type == "step-finished" and event.step == "east/dns"]
        assert (events[-1].exit_code, ended.outcome) == (4, "timed-out")
        assert "dial tcp ns.example.test:0" in ended.reason
        assert "--rfc2136-port=53" in ended.remedy
        announced = {record.name for event in events if event.type == "dns-waiting" for record in event.records}
        assert announced == {"*.east.example.test"}

        repaired = [event async for event in deploy(*plan_gateway(), options)]
        assert repaired[-1].exit_code == 0, repaired[-1].error
        assert box.world.names.addresses("a.east.example.test") == ["127.101.1.1"]


@pytest.mark.parametrize(
    ("lines", "error"),
    [
        ([WRONG_KEY, 'level=info msg="Adding RR: x"', "no line of logrus"], "RFC2136 had errors in one or more of its batches: [dns: bad authentication]"),
        ([WRONG_KEY, 'level=info msg="All records are already up to date"'], ""),
        ([WRONG_KEY, 'level=info msg="Reconciliation succeeded after 1 consecutive soft errors"'], ""),
        ([json.dumps({"level": "fatal", "msg": 'no "zone"'}, separators=(",", ":"))], 'no "zone"'),
        (["level=fatal msg=EOF"], "EOF"),
        (['level=warning msg="slow"'], ""),
    ],
)  # fmt: skip
def test_only_an_error_without_later_success_counts(lines: list[str], error: str) -> None:
    assert external_dns_log.find_error(lines) == error


def test_credentials_in_an_error_are_masked() -> None:
    error = external_dns_log.find_error(['level=error msg="GET https://dns:hunter2hunter2@api.example.test failed"'])
    assert "api.example.test" in error
    assert "hunter2" not in error


def test_check_names_the_file_of_a_mounted_secret() -> None:
    controller = ExternalDnsController(
        "dns", "dns", False, ("--source=service", "--provider=azure"), "", secrets={"keys": ""}
    )
    verdict = evaluate(ExternalDnsFacts("east.example.com", "gw/edge", (controller,), missing_secret="keys"))
    assert (
        verdict.command.for_context("east").render()
        == "kubectl --context east -n dns create secret generic keys --from-file=azure.json"
    )


def test_records_of_external_dns_are_the_announced_names() -> None:
    hosts = ("peer.east.example.com", "ca.example.org")
    names = [record.name for record in records("east.example.com", ("192.0.2.1",), 60, hosts, "external-dns")]
    assert names == ["*.east.example.com", "ca.example.org"]
