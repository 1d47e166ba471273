"""The pure parts of `--local`."""

from __future__ import annotations

from datetime import UTC, datetime

import pytest

from bevel_tui import api
from bevel_tui.clusters.local.cluster_startup import has_started, is_awaited
from bevel_tui.clusters.local.configuration import list_node_ports
from bevel_tui.clusters.local.engine import Engine
from bevel_tui.clusters.local.preconditions import describe_low_inotify_limits, require_resources
from bevel_tui.clusters.local.preset import use_local_clusters
from bevel_tui.clusters.local_networks import is_local, locate_preset
from bevel_tui.network import load, shipped
from bevel_tui.network.needed_ranges import LOCAL_RANGES
from bevel_tui.network.save import dump
from bevel_tui.plan import policy_chart
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.objects import Pod
from tests.sampling import sample_presets

PRODUCTION = """
apiVersion: bevel-tui/v1
kind: Network
name: trade
platform: {type: besu}
gateway: {type: ambassador}
exposure: {source_ranges: [203.0.113.0/24]}
dns: {mode: rfc2136, rfc2136: {server: ns.acme.org, key_name: bevel, key: {env: DNS_KEY}}}
clusters:
  - {name: east, context: prod, domain: east.acme.org, provider: aws, storage: {class: gp3}}
organizations:
  - {name: acme, cluster: east, besu: {validators: 4}}
"""


@pytest.mark.parametrize("name", sample_presets(shipped.names()))
def test_every_shipped_preset_is_valid_in_local_clusters(name: str) -> None:
    network = use_local_clusters(api.load(name))
    assert is_local(load.parse(dump(network)))
    assert use_local_clusters(network) == network


def test_nothing_in_a_local_network_leads_to_production() -> None:
    network = use_local_clusters(load.parse(PRODUCTION))
    assert [
        word for word in ("acme.org", "prod\n", "gp3", "aws", "203.0.113", "rfc2136") if word in dump(network)
    ] == []
    assert network.clusters[0].pods.size == "small"
    assert use_local_clusters(load.parse(PRODUCTION + "pods: {size: production}")).clusters[0].pods.size is None
    with pytest.raises(BevelError) as refusal:
        use_local_clusters(load.parse(PRODUCTION + "vault: {address: 'https://vault.acme.org', token: {env: TOKEN}}"))
    assert refusal.value.code == Code.USAGE


def test_only_a_new_local_network_gets_ranges_by_itself() -> None:
    preset = api.load("quorum-two-clusters")
    assert use_local_clusters(preset).exposure.source_ranges == LOCAL_RANGES
    saved = locate_preset(preset.name)
    saved.parent.mkdir(parents=True, exist_ok=True)
    saved.write_text(dump(use_local_clusters(preset)))
    assert use_local_clusters(preset).exposure.source_ranges == LOCAL_RANGES
    saved.write_text(dump(preset))  # it runs without ranges
    assert use_local_clusters(preset).exposure.source_ranges == ()
    assert use_local_clusters(preset.model_copy(update={"access": "members"})).exposure.source_ranges == LOCAL_RANGES


@pytest.mark.parametrize(
    ("name", "p2p_ports"), [("fabric-two-clusters", ()), ("besu-two-clusters", range(15010, 15051))]
)
def test_nodes_publish_the_ports_of_later_ledger_nodes(name: str, p2p_ports: range) -> None:
    network = api.load(name)
    assert list_node_ports(network, api.plan(network), "west") == [80, 443, 6443, *p2p_ports]


def test_too_little_memory_and_inotify_are_told_together() -> None:
    require_resources(Engine("podman", 4 << 30, ""), 2, 2 << 30, {"max_user_instances": 128, "max_user_watches": 8192})
    with pytest.raises(BevelError) as error:
        require_resources(
            Engine("podman", 4 << 30, ""), 3, 2 << 30, {"max_user_instances": 128, "max_user_watches": 65536}
        )
    assert [detail.partition(":")[0] for detail in error.value.details] == ["memory", "fs.inotify.max_user_instances"]
    assert "podman machine set --memory 7168" in error.value.remedy
    assert error.value.remedy.endswith("sudo sysctl fs.inotify.max_user_instances=512")


@pytest.mark.parametrize(
    ("policy", "minute", "ready", "expected"),
    [
        ("Always", 29, "True", True),
        ("Always", 31, "False", True),
        ("Always", 31, "True", False),
        ("Never", 29, "False", False),
    ],
)
def test_a_status_from_before_the_restart_does_not_count(policy: str, minute: int, ready: str, expected: bool) -> None:
    containers = [{"state": {"running": {"startedAt": f"2026-01-01T10:{minute}:00Z"}}}]
    status = {"containerStatuses": containers, "conditions": [{"type": "Ready", "status": ready}]}
    pod = {"spec": {"restartPolicy": policy}, "status": status}
    assert is_awaited(Pod(pod), datetime(2026, 1, 1, 10, 30, tzinfo=UTC)) is expected


def test_the_wait_for_pods_includes_coredns() -> None:
    start = datetime(2026, 1, 1, tzinfo=UTC)
    ready = {"metadata": {}, "status": {"conditions": [{"type": "Ready", "status": "True"}]}}
    assert not has_started([Pod(ready)], start)
    assert has_started([Pod(ready), Pod({**ready, "metadata": {"labels": {"k8s-app": "kube-dns"}}})], start)


def test_wsl_gets_its_own_remedy_for_memory() -> None:
    with pytest.raises(BevelError) as error:
        require_resources(Engine("docker", 2 << 30, "6.6.87.2-microsoft-standard-WSL2"), 2, 2 << 30, {})
    assert ".wslconfig" in error.value.remedy


def test_linuxs_default_for_inotify_warns_with_two_clusters() -> None:
    assert describe_low_inotify_limits(2, {"max_user_instances": 128}).endswith("max_user_instances=512")
    assert not describe_low_inotify_limits(1, {"max_user_instances": 128})


def count_policies(preset: str) -> int:
    steps = api.plan(use_local_clusters(load.parse(preset))).steps
    charts = [step for step in steps if getattr(step, "chart", "") == policy_chart.NAME]
    return sum(item.ref.kind == "NetworkPolicy" for step in charts for item in step.expects)


def test_only_new_local_networks_lose_their_default_policies() -> None:
    assert count_policies(PRODUCTION) == 0
    assert count_policies(PRODUCTION + "pods: {network_policy: true}") == 1
    locate_preset("trade").parent.mkdir(parents=True)
    locate_preset("trade").write_text(dump(use_local_clusters(load.parse(PRODUCTION))))
    assert count_policies(PRODUCTION) == 0
    locate_preset("trade").write_text(PRODUCTION)  # as version 0.4 has stored it
    assert count_policies(PRODUCTION) == 1
