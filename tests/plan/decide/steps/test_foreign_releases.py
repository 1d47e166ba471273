"""Releases and objects that another tool or network has installed are reused or refused, and never replaced unasked."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui.kubernetes_objects.argocd import TRACKING
from bevel_tui.network.save import dump_record
from bevel_tui.plan.decide.decision import Decision
from bevel_tui.plan.decide.neighbour_networks import Neighbour, OtherNetworks
from bevel_tui.plan.decide.repair_table import TABLE, TAKE_OVER, Repair
from bevel_tui.plan.decide.steps.foreign_releases import check_foreign_releases, choose_action, defer_to_gitops
from bevel_tui.plan.decide.steps.gitops_releases import (
    ManagingTool,
    applied_by,
    describe_gitops_releases,
    list_delete_on_uninstall_paths,
)
from bevel_tui.plan.observed import stored_records
from bevel_tui.plan.observed.drift import add_helm_marks
from bevel_tui.plan.observed.installed_values import FLUX_NAME
from bevel_tui.plan.observed.observed_state import NoAnswer, ObjectList
from bevel_tui.platforms.common.step_ids import external_dns_id
from bevel_tui.records import labels
from bevel_tui.records.effects import Effect
from bevel_tui.records.network import ExistingGateway
from bevel_tui.records.remedy import advise
from tests.plan.decide.steps.step_scenes import (
    FORBIDDEN,
    NODE,
    NOON,
    SERVICE,
    SETTINGS,
    SILENCE,
    UPGRADE,
    WORKLOAD,
    Scene,
    cases,
    change_organization,
    locate,
    locate_record,
    make_object,
    make_release,
)

ARGO = {"annotations": {TRACKING: "ledger:apps/StatefulSet:alpha-bes/node"}}
FLUX = {"labels": {FLUX_NAME: "ledger"}}
ROLE = locate("ClusterRole", "reader", None)
CRD = locate("CustomResourceDefinition", "routes.example.test", None)
CONTROLLER = locate("Deployment", "controller", "ingress-controller")
GATEWAY = make_release(
    "edge", CONTROLLER, id="east/gateway", namespace="ingress-controller", origin="gateways", organization=None
)
FULL_NAME = "east/alpha-bes/node"
UNRECORDED = ("refuse", "it is running, but bevel-tui cannot find a Helm record for it")


def choose(scene, step=NODE, **options):
    repair = choose_action(scene.propose(step, **options), step)
    return repair and (repair.action, repair.cause)


def install_by(network, step=NODE, status="deployed"):
    scene = Scene()
    scene.install(step, status=status, marks={labels.NETWORK: network})
    return scene


def store_inventory(scene, network):
    ref = stored_records.inventory_ref("trade")
    if network is None:
        scene.delete(ref)
    else:
        scene.change(ref, ("data", stored_records.NETWORK_KEY), dump_record(network))


def use_existing_gateway(network):
    east, *others = network.clusters
    east = east.model_copy(update={"existing_gateway": ExistingGateway(namespace="edge", service="edge")})
    return network.model_copy(update={"clusters": (east, *others)})


def run_gateway(scene, *arguments, is_exposed=False):
    ref = locate("Deployment", "proxy", "edge")
    scene.put(make_object(ref))
    container = {"name": "main", "image": "haproxy-ingress:1", "args": list(arguments)}
    scene.change(ref, "spec.template.spec.containers", [container])
    if is_exposed:
        spec = {"type": "LoadBalancer", "selector": {"app": "proxy"}}
        scene.put(make_object(locate("Service", "public", "edge"), spec=spec))


def test_our_own_release_and_a_free_name_need_no_special_action():
    assert (choose(install_by("trade")), choose(Scene())) == (None, None)


@cases(
    ("network", "status", "is_in_git", "installer", "is_replaceable"),
    {
        "plain Helm": (None, "deployed", False, "another tool", True),
        "another network": ("other", "deployed", False, "network other", True),
        "operation in progress": (None, "pending-upgrade", False, "another tool", False),
        "Flux": (None, "deployed", True, "Flux", False),
    },
)
def test_a_foreign_release_is_only_replaced_by_its_full_name(network, status, is_in_git, installer, is_replaceable):
    scene = install_by(network, status=status)
    if is_in_git:
        scene.put(make_object(WORKLOAD, FLUX))
    refusal = choose_action(scene.propose(NODE, allowed=("alpha", "node")), NODE)
    assert (refusal.action, refusal.cause) == ("refuse", f"{installer} installed it with Helm")
    assert refusal.replaceable is is_replaceable
    assert choose_action(scene.propose(NODE, allowed=(FULL_NAME,)), NODE) == (TAKE_OVER if is_replaceable else refusal)


@cases(
    ("network", "adopted", "action"),
    {
        "adopted": (None, "alpha", "adopt"),
        "another is": (None, "beta", "refuse"),
        "another network's": ("other", "alpha", "refuse"),
    },
)
def test_the_release_of_an_adopted_organization_is_taken_over(network, adopted, action):
    scene = install_by(network)
    store_inventory(scene, change_organization(scene.network, adopted, state="existing"))
    assert choose(scene)[0] == action
    store_inventory(scene, None)
    assert choose(scene)[0] == "refuse"


@cases(
    ("network", "expected"),
    {
        "by hand": (None, ("upgrade", "it was upgraded without bevel-tui")),
        "by another network": ("other", ("refuse", "network other installed it with Helm")),
    },
)
def test_our_release_stays_ours_after_an_upgrade_without_labels(network, expected):
    scene = install_by("trade")
    scene.install(NODE, 2, marks={labels.NETWORK: network})
    assert choose(scene) == expected


INHERITED = ("upgrade", "network gone, which installed it, no longer exists")
NOT_INHERITED = ("refuse", "network gone installed it with Helm")


def drop_gateway(network):
    return network.model_copy(update={"gateway": network.gateway.model_copy(update={"type": "none"})})


@cases(
    ("installer", "status", "change", "expected"),
    {
        "we have used it": ("gone", "deployed", lambda network: network, INHERITED),
        "it has failed": ("gone", "failed", lambda network: network, ("repair", "its installation failed")),
        "no inventory": ("gone", "deployed", lambda _: None, NOT_INHERITED),
        "we had an existing gateway": ("gone", "deployed", use_existing_gateway, NOT_INHERITED),
        "we had none": ("gone", "deployed", drop_gateway, NOT_INHERITED),
        "another tool's": (
            None,
            "deployed",
            lambda network: network,
            ("refuse", "another tool installed it with Helm"),
        ),
    },
)
def test_a_gateway_is_inherited_from_a_network_that_shared_it(installer, status, change, expected):
    scene = install_by(installer, GATEWAY, status)
    store_inventory(scene, change(scene.network))
    assert choose(scene, GATEWAY) == expected


def test_a_gateway_that_a_neighbour_uses_is_inherited_without_an_inventory():
    scene = install_by("gone", GATEWAY)
    store_inventory(scene, None)
    shared = OtherNetworks({"east": (Neighbour("other", readable=False),)})
    assert choose(scene, GATEWAY, shared=shared) == INHERITED


@cases(
    ("objects", "cause"),
    {
        "kubectl": ([make_object(SERVICE)], "another tool created Service node"),
        "Argo CD": (
            [make_object(WORKLOAD, ARGO), make_object(SERVICE)],
            "Argo CD created StatefulSet node, Service node",
        ),
        "another release": (
            [add_helm_marks(make_object(ROLE), "other", "tools")],
            "Helm release other/tools created ClusterRole reader",
        ),
        "three": (
            list(map(make_object, (WORKLOAD, SERVICE, SETTINGS))),
            "another tool created StatefulSet node, Service node, ConfigMap settings",
        ),
        "all five": (
            list(map(make_object, (WORKLOAD, SERVICE, SETTINGS, ROLE, locate("Secret", "keys")))),
            "another tool created StatefulSet node, Service node, ConfigMap settings and 2 more objects",
        ),
        "being deleted": ([make_object(SERVICE, {"deletionTimestamp": NOON})], None),
        "created by us": ([make_object(SERVICE, {"labels": labels.network_labels("trade")})], None),
        "left by this release": ([add_helm_marks(make_object(SERVICE), "alpha-bes", "node")], None),
    },
)
def test_objects_without_a_helm_record_are_in_the_way(objects, cause):
    scene = Scene()
    scene.put(*objects)
    step = make_release("node", WORKLOAD, SERVICE, SETTINGS, ROLE, locate("Secret", "keys"))
    assert choose(scene, step) == (cause and ("refuse", cause))


def test_another_tools_uninstalled_release_is_not_in_the_way():
    scene = install_by(None, status="uninstalled")
    scene.delete(WORKLOAD, SERVICE, SETTINGS)
    assert choose(scene) is None


@pytest.mark.parametrize(("cluster", "is_refused"), [("east", False), ("west", True)])
def test_an_object_of_a_release_that_the_run_removes_from_this_cluster_is_not_in_the_way(cluster, is_refused):
    scene = Scene()
    scene.put(add_helm_marks(make_object(ROLE), "old", "node"))
    removed = make_release("node", cluster=cluster, namespace="old")
    assert bool(choose(scene, make_release("node", ROLE), removed=(removed,))) is is_refused


def test_complete_foreign_crds_are_reused():
    scene = Scene()
    scene.put(make_object(CRD), make_object(ROLE))
    reused = ("none", "another tool installed its CRDs; they are left unchanged")
    assert choose(scene, make_release("crds", CRD, ROLE)) == reused
    refused = ("refuse", "another tool created CustomResourceDefinition routes.example.test")
    assert choose(scene, make_release("crds", CRD, SERVICE)) == refused


def test_crds_and_namespaces_are_never_listed_but_other_cluster_wide_kinds_are():
    scene = Scene()
    listed = set()
    scene.replies[ObjectList] = lambda question: listed.add(question.kind) or ()
    assert choose(scene, make_release("crds", CRD, ROLE, SERVICE)) is None
    assert listed == {"ClusterRole"}


def test_objects_in_a_missing_namespace_are_not_read():
    scene = Scene()
    scene.put(make_object(ROLE))
    scene.model.failures["east", "Service"] = SILENCE
    step = make_release("node", locate("Service", "node", "new"), ROLE, namespace="new")
    assert choose(scene, step) == ("refuse", "another tool created ClusterRole reader")


def test_a_forbidden_read_is_left_to_the_check_of_permissions_but_silence_is_an_error():
    scene = Scene()
    scene.put(make_object(SERVICE))
    scene.model.failures["east", "Service"] = FORBIDDEN
    assert choose(scene) is None
    scene.model.failures["east", "Service"] = SILENCE
    with pytest.raises(NoAnswer):
        choose(scene)


@cases(
    ("step", "change", "expected"),
    {
        "listed organization": (NODE, lambda network: network, None),
        "no organization": (replace(NODE, organization=None), lambda network: network, None),
        "listed in another cluster": (replace(NODE, organization="beta"), lambda network: network, UNRECORDED),
        "no inventory": (NODE, lambda _: None, UNRECORDED),
        "our gateway": (GATEWAY, lambda network: network, None),
        "we had an existing gateway": (GATEWAY, use_existing_gateway, UNRECORDED),
    },
)
def test_a_running_workload_without_a_record_is_only_ours_if_the_inventory_covers_it(step, change, expected):
    scene = install_by("trade", step)
    scene.delete(locate_record(step))
    store_inventory(scene, change(scene.network))
    assert choose(scene, step) == expected


def test_leftovers_without_a_workload_need_no_inventory():
    scene = install_by("trade")
    scene.delete(locate_record(NODE), WORKLOAD)
    store_inventory(scene, None)
    assert choose(scene) is None


@cases(
    ("is_in_git", "is_stored", "cause"),
    {
        "Flux": (True, False, "Flux installed it with Helm"),
        "Flux's record": (
            True,
            True,
            "Flux installed it with Helm and stores the release record in Secrets in namespace flux",
        ),
        "a record": (
            False,
            True,
            "another tool installed it with Helm and stores the release record in Secrets in namespace flux",
        ),
    },
)
def test_a_workload_whose_record_is_elsewhere_is_refused(is_in_git, is_stored, cause):
    scene = install_by(None)
    if is_in_git:
        scene.change(WORKLOAD, ("metadata", "labels", FLUX_NAME), "ledger")
    if is_stored:
        scene.change(locate_record(NODE), "metadata.namespace", "flux")
    scene.delete(locate_record(NODE))
    assert choose(scene) == ("refuse", cause)


def test_a_second_gateway_is_refused_if_it_would_serve_the_same_routes():
    scene = Scene()
    run_gateway(scene)
    cause = "another gateway is running in namespace edge and would serve the same routes"
    assert (choose(scene, GATEWAY), choose(scene, NODE)) == (("refuse", cause), None)
    run_gateway(scene, "--ingress-class=other")
    assert choose(scene, GATEWAY) is None


ADOPT = (
    "To manage that network, generate a preset for it: bevel-tui adopt --context east. "
    "To deploy a second network, use a different name for the organization"
)
SETTING = "clusters[0].existing_gateway"


@cases(
    ("step", "is_exposed", "advice"),
    {
        "ledger chart": (replace(NODE, organization=None), None, ADOPT),
        "an organization's own chart": (replace(NODE, origin="own"), None, ADOPT),
        "external-dns": (
            replace(GATEWAY, id=external_dns_id("east")),
            None,
            "To use that external-dns instance, remove dns.external_dns from the preset",
        ),
        "unknown gateway": (
            GATEWAY,
            None,
            f"To use that gateway, set {SETTING} in the preset to the gateway's Service",
        ),
        "exposed gateway": (
            GATEWAY,
            True,
            f"To use that gateway, set {SETTING} in the preset to {{namespace: edge, service: public}}",
        ),
        "internal gateway": (
            GATEWAY,
            False,
            "No Service exposes edge/proxy externally. To use that gateway, create a Service of type LoadBalancer, "
            f"and set {SETTING} in the preset to that Service",
        ),
    },
)
def test_a_refusal_says_how_to_reuse_the_release(step, is_exposed, advice):
    scene = install_by(None, step)
    if is_exposed is not None:
        run_gateway(scene, is_exposed=is_exposed)
    assert choose_action(scene.propose(step), step).advice.text == advice


def test_a_gitops_tool_takes_over_upgrades_and_repairs_only():
    scene = install_by("trade")
    repairs = [TABLE[situation, "none"] for situation in ("different", "damaged", "same")]
    assert [defer_to_gitops(scene.observe(), NODE, repair) for repair in repairs] == repairs
    scene.put(make_object(SERVICE, FLUX))
    assert [defer_to_gitops(scene.observe(), NODE, repair) for repair in repairs] == [
        Repair("refuse", "Flux manages it: make this change in the Git repository that Flux syncs from"),
        Repair("none", "Flux manages and repairs it"),
        TABLE["same", "none"],
    ]


@cases(
    ("repair", "consent"),
    {
        "replaceable": (Repair("refuse", "", replaceable=True, advice=advise("Reuse it")), FULL_NAME),
        "not replaceable": (Repair("refuse", "", advice=advise("Reuse it")), ""),
        "adopted": (None, ""),
    },
)
def test_a_refused_release_refuses_the_run_unless_an_operation_is_in_progress(repair, consent):
    busy, edited = make_release("busy"), make_release("edited")
    decisions = {
        NODE.id: Decision("refuse", "it is theirs", repair=repair),
        busy.id: Decision("refuse", "it is busy", repair=TABLE["unknown", "none"]),
        edited.id: UPGRADE,
    }
    additions = check_foreign_releases(Scene().propose(NODE, busy, edited, decisions=decisions))
    effect = Effect(action="replace-release", subject=f"{FULL_NAME}: it is theirs", steps=(NODE.id,), name=consent)
    assert additions.gated_effects == [replace(effect, postscript=repair.advice) if repair else effect]


UNKNOWN = ManagingTool("another tool")


@cases(
    ("obj", "recorded", "expected"),
    {
        "Argo CD": (make_object(SERVICE, ARGO), True, ManagingTool("Argo CD", "ledger")),
        "Flux": (make_object(SERVICE, FLUX), True, ManagingTool("Flux", "ledger")),
        "plain Helm": (make_object(WORKLOAD), True, None),
        "applied without Helm": (make_object(SERVICE), False, UNKNOWN),
        "Helm's workload without a record": (
            add_helm_marks(make_object(WORKLOAD), "alpha-bes", "node"),
            False,
            UNKNOWN,
        ),
        "Helm's leftover": (add_helm_marks(make_object(SERVICE), "alpha-bes", "node"), False, None),
    },
)
def test_the_objects_show_which_tool_manages_a_release(obj, recorded, expected):
    assert applied_by(NODE, lambda ref: obj if ref.kind == obj["kind"] else None, recorded=recorded) == expected


CLEANING = {"settings": {"removeKeysOnDelete": True, "size": 1}, "removeGenesisOnDelete": {"enabled": True}}


def test_the_switches_of_the_cleanup_hooks_are_found_at_any_depth():
    paths = list(list_delete_on_uninstall_paths(CLEANING))
    assert paths == ["settings.removeKeysOnDelete", "removeGenesisOnDelete.enabled"]


@cases(
    ("tool", "values", "switch", "removal"),
    {
        "Flux": (
            ManagingTool("Flux", "ledger"),
            CLEANING,
            "set spec.uninstall.disableHooks to true in their HelmReleases",
            "their HelmReleases from the Git repository: ledger",
        ),
        "Argo CD": (
            ManagingTool("Argo CD", "ledger"),
            CLEANING,
            "set removeGenesisOnDelete.enabled, settings.removeKeysOnDelete to false in their values",
            "their Applications from the Git repository, or run: argocd app delete ledger",
        ),
        "unknown": (UNKNOWN, {}, "disable their pre-delete hooks", "the releases with that tool."),
    },
)
def test_the_instructions_for_a_removal_first_protect_the_keys(tool, values, switch, removal):
    found = [(replace(NODE, values=values), tool), (make_release("node", cluster="west"), tool)]
    program = {"another tool": "Another tool"}.get(tool.program, tool.program)
    assert describe_gitops_releases(found[:1], purge=True) == (
        f"{program} manages 1 release in east/alpha-bes. bevel-tui does not remove such releases. Remove {removal}",
    )
    assert describe_gitops_releases(found, purge=False) == (
        f"{program} manages 2 releases in east/alpha-bes, west/beta-bes. bevel-tui does not remove such releases. "
        f"To keep the keys and genesis, first {switch}, and wait until {tool.program} has applied the change. "
        f"Then remove {removal}",
    )
