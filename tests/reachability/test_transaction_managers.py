"""Whether private transaction managers know each other, from the answers that pods get."""

from __future__ import annotations

import pytest

from bevel_tui.platforms.ethereum.tessera import tessera_peers_check
from bevel_tui.reachability.probe_pod.pod_report import PodReport
from bevel_tui.reachability.probe_pod.script import MARK, read
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.problem import Problem
from bevel_tui.records.steps import Endpoint

KEYS = {name: f"{name}{'A' * (43 - len(name))}=" for name in ("supplychain", "carrier", "store")}


def endpoint(organization: str, cluster: str) -> Endpoint:
    return Endpoint(
        id=f"{cluster}/{organization}/tessera",
        cluster=cluster,
        organization=organization,
        release=f"member-{organization}-0",
        host=f"member-{organization}-0.{cluster}.example.test",
        port=443,
        protocol="https",
        probe="tessera",
        service=f"tessera-member-{organization}-0.{organization}-quo:443",
        health=f"tessera-member-{organization}-0.{organization}-quo:9080",
    )


ENDPOINTS = {
    "east": (endpoint("supplychain", "east"),),
    "west": (endpoint("carrier", "west"), endpoint("store", "west")),
}


def make_report(cluster: str, **known: tuple[str, ...] | None) -> PodReport:
    """What a pod of this cluster logs. None: the manager does not answer."""
    lines = []
    for organization, others in known.items():
        host = f"tessera-member-{organization}-0.{organization}-quo.svc"
        keys = ",".join(KEYS[other] for other in (organization, *(others or ())))
        told = "-" if others is None else f"own={KEYS[organization]},;known={keys},"
        lines.append(f"{MARK} health {host} 9080 10.0.0.1 {told}")
    return PodReport(cluster, read([*lines, f"{MARK} end {len(lines)}"]), context="bevel-" + cluster)


def test_managers_that_know_all_others_are_well() -> None:
    reports = [
        make_report("east", supplychain=("carrier", "store")),
        make_report("west", carrier=("supplychain", "store"), store=("carrier", "supplychain")),
    ]
    (found,) = tessera_peers_check.compare(reports, ENDPOINTS, "west")
    assert found.status == "ok"
    assert found.summary == "the transaction managers in west are connected to all 3 managers in the network"
    assert not tessera_peers_check.should_retry(reports[1], ENDPOINTS["west"], 2)


def test_an_unknown_manager_is_named_with_its_organization() -> None:
    reports = [
        make_report("east", supplychain=("store",)),
        make_report("west", carrier=("store",), store=("carrier", "supplychain")),
    ]
    (found,) = tessera_peers_check.compare(reports, ENDPOINTS, "east")
    assert (found.status, found.code) == ("failed", "ledger-unknown-manager")
    assert found.summary.endswith("https://member-carrier-0.west.example.test (carrier)")
    assert tessera_peers_check.should_retry(reports[0], ENDPOINTS["east"], 2)


@pytest.mark.parametrize(("names", "renews"), [("tls.west.example.test", True), ("*.west.example.test", False)])
def test_a_certificate_without_its_manager_is_the_cause(names: str, renews: bool) -> None:
    reports = [
        make_report("east", supplychain=("store",)),
        make_report("west", carrier=("store",), store=("carrier", "supplychain")),
    ]
    target = "member-carrier-0.west.example.test:443"
    shown = CheckResult(
        id="tls-handshake", cluster="west", target=target, status="ok", summary="verified", facts={"names": names}
    )
    (found,) = tessera_peers_check.compare(reports, ENDPOINTS, "east", [shown])
    assert (found.command == "bevel-tui renew FILE") is renews
    assert ("To add the names, run `bevel-tui renew`" in str(found.remedy)) is renews


@pytest.mark.parametrize(("policies", "status"), [((), "failed"), (("deny-all",), "warning")])
def test_a_silent_manager_is_a_failure_unless_policies_restrict_pods(policies: tuple[str, ...], status: str) -> None:
    seen = make_report("west", carrier=None, store=())
    shown = PodReport("west", seen.probe_log, policies=policies, context="bevel-west")
    (found,) = tessera_peers_check.evaluate(shown, ENDPOINTS["west"], 2)
    assert (found.status, found.code) == (status, "ledger-silent-manager")
    assert found.target == "https://member-carrier-0.west.example.test"
    assert found.command is not None
    assert "-n carrier-quo" in found.command


def test_managers_are_not_judged_without_a_pod() -> None:
    found = tessera_peers_check.evaluate(PodReport("west", problem=Problem("no pods are wanted")), ENDPOINTS["west"], 2)
    assert {(result.status, result.summary) for result in found} == {("skipped", "not checked: no pods are wanted")}
    assert (
        tessera_peers_check.compare([PodReport("west", problem=Problem("no pods are wanted"))], ENDPOINTS, "west") == []
    )
