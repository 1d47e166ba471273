"""What a plan does so that one Kubernetes node may fail, and what running networks keep."""

from types import SimpleNamespace

import pytest

from bevel_tui.plan import policy_chart
from bevel_tui.plan.chart_manifests import manifests
from bevel_tui.plan.corrections import list_missing_corrections, list_revisions, take_back_corrections
from bevel_tui.platforms.besu.genesis import build_additions
from bevel_tui.platforms.ethereum.besu_settings import Besu
from bevel_tui.records.objects import matches_selector
from bevel_tui.sandbox.workloads.nodes import find_node
from tests.plan.test_pod_settings import find_objects, find_pods, list_releases, make_network

CHAINCODES = [{"name": name, "external": {"image": f"{name}:1"}} for name in ("assets", "orders")]


def make_fabric(**more):
    organizations = [
        {"name": "one", "cluster": "east", "namespace": "one", "fabric": {"orderers": 2, "peers": 2}},
        {"name": "two", "cluster": "east", "namespace": "two", "fabric": {"orderers": 1, "peers": 1}},
    ]
    return make_network(organizations=organizations, platform={"type": "fabric", "chaincodes": CHAINCODES}, **more)


def schedule(steps):
    """The Kubernetes nodes of the releases' pods, on three nodes without zones of which the first is almost empty."""
    nodes = [{"metadata": {"name": name, "labels": {"kubernetes.io/hostname": name}}, "spec": {}} for name in "abc"]
    other = {"metadata": {"namespace": "other", "uid": ""}, "status": {"phase": "Running"}}
    pods = [{**other, "spec": {"nodeName": name}} for name in "bc" * 9]
    view, places = SimpleNamespace(all={"Node": nodes, "Pod": pods}.get), []
    for step in steps:
        (workload,) = (one for one in manifests(step) if one["kind"] in {"StatefulSet", "Deployment"})
        for _ in range(workload["spec"].get("replicas", 1)):
            template = workload["spec"]["template"]
            spec = {**template["spec"], "containers": [], "volumes": []}
            pod = {**other, "metadata": {**template["metadata"], "namespace": step.namespace, "uid": ""}, "spec": spec}
            spec["nodeName"] = find_node(view, pod, {})[0]
            pods.append(pod)
            places.append(spec["nodeName"])
    return places


def test_voters_of_all_organizations_spread_without_zone_labels():
    orderers = [step for step in list_releases(make_fabric()) if step.chart == "fabric-orderernode"]
    assert schedule(take_back_corrections(step, {}) for step in orderers) == ["a", "a", "a"]
    assert sorted(schedule(orderers)) == ["a", "b", "c"]


def test_each_chaincode_has_servers_on_two_nodes():
    servers = [
        s for s in list_releases(make_fabric()) if s.chart == "fabric-external-chaincode" and s.namespace == "one"
    ]
    assert schedule(servers) == ["a", "b", "a", "c"]
    small = find_objects(make_fabric(pods={"size": "small"}), "Deployment")
    assert small["one/cc-assets"]["spec"]["replicas"] == 1


def test_replicas_of_the_gateway_spread():
    (gateway,) = (step for step in list_releases(make_network("besu")) if step.id == "east/gateway")
    assert [c.name for c in list_missing_corrections(gateway, {})] == ["spread"]


def test_an_affinity_of_the_preset_keeps_the_spread():
    node_affinity = {"nodeAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": []}}
    pod = find_pods(make_fabric(pods={"affinity": node_affinity}))["one/fabric-peernode-peer0"]
    assert pod["spec"]["affinity"].keys() == {"nodeAffinity", "podAntiAffinity"}


def test_budgets_cover_stand_ins_and_never_overlap():
    network = make_fabric()
    budgets = find_objects(network, "PodDisruptionBudget")
    selected = {
        name: [
            budget_name.partition("/")[2].removeprefix("ledger-policies")
            for budget_name, budget in budgets.items()
            if budget_name.partition("/")[0] == name.partition("/")[0]
            and matches_selector(budget["spec"]["selector"], pod["metadata"]["labels"])
        ]
        for name, pod in find_pods(network).items()
    }
    assert max(map(len, selected.values())) == 1
    assert selected["one/fabric-peernode-peer1"] == ["-peers"] and selected["two/fabric-peernode-peer0"] == []
    assert selected["two/cc-orders"] == ["-cc-orders"]
    assert budgets["one/ledger-policies-peers"]["spec"]["minAvailable"] == 1


@pytest.mark.parametrize("namespace", ["one", "two"])
def test_lifted_budgets_block_no_drain(namespace):
    (step,) = (s for s in list_releases(make_fabric()) if policy_chart.has_budget(s) and s.namespace == namespace)
    lifted = policy_chart.lift_budgets(step)
    budgets = [one for one in manifests(lifted) if one["kind"] == "PodDisruptionBudget"]
    assert [budget["spec"]["minAvailable"] for budget in budgets] == [0]
    assert not list_missing_corrections(step, list_revisions(lifted))
    assert take_back_corrections(lifted, {}).values == lifted.values


@pytest.mark.parametrize(("size", "count"), [("production", 6), ("small", 0)])
def test_only_production_nodes_delay_their_stop(size, count):
    steps = list_releases(make_fabric(pods={"size": size}))
    assert sum("preStop" in str(manifests(step)) for step in steps) == count
    assert not any("preStop" in str(manifests(take_back_corrections(step, {}))) for step in steps)


@pytest.mark.parametrize(("period", "empty_period", "timeout"), [(1, 9, 4), (3, 9, 6), (30, 60, 20), (2, None, None)])
def test_fast_blocks_shorten_the_wait_for_a_proposer(period, empty_period, timeout):
    additions = build_additions(Besu(type="besu", block_period=period, empty_block_period=empty_period))
    assert additions.get("config", {}).get("qbft", {}).get("requesttimeoutseconds") == timeout
