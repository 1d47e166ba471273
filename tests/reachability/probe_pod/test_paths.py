"""What pods saw becomes a matrix: each cell diagnosed as wrong from everywhere, from inside, or as a hairpin."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui.reachability.catalogue import BY_ID
from bevel_tui.reachability.ledger_agreement import compare_ledgers
from bevel_tui.reachability.probe_pod.cluster_paths import PodReport, evaluate, questions, results_by_cluster
from bevel_tui.reachability.probe_pod.job import job, longest_duration
from bevel_tui.reachability.probe_pod.script import MARK, TIMED_OUT, HostProbe, ProbeLog, read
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
        {(host(c), 443, ADDRESS[c]): "open" for c in ADDRESS},
        {(host(c), 443, ADDRESS[c]): PRINT[c] for c in ADDRESS},
        True,
    )


def matrix(east: ProbeLog, west: ProbeLog, *, dead: str = "", **fields: object) -> dict[str, CheckResult]:
    known = results_by_cluster([r for c in ADDRESS for r in here(c, dead=c == dead)])
    asked = {c: questions([endpoint(c)], known[c]) for c in ADDRESS}
    reports = [PodReport("east", east, context="kind-east", namespace="n", **fields), PodReport("west", west)]  # type: ignore[arg-type]
    return {r.target: r for r in evaluate(reports, asked, known) if r.id == "cluster-path"}


def with_tcp(word: str, *clusters: str) -> ProbeLog:
    probe_log = well()
    return replace(
        probe_log,
        tcp={**probe_log.tcp, **{(host(c), 443, ADDRESS[c]): word for c in clusters}},
        tls={k: v for k, v in probe_log.tls.items() if k[2] not in {ADDRESS[c] for c in clusters}},
    )


def with_names(cluster: str, *addresses: str, word: str = "open") -> ProbeLog:
    probe_log = well()
    key = (host(cluster), 443)
    return replace(
        probe_log,
        names={**probe_log.names, host(cluster): addresses},
        tcp={**{k: v for k, v in probe_log.tcp.items() if k[:2] != key}, **{(*key, a): word for a in addresses}},
        tls={**{k: v for k, v in probe_log.tls.items() if k[:2] != key}, **{(*key, a): PRINT[cluster] for a in addresses if word == "open"}},
    )  # fmt: skip


def with_certificate(cluster: str, shown: str | None) -> ProbeLog:
    probe_log = well()
    return replace(probe_log, tls={**probe_log.tls, (host(cluster), 443, ADDRESS[cluster]): shown})


#: what is broken -> the cells that fail (or warn), with their codes, and words of one of them
CASES = {
    "nothing": (well(), well(), {}, ""),
    "east's egress is closed": (
        with_tcp("timeout", "west"),
        well(),
        {"east -> west": "path-inside"},
        "pods in east cannot reach west, but this machine can",
    ),
    "west's egress is closed": (well(), with_tcp("refused", "east"), {"west -> east": "path-inside"}, "is refused"),
    "east has no hairpin": (with_tcp("timeout", "east"), well(), {"east -> east": "path-hairpin"}, "their own gateway"),
    "west has no hairpin": (well(), with_tcp("unreachable", "west"), {"west -> west": "path-hairpin"}, "no route"),
    "west's firewall takes this machine only": (
        with_tcp("timeout", "west"),
        with_tcp("timeout", "west"),
        {"east -> west": "path-inside", "west -> west": "path-inside"},
        "also fails from ",
    ),
    "east's resolver knows no west": (with_names("west"), well(), {"east -> west": "path-inside"}, "no address found"),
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
        with_certificate("west", "ff" * 32),
        well(),
        {"east -> west": "path-inside"},
        "a different certificate is served (ffffffffffffffff",
    ),
    "something cuts TLS to west": (
        with_certificate("west", None),
        well(),
        {"east -> west": "path-inside"},
        "no certificate is served",
    ),
    "a slow handshake with west": (
        with_certificate("west", TIMED_OUT),
        well(),
        {"east -> west": "path-inside"},
        "timed out during the TLS handshake",
    ),
    "own resolver leads elsewhere": (with_names("east"), well(), {"east -> east": "path-inside"}, "no address found"),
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
    cells = matrix(with_tcp("timeout", "west"), with_tcp("timeout", "west"), dead="west")
    assert {t: r.code for t, r in cells.items() if r.status == "failed"} == {
        "east -> west": "path-everywhere",
        "west -> west": "path-everywhere",
    }
    assert "west" in (cells["east -> west"].remedy or "") and cells["east -> west"].command is None


def test_network_policies_are_named_as_the_likely_cause():
    cells = matrix(with_tcp("timeout", "west"), well(), policies=("deny-all",))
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
    closed = with_tcp("refused", "west")
    key = (host("west"), 443, ADDRESS["west"])
    cells = matrix(replace(closed, tls={**closed.tls, key: None, ("peer1.west.test", *key[1:]): None}), well())
    assert len(cells["east -> west"].evidence) == 1
    assert cells["east -> west"].command == "kubectl --context kind-east -n n get networkpolicy"
    cells = matrix(with_names("west"), well())
    assert "coredns" in (cells["east -> west"].command or "")


def test_without_a_pod_its_row_is_skipped_and_says_why():
    known = results_by_cluster([r for c in ADDRESS for r in here(c)])
    asked = {c: questions([endpoint(c)], known[c]) for c in ADDRESS}
    reports = [
        PodReport("east", None, problem=Problem("pods are not allowed: exceeded quota")),
        PodReport("west", well()),
    ]
    results = evaluate(reports, asked, known)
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
    known = results_by_cluster([*here("east"), broken])
    asked = {c: questions([endpoint(c)], known[c]) for c in ADDRESS}
    assert asked["west"] == ()
    cells = {r.target: r for r in evaluate([PodReport("east", well())], asked, known)}
    assert cells["east -> west"].status == "skipped"
    assert known["west"].problems[0].summary in cells["east -> west"].summary


def test_pod_tries_each_port_and_certificate_once():
    known = results_by_cluster(here("east"))["east"]
    known.addresses["peer1.east.test"] = known.addresses[host("east")]
    known.certificates["peer1.east.test", 443] = "aa"
    asked = questions([endpoint("east"), endpoint("east", "peer1"), endpoint("east", port=15010)], known)
    assert asked == (
        HostProbe(host("east"), (("tcp", 443), ("tls", 443), ("tcp", 15010))),
        HostProbe("peer1.east.test", (("tls", 443),)),
    )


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
        ("IPv6", "open", "unreachable", []),
        ("IPv4", "unreachable", "open", []),
        ("", "open", "unreachable", ["2001:db8::2:443"]),
        ("IPv6", "timeout", "unreachable", ["192.0.2.2:443"]),
        ("IPv6", None, "unreachable", ["2001:db8::2:443"]),
    ],
)
def test_a_family_that_pods_cannot_use_is_untested_if_the_host_has_another(missing, over_ipv4, over_ipv6, blamed):
    states = {address: word for address, word in ((ADDRESS["west"], over_ipv4), ("2001:db8::2", over_ipv6)) if word}
    lines = [f"missing {missing}", f"name {host('west')} {','.join(states)}"]
    for address, word in states.items():
        certificate = f"served {PRINT['west']}" if word == "open" else "closed -"
        lines += [f"tcp {host('west')} 443 {address} {word} -", f"tls {host('west')} 443 {address} {certificate}"]
    known = results_by_cluster(here("west"))
    known["west"].addresses[host("west")] = tuple(states)
    report = PodReport("east", read(f"{MARK} {line}" for line in lines))
    _, path = evaluate([report], {"west": questions([endpoint("west")], known["west"])}, known)
    assert path.status == ("failed" if blamed else "ok")
    assert [address for address in ("192.0.2.2:443", "2001:db8::2:443") if address in str(path.evidence)] == blamed


def test_pods_test_tls_even_if_this_machine_is_shut_out() -> None:
    known = results_by_cluster(here("west", dead=True))["west"]
    assert questions([endpoint("west")], known) == (HostProbe(host("west"), (("tcp", 443), ("tls", 443))),)
    assert matrix(well(), well(), dead="west")["east -> west"].facts[f"host {host('west')}"].split()[2] == "ok"
    assert matrix(with_certificate("west", None), well(), dead="west")["east -> west"].status == "failed"
