"""What pods saw becomes a matrix: each cell diagnosed as wrong from everywhere, from inside, or as a hairpin."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui.reachability.catalogue import BY_ID
from bevel_tui.reachability.ledger_agreement import compare_ledgers
from bevel_tui.reachability.links.path_checks import evaluate_paths, should_retry
from bevel_tui.reachability.links.path_targets import describe_gateways
from bevel_tui.reachability.probe_pod.job import job, longest_duration
from bevel_tui.reachability.probe_pod.pod_report import PodReport
from bevel_tui.reachability.probe_pod.script import MARK, HostProbe, LinkProbe, PortReading, ProbeLog, read
from bevel_tui.reachability.trace.resolvers import advise_on_search_domain
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.problem import Problem
from bevel_tui.records.steps import Endpoint

ADDRESS = {"east": "192.0.2.1", "west": "192.0.2.2"}
PRINT = {"east": "ea" * 32, "west": "e0" * 32}


def host(cluster: str) -> str:
    return f"peer0.{cluster}.test"


def endpoint(cluster: str, name: str = "peer0", port: int = 443) -> Endpoint:
    return Endpoint(
        id=f"{cluster}/{name}/{port}", cluster=cluster, organization="o", release="r", host=f"{name}.{cluster}.test",
        port=port, protocol="tls" if port == 443 else "tcp", probe="tls", service="s.n:1",
    )  # fmt: skip


def here(cluster: str, *, dead: bool = False) -> list[CheckResult]:
    def result(id: str, target: str, status: str = "ok", **facts: str) -> CheckResult:
        return CheckResult(id=id, cluster=cluster, target=target, status=status, summary=id, facts=facts)  # type: ignore[arg-type]

    return [
        result("dns-address", host(cluster), addresses=ADDRESS[cluster]),
        result("tcp-connect", f"{ADDRESS[cluster]}:443", "failed" if dead else "ok"),
        *([] if dead else [result("tls-handshake", f"{host(cluster)}:443", certificate=PRINT[cluster])]),
    ]


def well() -> ProbeLog:
    return ProbeLog(
        {host(c): (ADDRESS[c],) for c in ADDRESS},
        links={(host(c), 443): {ADDRESS[c]: PortReading("ok", host(c), PRINT[c])} for c in ADDRESS},
    )


def describe(results):
    return describe_gateways({c: [endpoint(c)] for c in ADDRESS}, results, "stream")


def matrix(east: ProbeLog, west: ProbeLog, *, dead: str = "", **fields: object) -> dict[str, CheckResult]:
    gateways = describe([r for c in ADDRESS for r in here(c, dead=c == dead)])
    reports = [PodReport("east", east, context="kind-east", namespace="n", **fields), PodReport("west", west)]  # type: ignore[arg-type]
    return {r.target: r for one in reports for r in evaluate_paths(one, gateways, reports) if r.id == "cluster-path"}


def with_names(cluster: str, *addresses: str, word: str = "ok", certificate: str | None = None) -> ProbeLog:
    reading = PortReading(word, host(cluster), PRINT[cluster] if certificate is None else certificate)
    links = {**well().links, (host(cluster), 443): dict.fromkeys(addresses, reading)}
    return ProbeLog({**well().names, host(cluster): addresses}, links=links)


def with_outcome(word: str, cluster: str) -> ProbeLog:
    return with_names(cluster, ADDRESS[cluster], word=word)


#: what is broken -> the cells that fail (or warn), with their codes, and words of one of them
CASES = {
    "nothing": (well(), well(), {}, ""),
    "east's egress is closed": (
        with_outcome("timeout", "west"),
        well(),
        {"east -> west": "path-inside"},
        "pods in east cannot reach west: no response on TCP 443",
    ),
    "west's egress is closed": (
        well(),
        with_outcome("refused", "east"),
        {"west -> east": "path-inside"},
        "connection refused",
    ),
    "east has no hairpin": (
        with_outcome("timeout", "east"),
        well(),
        {"east -> east": "path-hairpin"},
        "their own gateway",
    ),
    "west has no hairpin": (well(), with_outcome("unreachable", "west"), {"west -> west": "path-hairpin"}, "no route"),
    "west's firewall takes this machine only": (
        with_outcome("timeout", "west"),
        with_outcome("timeout", "west"),
        {"east -> west": "path-inside", "west -> west": "path-inside"},
        "pods in west cannot reach west: no response on TCP 443",
    ),
    "east's resolver knows no west": (
        with_names("west"),
        well(),
        {"east -> west": "path-inside"},
        "does not resolve there",
    ),
    "east's resolver leads to nowhere": (
        with_names("west", "10.9.9.9", word="timeout"),
        well(),
        {"east -> west": "path-inside"},
        "10.9.9.9",
    ),
    "east uses a private address": (
        with_names("west", "10.0.0.2"),
        well(),
        {"east -> west": "path-other-address"},
        "at different addresses",
    ),
    "a proxy answers for west": (
        with_names("west", ADDRESS["west"], certificate="ff" * 32),
        well(),
        {"east -> west": "path-inside"},
        "wrong certificate on TCP 443",
    ),
    "something cuts TLS to west": (
        with_outcome("closed", "west"),
        well(),
        {"east -> west": "path-inside"},
        "connection closed on TCP 443",
    ),
    "a slow handshake with west": (
        with_outcome("silent", "west"),
        well(),
        {"east -> west": "path-inside"},
        "connections to TCP 443 open, but then hang",
    ),
    "east's resolver leads to its own gateway": (
        with_names("west", ADDRESS["east"]),
        well(),
        {"east -> west": "path-inside"},
        "resolves to 192.0.2.1 there",
    ),
    "own resolver leads elsewhere": (
        with_names("east"),
        well(),
        {"east -> east": "path-inside"},
        "does not resolve there",
    ),
}


@pytest.mark.parametrize("case", CASES)
def test_each_break_is_that_cell(case):
    east, west, wanted, words = CASES[case]
    cells = matrix(east, west)
    assert {target: r.code for target, r in cells.items() if r.status in ("failed", "warning")} == wanted
    assert words in " ".join(cells[target].summary for target in wanted)
    declared = {failure.code for failure in BY_ID["cluster-path"].failures}
    for target in wanted:
        assert cells[target].code in declared
        assert cells[target].evidence
        assert cells[target].remedy


def test_what_is_dead_from_here_too_is_wrong_from_everywhere():
    cells = matrix(with_outcome("timeout", "west"), with_outcome("timeout", "west"), dead="west")
    assert {t: r.code for t, r in cells.items() if r.status == "failed"} == {
        "east -> west": "path-everywhere",
        "west -> west": "path-everywhere",
    }
    assert "west" in (cells["east -> west"].remedy or "") and cells["east -> west"].command is None


def test_network_policies_are_named_as_the_likely_cause():
    cells = matrix(with_outcome("timeout", "west"), well(), policies=("deny-all",))
    assert "NetworkPolicy deny-all" in (cells["east -> west"].remedy or "")
    assert cells["east -> west"].command == "kubectl --context kind-east -n n describe networkpolicy deny-all"


@pytest.mark.parametrize(("working", "suspects"), [((), ("west.test",)), (("west.test",), ())])
def test_a_search_domain_is_a_suspect_unless_a_working_pod_has_it(working, suspects):
    own = ("n.svc.corp.local", "svc.corp.local", "corp.local")
    east = replace(with_names("west", "10.9.9.9", word="timeout"), search_list=(*own, "west.test"))
    result = matrix(east, replace(well(), search_list=working))["east -> west"]
    assert result.trace.facts.search_domains == suspects
    assert (advise_on_search_domain("east") in result.remedy) == bool(suspects)


def test_closed_port_is_reported_once():
    cells = matrix(with_outcome("refused", "west"), well())
    assert len(cells["east -> west"].evidence) == 1
    assert cells["east -> west"].command == "kubectl --context kind-east -n n get networkpolicy"
    cells = matrix(with_names("west"), well())
    assert "coredns" in (cells["east -> west"].command or "")


def test_without_a_pod_its_row_is_skipped_and_says_why():
    report = PodReport("east", None, problem=Problem("pods are not allowed: exceeded quota"))
    results = evaluate_paths(report, describe([r for c in ADDRESS for r in here(c)]), [PodReport("west", well())])
    skipped = [r for r in results if r.status == "skipped"]
    assert {(r.id, r.target) for r in skipped} == {
        ("cluster-pod", "a pod"),
        ("cluster-path", "east -> east"),
        ("cluster-path", "east -> west"),
    }
    assert all("exceeded quota" in r.summary for r in skipped)


def test_pods_do_not_resolve_missing_names():
    broken = CheckResult(
        id="dns-resolves", cluster="west", target=host("west"), status="failed", summary="no such name"
    )
    gateways = describe([*here("east"), broken])
    assert gateways[1].probes == []
    cells = {r.target: r for r in evaluate_paths(PodReport("east", well()), gateways)}
    assert (cells["east -> west"].status, cells["east -> west"].summary) == ("skipped", "not checked: no such name")


def test_pod_tests_each_port_in_its_protocol():
    endpoints = [endpoint("east"), endpoint("east", port=15010), replace(endpoint("east", port=80), protocol="ws")]
    (gateway,) = describe_gateways({"east": endpoints}, here("east"), "rlpx")
    assert gateway.probes == [LinkProbe(host("east"), (("tls", 443), ("rlpx", 15010), ("http", 80)))]


def test_probe_job_meets_pod_security_restricted():
    asked = [HostProbe("a.test", (("tcp", 1),))] * 33
    made = job("n", "ns", {"a": "b"}, "image", asked, timeout=5)
    spec = made["spec"]["template"]["spec"]
    (container,) = spec["containers"]
    assert made["spec"]["backoffLimit"] == 0
    assert made["spec"]["ttlSecondsAfterFinished"] > 0
    assert made["spec"]["activeDeadlineSeconds"] > longest_duration(asked, 5) == 36.0
    assert spec["securityContext"]["runAsNonRoot"]
    assert spec["securityContext"]["seccompProfile"] == {"type": "RuntimeDefault"}
    assert container["securityContext"]["capabilities"] == {"drop": ["ALL"]}
    assert not container["securityContext"]["allowPrivilegeEscalation"]
    assert not spec["automountServiceAccountToken"]
    assert set(container["resources"]["limits"]) == set(container["resources"]["requests"]) == {"cpu", "memory"}


def node(cluster: str, name: str, genesis: str | None = "0xaa", chain: str = "1337") -> CheckResult:
    facts = {"chain-id": chain, **({"genesis": genesis} if genesis else {})}
    return CheckResult(id="protocol", cluster=cluster, target=name, status="ok", summary="", facts=facts)


@pytest.mark.parametrize(
    ("answers", "wanted"),
    [
        ([node("east", "a"), node("east", "b"), node("west", "c")], {}),
        ([node("east", "a"), node("east", "b"), node("west", "c", "0xbb")], {"west": "ledger-other-genesis"}),
        ([node("east", "a"), node("west", "b", chain="7"), node("west", "c", chain="7")], {"east": "ledger-other-chain"}),
        ([node("east", "a"), node("west", "b", "0xbb")], {"west": "ledger-other-genesis"}),
        ([node("east", "a", None), node("west", "b", "0xbb")], {}),
        ([node("east", "a")], {}),
    ],
)  # fmt: skip
def test_the_odd_ledger_is_named(answers, wanted):
    found = [r for c in ("east", "west") for r in compare_ledgers(answers, c)]
    assert {r.cluster: r.code for r in found if r.status == "failed"} == wanted
    for result in found:
        if result.status == "failed":
            assert len(result.evidence) == len(answers)
            assert "do not delete anything" in result.remedy and result.command is None
        else:
            assert result.summary.startswith("all ") == (not wanted)


@pytest.mark.parametrize(
    ("missing", "over_ipv4", "over_ipv6", "blamed"),
    [
        ("IPv6", "ok", "unreachable", []),
        ("IPv4", "unreachable", "ok", []),
        ("", "ok", "unreachable", ["2001:db8::2"]),
        ("IPv6", "timeout", "unreachable", ["192.0.2.2"]),
        ("IPv6", None, "unreachable", ["2001:db8::2"]),
    ],
)
def test_a_family_that_pods_cannot_use_is_untested_if_the_host_has_another(missing, over_ipv4, over_ipv6, blamed):
    states = {address: word for address, word in ((ADDRESS["west"], over_ipv4), ("2001:db8::2", over_ipv6)) if word}
    lines = [f"missing {missing}", f"name {host('west')} {','.join(states)}"]
    lines += [
        f"link {host('west')} 443 {address} {word} {host('west')} {PRINT['west']}" for address, word in states.items()
    ]
    results = here("west")
    results[0] = results[0].model_copy(update={"facts": {"addresses": " ".join(states)}})
    gateways = describe_gateways({"west": [endpoint("west")]}, results, "stream")
    _, path = evaluate_paths(PodReport("east", read(f"{MARK} {line}" for line in lines)), gateways)
    assert path.status == ("failed" if blamed else "ok")
    assert [address for address in states if address in str(path.evidence)] == blamed


def test_certificate_that_cannot_be_compared_is_unproven():
    unread = matrix(with_names("west", ADDRESS["west"], certificate=""), well())["east -> west"]
    without_reference = matrix(well(), well(), dead="west")["east -> west"]
    for result in (unread, without_reference):
        assert (result.status, result.facts["reason"]) == ("skipped", "certificate not compared")
        assert result.facts[f"host {host('west')}"] == "ok ok -"


def test_closed_handshake_is_the_links_fault_only_if_someone_else_gets_an_answer():
    closed = with_outcome("closed", "west")
    assert matrix(closed, well(), dead="west")["east -> west"].status == "failed"
    assert matrix(closed, closed, dead="west")["east -> west"].status == "skipped"


def test_pod_is_repeated_only_for_a_failure_that_this_machine_does_not_have():
    report = PodReport("east", with_outcome("timeout", "west"))
    assert should_retry(report, describe([*here("east"), *here("west")]))
    assert not should_retry(report, describe([*here("east"), *here("west", dead=True)]))


@pytest.mark.parametrize(
    ("outcome", "facts"),
    [("timeout", "ok timeout -"), ("closed", "ok ok closed"), ("silent", "ok ok timeout"), ("ok", "ok ok ok")],
)
def test_hosts_have_their_own_results(outcome, facts):
    assert matrix(with_outcome(outcome, "west"), well())["east -> west"].facts[f"host {host('west')}"] == facts


def test_wrong_answer_that_this_machine_gets_too_is_wrong_from_everywhere():
    peer = endpoint("west", port=15010)
    failure = CheckResult(
        id="protocol", cluster="west", target=peer.url, status="failed", summary="", code="protocol-answer"
    )
    gateways = describe_gateways({"west": [peer]}, [*here("west"), failure], "rlpx")
    log = ProbeLog(well().names, links={(peer.host, 15010): {ADDRESS["west"]: PortReading("answer")}})
    _, path = evaluate_paths(PodReport("east", log), gateways)
    assert (path.status, path.code) == ("failed", "path-everywhere")
