"""How a network adapts to a small cluster, and when its names would not resolve in a cluster's domain."""

from dataclasses import replace

import pytest

from bevel_tui.plan.decide.cluster_domain import check_cluster_domain, find_other_domain, refuse_restore_to_other_domain
from bevel_tui.plan.decide.single_node_clusters import choose_small_sizes, relax_budgets
from bevel_tui.plan.footprint import footprint
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.records.errors import Code
from tests.plan.decide.small_networks import FORBIDDEN, PUBLIC, EditableModel, catch_error, deploy, make_preset

BESU = make_preset()
MINIKUBE = {"minikube.k8s.io/name": "minikube"}


def add_nodes(model, cluster, *hosts, memory="1Gi", cpu="64", labels=None):
    for number, host in enumerate(hosts):
        status = {"nodeInfo": {"bootID": host}, "allocatable": {"cpu": cpu, "memory": memory}}
        model.put(cluster, "Node", f"node-{number}", metadata={"labels": labels or {}}, status=status)
    return model


def list_reasons(model, preset=BESU):
    proposal = choose_small_sizes(model.propose(preset, "read"))
    reasons = {notice.cluster: notice.text.partition(", so pods")[0] for notice in proposal.notices}
    assert proposal.downsized_clusters == reasons.keys()
    assert {proposal.network.cluster(name).pods.size for name in reasons} <= {"small"}
    return list(reasons.values())


ONLY_NODE = "The only node in cluster east is too small for the production size"
HIDDEN = "Cluster east runs in minikube, which does not report its memory limit"


@pytest.mark.parametrize(
    ("hosts", "resources", "reason"),
    [
        ("a", {}, ONLY_NODE),
        ("a", {"memory": "64Gi", "cpu": "10m"}, ONLY_NODE),
        ("aa", {}, "The Kubernetes nodes in cluster east share one host that is too small for the production size"),
        ("a", {"memory": "64Gi"}, None),
        ("ab", {"memory": "1Mi"}, None),
        ("ab", {"memory": "64Gi", "labels": MINIKUBE}, HIDDEN),
    ],
    ids=["little-memory", "little-cpu", "containers", "large", "two-hosts", "minikube"],
)
def test_a_new_network_gets_the_small_size_on_one_host_that_is_short_of_resources(hosts, resources, reason):
    model = add_nodes(add_nodes(EditableModel(), "east", *hosts, **resources), "west", "z", memory="64Gi")
    assert list_reasons(model) == ([reason] if reason else [])


def test_clusters_on_one_host_must_fit_together():
    memory = str(2 * max(needs.memory for needs in footprint(EditableModel().propose(BESU, "read").plan).values()))
    apart, together = (
        add_nodes(add_nodes(EditableModel(), "east", "a", memory=memory), "west", host, memory=memory) for host in "ba"
    )
    assert list_reasons(apart) == []
    assert list_reasons(together) == [
        f"Cluster {name} shares its host with another cluster, and the production size does not fit"
        for name in ("east", "west")
    ]


@pytest.mark.parametrize(
    "change",
    [
        ("pods.size", "production"),
        ("clusters.0.pods.size", "production"),
        ("clusters.0.provider", "aws"),
        ("defaults", 2024),
    ],
    ids=lambda change: change[0],
)
def test_the_preset_can_rule_out_the_small_size(change):
    assert list_reasons(add_nodes(EditableModel(), "east", "a"), make_preset(PUBLIC, change)) == []


@pytest.mark.parametrize("forbidden", ["Node", "NodePool"])
def test_a_cluster_that_may_grow_or_cannot_be_read_keeps_the_size(forbidden):
    model = add_nodes(EditableModel(), "east", "a")
    model.failures["east", forbidden] = FORBIDDEN
    assert list_reasons(model) == []


def test_only_a_deployment_chooses_the_size():
    model = add_nodes(EditableModel(), "east", "a")
    assert model.propose(BESU).downsized_clusters == {"east"}
    assert model.propose(BESU, "check").downsized_clusters == set()
    assert model.propose_alone(BESU, "beta").downsized_clusters == set()


