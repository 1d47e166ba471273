"""external-dns as it can be found: each thing that keeps it from making the record is told by its own code."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest

from bevel_tui.reachability.catalogue import BY_ID
from bevel_tui.reachability.dns.external_dns import (
    ExternalDnsFacts,
    evaluate,
    find_controllers,
    owner_of,
)

ARGS = ("--source=service", "--registry=txt", "--txt-owner-id=n-east", "--domain-filter=example.com", "--provider=aws")
OURS = "heritage=external-dns,external-dns/owner=n-east,external-dns/resource=service/gw/edge"


def deployment(
    *args: str, ready: int = 1, image: str = "registry.k8s.io/external-dns/external-dns:v0.21.0"
) -> dict[str, Any]:
    return {
        "metadata": {"namespace": "external-dns", "name": "external-dns"},
        "spec": {
            "template": {
                "spec": {
                    "serviceAccountName": "external-dns",
                    "containers": [{"name": "c", "image": image, "args": list(args)}],
                }
            }
        },
        "status": {"readyReplicas": ready},
    }


WELL = ExternalDnsFacts(
    "east.example.com",
    "gw/edge",
    find_controllers([deployment(*ARGS)]),
    may_list=True,
    annotated=("*.east.example.com.", "console.example.com."),
    registry={"a-*.east.example.com": (OURS,)},
    exists=True,
    others={"n-west": "west"},
)


def found(*args: str, **more: Any) -> ExternalDnsFacts:
    return replace(WELL, controllers=find_controllers([deployment(*args, **more)]))


def below_zone(*args: str) -> ExternalDnsFacts:
    """The filter is the cluster's domain, which has no hosted zone of its own."""
    facts = found(*ARGS[:3], "--domain-filter=east.example.com", *args)
    return replace(facts, zone="example.com", registry={}, exists=False)


CASES = [
    (below_zone("--provider=aws"), "external-dns-domain-filter", "warning"),
    (below_zone("--provider=google"), "external-dns-domain-filter", "warning"),
    (below_zone("--provider=aws", "--aws-zone-match-parent"), None, "ok"),
    (below_zone("--provider=aws", "--domain-filter=example.com"), None, "ok"),
    (below_zone("--provider=rfc2136", "--rfc2136-tsig-axfr"), None, "ok"),
    (replace(below_zone("--provider=aws"), zone="east.example.com"), None, "ok"),
    (WELL, None, "ok"),
    (replace(WELL, may_list=None), None, "ok"),
    (replace(WELL, registry={}, exists=False), None, "ok"),
    (found("--source", "service", "--source", "ingress", "--txt-owner-id", "n-east"), None, "ok"),
    (replace(WELL, controllers=()), "external-dns-absent", "failed"),
    (found(*ARGS, image="docker.io/library/nginx"), "external-dns-absent", "failed"),
    (found(*ARGS, ready=0), "external-dns-not-ready", "failed"),
    (replace(found(*ARGS, ready=0), error="no zone"), "external-dns-not-ready", "failed"),
    (replace(WELL, controllers=(replace(WELL.controllers[0], ready=False, secrets={"keys": "token"}),), missing_secret="keys"),
     "external-dns-credentials", "failed"),
    (replace(WELL, error="refused"), "external-dns-error", "failed"),
    (replace(WELL, error="refused", answered=False), "external-dns-error", "warning"),
    (found("--source=ingress", *ARGS[1:]), "external-dns-source", "failed"),
    (replace(found(*ARGS, "--annotation-filter=dns in (public)"), metadata={"annotations": {"dns": "public"}}), None, "ok"),
    (replace(found(*ARGS, "--annotation-filter=dns=public"), metadata={}), "external-dns-source", "failed"),
    (replace(found(*ARGS, "--label-filter=app,!private"), metadata={"labels": {"app": "x", "private": "y"}}),
     "external-dns-source", "failed"),
    (found(*ARGS[:3], "--domain-filter=other.org"), "external-dns-domain-filter", "failed"),
    (found(*ARGS[:3], "--domain-filter=ast.example.com"), "external-dns-domain-filter", "failed"),
    (replace(WELL, may_list=False), "external-dns-rights", "failed"),
    (replace(WELL, annotated=("east.example.com.",)), "external-dns-annotation", "failed"),
    (replace(WELL, annotated=()), "external-dns-annotation", "failed"),
    (replace(WELL, others={"n-east": "west"}), "external-dns-owner-shared", "failed"),
    (replace(WELL, registry={"a-*.east.example.com": (OURS.replace("n-east", "old"),)}), "external-dns-not-owner", "failed"),
    (replace(WELL, registry={"a-*.east.example.com": ("v=spf1 -all",)}), "external-dns-unowned", "warning"),
    (found(*ARGS, "--namespace=gw", "--service-type-filter=LoadBalancer"), None, "ok"),
    (found(*ARGS, "--namespace=shop"), "external-dns-source", "failed"),
    (found(*ARGS, "--service-type-filter=ClusterIP"), "external-dns-source", "failed"),
    (found(*ARGS, "--exclude-domains=east.example.com"), "external-dns-domain-filter", "failed"),
    (found(*ARGS[:3], r"--regex-domain-filter=\.example\.com$"), None, "ok"),
    (found(*ARGS, r"--regex-domain-filter=\.example\.org$"), "external-dns-domain-filter", "failed"),
    (found(*ARGS, "--regex-domain-exclusion=[.]east[.]"), "external-dns-domain-filter", "failed"),
    (replace(found(*ARGS[:-1], "--provider=azure"), registry={}, exists=False), "external-dns-wildcard", "failed"),
    (replace(found(*ARGS[:-1], "--provider=azure", "--txt-wildcard-replacement=any"), registry={}, exists=False), None, "ok"),
    (found(*ARGS[:-1], "--provider=rfc2136"), "external-dns-blind", "warning"),
    (found(*ARGS[:-1], "--provider=rfc2136", "--rfc2136-tsig-axfr"), None, "ok"),
    (found(*ARGS[:-1], "--provider=rfc2136", "--rfc2136-axfr"), None, "ok"),
    (found(*ARGS[:-1], "--provider=rfc2136", "--rfc2136-tsig-axfr", "--no-rfc2136-tsig-axfr"), "external-dns-blind", "warning"),
]  # fmt: skip


