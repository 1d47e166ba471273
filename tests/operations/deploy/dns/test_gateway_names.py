"""Domain `auto` and `--domain`: which names a cluster gets, and which addresses of a gateway can give them."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest

from bevel_tui import api
from bevel_tui.network.domain_option import set_domains
from bevel_tui.network.load import parse
from bevel_tui.network.recorded_domains import use_recorded_domains
from bevel_tui.network.save import dump
from bevel_tui.plan.decide.gateways import auto_domains
from bevel_tui.records.errors import BevelError
from bevel_tui.records.steps import AddressStep, ObjectRef
from bevel_tui.text import address_names

GATEWAY = AddressStep(
    id="east/address", cluster="east", needs=("east/gateway",), service=ObjectRef("v1", "Service", "a", "b")
)


def make_network(*domains: str | None) -> Any:
    """A Besu network with a cluster for each domain."""
    names = ["east", "west", "north"][: len(domains)]
    document = {
        "apiVersion": "bevel-tui/v1",
        "kind": "Network",
        "name": "trade",
        "platform": {"type": "besu"},
        "gateway": {"type": "ambassador"},
        "clusters": [
            {"name": name, "context": name} | ({"domain": domain} if domain else {})
            for name, domain in zip(names, domains, strict=True)
        ],
        "organizations": [
            {"name": f"{name}-org", "cluster": name, "besu": {"members": 1} | ({} if i else {"validators": 4})}
            for i, name in enumerate(names)
        ],
    }
    return document


@pytest.mark.parametrize(
    ("present", "options", "wanted"),
    [
        (["east.example.test", "west.example.com"], ["auto"], ["auto", "auto"]),
        (["east.trade.io", None], ["auto"], ["east.trade.io", "auto"]),
        (["east.trade.io", "west.trade.io"], ["west=auto"], ["east.trade.io", "auto"]),
        (["east.trade.io", None], ["west=w.trade.io", "auto"], ["east.trade.io", "w.trade.io"]),
    ],
)
def test_domain_option_keeps_real_domains(present: list[Any], options: list[str], wanted: list[str]) -> None:
    changed = set_domains(make_network(*present), options)
    assert [cluster["domain"] for cluster in changed["clusters"]] == wanted


@pytest.mark.parametrize("option", ["north=auto", "west=", "west.trade.io"])
def test_domain_option_names_a_cluster(option: str) -> None:
    with pytest.raises(BevelError, match="domain"):
        set_domains(make_network("auto", "auto"), [option])


def test_domain_option_completes_a_preset_without_domains(tmp_path: Path) -> None:
    preset = tmp_path / "net.yaml"
    preset.write_text(json.dumps(make_network(None, None)))
    with pytest.raises(BevelError, match="2 problems"):
        api.load(str(preset))
    network = api.load(str(preset), domains=["east=trade.io", "west=auto"])
    assert [cluster.domain for cluster in network.clusters] == ["trade.io", "ip-of-cluster-2.sslip.io"]


def test_undecided_domains_are_written_as_auto() -> None:
    network = parse(json.dumps(make_network("auto", "auto")))
    text = dump(network)
    assert text.count("domain: auto") == 2
    assert parse(text) == network


def test_names_are_checked_for_the_longest_address() -> None:
    placeholders = [cluster.domain for cluster in parse(json.dumps(make_network("auto", "auto"))).clusters]
    longest = address_names.make_domain("255.255.255.255", "sslip.io")
    assert {len(str(domain)) for domain in placeholders} == {len(longest)}


@pytest.mark.parametrize(
    ("addresses", "words", "field"),
    [
        (["127.0.0.1"], "only from this machine", "gateway_address"),
        (["localhost"], "only localhost", "gateway_address"),
        (["lb-1.elb.amazonaws.com"], "only a hostname", "domain"),
        (["2001:db8::1"], "no IPv4 address", "domain"),
    ],
)
def test_unfit_address_of_a_gateway_is_refused(addresses: list[str], words: str, field: str) -> None:
    with pytest.raises(BevelError, match=words) as refused:
        auto_domains.choose_address(GATEWAY, addresses)
    assert refused.value.code == "gateway-address"
    assert f"clusters[].{field}" in refused.value.remedy


def test_gateway_with_both_families_is_named_by_ipv4() -> None:
    assert auto_domains.choose_address(GATEWAY, ["2001:db8::1", "203.0.113.10"]) == "203.0.113.10"


@pytest.mark.parametrize(
    ("recorded", "preset", "allowed", "used"),
    [
        ("192-0-2-1.sslip.io", "west.example.test", (), "192-0-2-1.sslip.io"),
        ("192-0-2-1.sslip.io", "west.example.test", ("east-org",), "192-0-2-1.sslip.io"),
        ("192-0-2-1.sslip.io", "west.example.test", ("west-org",), "west.example.test"),
        ("192-0-2-1.sslip.io", "west.example.test", ("genesis",), "west.example.test"),
        ("192-0-2-1.sslip.io", "west.trade.io", (), "west.trade.io"),
        ("west.trade.io", "west.example.test", (), "west.example.test"),
    ],
)
def test_example_domain_yields_only_to_recorded_address_names(
    recorded: str, preset: str, allowed: tuple[str, ...], used: str
) -> None:
    founding, applied, network = (
        parse(json.dumps(make_network("east.trade.io", domain))) for domain in ("192-0-2-7.sslip.io", recorded, preset)
    )
    assert use_recorded_domains(network, (founding, applied), allowed).cluster("west").domain == used