@pytest.mark.parametrize(
    ("hosts", "changes", "relaxed"),
    [
        ("a", [], ["east/alpha-bes/ledger-policies"]),
        ("ab", [], []),
        ("a", [("pods.disruption_budget", True)], []),
        ("a", [("clusters.0.pods.disruption_budget", True)], []),
        ("a", [("organizations.0.managed", False)], []),
    ],
    ids=["one-node", "two-nodes", "stated", "stated-for-the-cluster", "another-operators"],
)
def test_a_default_budget_is_relaxed_on_a_single_node(hosts, changes, relaxed):
    preset = make_preset(("organizations.0.besu.validators", 4), *changes)
    proposal = add_nodes(EditableModel(), "east", *hosts).propose(preset, "read")
    assert [step.id for step in relax_budgets(proposal).plan.steps if step not in proposal.plan.steps] == relaxed


OTHER_DOMAIN = ".:53 {\n  kubernetes lab.internal in-addr.arpa ip6.arpa\n}"
NO_GATEWAY = (
    ("gateway.type", "none"),
    ("clusters.1", ...),
    ("clusters.0.domain", ...),
    ("organizations.1.cluster", "east"),
)
FULL_NAMES = make_preset(*NO_GATEWAY, ("platform.service_names", "full"))
MISMATCH = "the cluster domain is lab.internal, but the addresses of the nodes contain names that end in cluster.local"


def configure_dns(model, text=OTHER_DOMAIN):
    model.put("east", "ConfigMap", "coredns", "kube-system", data={"Corefile": text})
    return model


@pytest.mark.parametrize(
    ("text", "domain"),
    [
        (OTHER_DOMAIN, "lab.internal"),
        (f"{OTHER_DOMAIN}\n# cluster.local", "lab.internal"),
        (f"{OTHER_DOMAIN}\nrewrite name regex (.*)\\.cluster\\.local", None),
        ("", None),
    ],
    ids=["other", "comment", "rewritten", "unknown"],
)
def test_a_cluster_has_another_domain_unless_its_dns_serves_the_default_one(text, domain):
    model = configure_dns(EditableModel(), text)
    assert model.evaluate(lambda running: find_other_domain(running, "east"), BESU) == domain


def list_obstacles(model, preset, organization="alpha", **last):
    proposal = model.propose(preset)
    proposal = replace(proposal, last=replace(proposal.last, **last))
    changing = [replace(step, organization=organization) for step in select_releases(proposal.plan.steps, "alpha")]
    problems = check_cluster_domain(proposal, "east", changing)
    return [(problem.cause, problem.severity, problem.remedy.split()[0]) for problem in problems]


def test_full_names_are_an_error_unless_the_nodes_already_run_with_them():
    assert list_obstacles(configure_dns(EditableModel()), FULL_NAMES) == [(MISMATCH, "error", "Set")]
    assert list_obstacles(configure_dns(deploy(FULL_NAMES)), FULL_NAMES) == [(MISMATCH, "warning", "Make")]
    assert list_obstacles(configure_dns(deploy(FULL_NAMES)), FULL_NAMES, is_installed=False) == [
        (MISMATCH, "error", "Make")
    ]
    assert list_obstacles(configure_dns(deploy(make_preset(*NO_GATEWAY))), FULL_NAMES) == [(MISMATCH, "error", "Set")]


def test_the_domain_is_no_obstacle_to_what_does_not_use_it():
    assert list_obstacles(EditableModel(), FULL_NAMES) == []
    assert list_obstacles(configure_dns(EditableModel()), FULL_NAMES, organization=None) == []
    assert list_obstacles(configure_dns(EditableModel()), make_preset(*NO_GATEWAY)) == []


def test_only_a_backup_with_full_names_needs_the_default_domain():
    def restore(model, preset, cluster="east"):
        network = model.propose(preset, "read").network
        model.evaluate(lambda running: refuse_restore_to_other_domain(network, running, cluster), network)

    restore(EditableModel(), FULL_NAMES)
    restore(configure_dns(EditableModel()), make_preset(*NO_GATEWAY))
    restore(configure_dns(EditableModel()), FULL_NAMES, "elsewhere")
    error = catch_error(restore, configure_dns(EditableModel()), FULL_NAMES)
    assert (error.code, error.details) == (Code.NOT_ADMITTED, (f"{MISMATCH} [POD-RESOLVE]",))