@pytest.mark.parametrize(("facts", "code", "status"), CASES)
def test_each_is_told_by_its_own_code(facts: ExternalDnsFacts, code: str | None, status: str) -> None:
    verdict = evaluate(facts)
    assert (verdict.code, verdict.status) == (code, status)
    assert (verdict.remedy is None) == (status == "ok")
    assert code is None or code in {failure.code for failure in BY_ID["external-dns"].failures}


def test_every_code_is_produced() -> None:
    assert {code for _, code, _ in CASES} - {None} == {failure.code for failure in BY_ID["external-dns"].failures}


OLD, NEW = (f"external-dns{part}.kubernetes.io/hostname" for part in (".alpha", ""))


@pytest.mark.parametrize(
    ("tag", "args", "annotations"),
    [
        (":v0.21.0", (), (OLD,)),
        (":v0.22.0", (), (NEW,)),
        (":0.23.1-debian-12-r0@sha256:0", (), (NEW,)),
        (":v0.22.0", ("--annotation-prefix=external-dns.alpha.kubernetes.io/",), (OLD,)),
        (":v0.21.0", ("--annotation-prefix=dns.corp.example/",), ("dns.corp.example/hostname",)),
        (":latest", (), (OLD, NEW)),
        ("", (), (OLD, NEW)),
    ],
)
def test_the_annotation_that_a_controller_reads(tag: str, args: tuple[str, ...], annotations: tuple[str, ...]) -> None:
    """The default prefix changed with 0.22, and neither version reads the other's."""
    (one,) = find_controllers([deployment(*args, image=f"registry.k8s.io/external-dns/external-dns{tag}")])
    assert one.annotations == annotations


@pytest.mark.parametrize(
    ("args", "names"),
    [
        ((), ("a-*.e.test", "*.e.test")),
        (("--txt-prefix=xdns-",), ("xdns-a-*.e.test", "xdns-*.e.test")),
        (("--txt-suffix=-xdns", "--txt-wildcard-replacement=any"), ("a-any-xdns.e.test", "any-xdns.e.test")),
        (("--txt-prefix=%{record_type}-x-",), ("a-x-*.e.test", "-x-*.e.test")),
    ],
)
def test_the_registry_is_looked_for_where_external_dns_keeps_it(args: tuple[str, ...], names: tuple[str, ...]) -> None:
    (one,) = find_controllers([deployment(*args)])
    assert one.registry_names("*.e.test", ("a",)) == names


def test_owners_are_read_from_the_registry_only() -> None:
    assert owner_of(f'"{OURS}"') == "n-east"
    assert owner_of("heritage=bevel-tui,network=n") is None


def test_what_stands_in_the_environment_counts_as_the_arguments_do() -> None:
    """kingpin's DefaultEnvars: every flag has a variable, many values stand in lines of their own."""
    one = deployment("--txt-owner-id=n-east")
    env = {
        "EXTERNAL_DNS_SOURCE": "ingress\nservice",
        "EXTERNAL_DNS_TXT_OWNER_ID": "other",
        "EXTERNAL_DNS_PROVIDER": "rfc2136",
    }
    container = one["spec"]["template"]["spec"]["containers"][0]
    container["env"] = [{"name": name, "value": value} for name, value in env.items()]
    container["env"].append(
        {"name": "EXTERNAL_DNS_RFC2136_TSIG_SECRET", "valueFrom": {"secretKeyRef": {"name": "s", "key": "k"}}}
    )
    (controller,) = find_controllers([one])
    assert controller.option("source") == ("ingress", "service")
    assert (controller.owner, controller.blind) == ("n-east", True)


@pytest.mark.parametrize(
    ("other", "responsible"),
    [
        ("--annotation-filter=audience=private", "--annotation-filter=audience=public"),
        ("--namespace=shop", "--namespace=edge"),
        ("--aws-zone-type=private", "--aws-zone-type=public"),
        ("--dry-run", "--policy=sync"),
    ],
)
def test_the_responsible_one_of_two_controllers_is_judged(other, responsible):
    from bevel_tui.reachability.dns.external_dns import ExternalDnsController, choose_controller

    both = [
        ExternalDnsController("dns", name, True, ("--source=service", name), "default") for name in (other, responsible)
    ]
    metadata = {"annotations": {"audience": "public"}}
    assert choose_controller(both, "east.test", "edge/front", metadata, is_private=False).name == responsible
