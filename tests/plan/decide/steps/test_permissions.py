"""A run is rejected before its first change for missing permissions, missing DNS credentials or an admission policy."""

from __future__ import annotations

import functools
from dataclasses import replace

import pytest

from bevel_tui.plan.decide.decision import NOTHING
from bevel_tui.plan.decide.proposal import Additions
from bevel_tui.plan.decide.steps import external_dns_credentials
from bevel_tui.plan.decide.steps.admission import AdmissionTrial, check_admission
from bevel_tui.plan.decide.steps.permissions import check_deploy_permissions, needed_permissions
from bevel_tui.plan.observed.rbac import MissingPermissions, Permission
from bevel_tui.platforms.common.step_ids import external_dns_id
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.labels import HOME
from bevel_tui.records.network import ExistingGateway, Storage, Vault
from bevel_tui.records.problem import Problem
from bevel_tui.records.steps import (
    AddressStep,
    CheckStep,
    DnsStep,
    KeysStep,
    NamespaceStep,
    ObjectRef,
    PasswordsStep,
    SecretStep,
)
from tests.laws.cluster_model import plan_network
from tests.plan.decide.steps.step_scenes import (
    FORBIDDEN,
    INSTALL,
    NODE,
    REFUSE,
    UNREADY,
    Scene,
    cases,
    change_organization,
    edit,
    locate,
    make_object,
    make_release,
)

WRITE = {"get", "list", "create", "patch", "delete"}
WATCH = {"get", "list", "watch"}
PLACE = {"id": "step", "cluster": "east", "namespace": "alpha-bes"}
GATEWAY = AddressStep(id="address", cluster="east", service=locate("Service", "gateway", "edge"))
DNS = DnsStep(id="dns", cluster="east", domain="test", address_step="address", mode="external-dns")
NAMESPACE = NamespaceStep(**PLACE)


def map_verbs(changing, *others):
    """Return the verbs for each (namespace, group, resource) in cluster east, except for those of the records."""
    needs = needed_permissions([*others, *changing], {step.id: INSTALL for step in changing})
    assert needs.keys() == {"east"}
    verbs = {}
    for need in needs["east"]:
        if need.namespace != HOME:
            verbs.setdefault((need.namespace, need.group, need.resource), set()).add(need.verb)
    return verbs


@cases(
    ("step", "expected"),
    {
        "namespace": (NAMESPACE, {(None, "", "namespaces"): {"create"}}),
        "Secret": (SecretStep(**PLACE, name="a"), {("alpha-bes", "", "secrets"): {"get", "create", "update"}}),
        "keys": (KeysStep(**PLACE, name="a", keys="node"), {("alpha-bes", "", "secrets"): {"get", "create"}}),
        "passwords": (
            PasswordsStep(**PLACE, name="a", passwords=()),
            {("alpha-bes", "", "secrets"): {"get", "create", "update"}},
        ),
        "DNS": (DNS, {}),
    },
)
def test_only_a_step_that_changes_needs_permissions(step, expected):
    assert map_verbs([step], make_release("unchanged", cluster="west")) == expected


def test_a_release_needs_to_write_its_objects_and_to_watch_its_namespace():
    step = make_release(
        "node",
        ObjectRef("networking.k8s.io/v1", "NetworkPolicy", "node", "alpha-bes"),
        locate("ClusterRole", "node"),
        ObjectRef("example.test/v1", "Widget", "node", "alpha-bes"),
    )
    assert map_verbs([step]) == {
        ("alpha-bes", "networking.k8s.io", "networkpolicies"): WRITE,
        (None, "rbac.authorization.k8s.io", "clusterroles"): WRITE,
        ("alpha-bes", "example.test", "widgets"): WRITE,
        ("alpha-bes", "", "secrets"): WRITE | WATCH | {"update"},
        ("alpha-bes", "", "pods/log"): {"get"},
        ("alpha-bes", "batch", "jobs"): WATCH,
        ("alpha-bes", "apps", "statefulsets"): WATCH,
        **{("alpha-bes", "", name): WATCH for name in ("pods", "events", "persistentvolumeclaims", "configmaps")},
    }


def test_a_user_needs_what_a_releases_roles_grant_except_for_a_gateways():
    scene = Scene()
    assert map_verbs([scene.step("east/alpha-bes/genesis")])["alpha-bes", "", "services"] == {"get", "list"}
    gateway, endpoints = scene.step("east/gateway"), ("ingress-controller", "", "endpoints")
    assert endpoints not in map_verbs([gateway])
    # the rules of its ClusterRole don't count either way
    assert map_verbs([replace(gateway, origin="own")])[endpoints] == {"get", "create", "update"}


@cases(
    ("gateway", "dns", "expected"),
    {
        "its address": (GATEWAY, replace(DNS, mode="manual"), WATCH),
        "its annotation too": (GATEWAY, DNS, WATCH | {"update"}),
        "a stated address": (replace(GATEWAY, address="192.0.2.1"), DNS, {"get", "update"}),
        "another operator's": (replace(GATEWAY, managed=False), DNS, None),
        "in a cluster that does not change": (replace(GATEWAY, cluster="west"), DNS, None),
    },
)
def test_the_gateways_service_is_read_and_annotated(gateway, dns, expected):
    assert map_verbs([NAMESPACE, dns], gateway).get(("edge", "", "services")) == expected


def deny(*permissions, cluster="east"):
    scene = Scene()
    scene.replies[MissingPermissions] = lambda question: permissions if question.cluster == cluster else ()
    return scene


GENERATE = "Generate the roles and ask the cluster administrator to apply them: "
STORAGE, ROLES, BINDINGS = (
    Permission(None, "", name, "create") for name in ("storageclasses", "clusterroles", "clusterrolebindings")
)
SERVICES = Permission("edge", "", "services", "get")
EXISTING = ExistingGateway(namespace="edge", service="edge")
VAULT = Vault(address="https://vault.test", token={"env": "TOKEN"})


def test_missing_permissions_reject_the_run():
    steps = (NODE, make_release("node", cluster="west"))
    proposal = deny(SERVICES).propose(*steps, decisions={step.id: INSTALL for step in steps})
    error = check_deploy_permissions(proposal).rejection
    assert (error.code, error.details) == (Code.ACCESS_DENIED, ("cluster east: namespace edge: get services",))
    assert error.remedy == f"{GENERATE}bevel-tui doctor FILE --roles east > east-roles.yaml"


@cases(
    ("denied", "cluster", "vault", "hint"),
    {
        "StorageClass": (
            [STORAGE],
            {"storage": Storage(provisioner="csi")},
            None,
            "With clusters[].storage.class instead of a provisioner, a new network creates no StorageClass. ",
        ),
        "no provisioner": ([STORAGE], {}, None, ""),
        "something else": ([SERVICES], {"storage": Storage(provisioner="csi")}, VAULT, ""),
        "ClusterRole": ([ROLES], {}, None, "With clusters[].existing_gateway, no gateway is installed. "),
        "in a namespace": ([Permission("edge", "", "clusterroles", "create")], {}, None, ""),
        "an existing gateway already": ([ROLES], {"existing_gateway": EXISTING}, None, ""),
        "Vault": (
            [BINDINGS],
            {},
            VAULT,
            "With vault.auth_delegator: existing, no ClusterRoleBinding is created for Vault. ",
        ),
        "no Vault": ([BINDINGS], {}, None, ""),
        "an existing binding": ([BINDINGS], {}, VAULT.model_copy(update={"auth_delegator": "existing"}), ""),
        "Service": (
            [STORAGE, SERVICES],
            {"existing_gateway": EXISTING},
            None,
            "With clusters[].existing_gateway.address, the gateway's Service is not read. ",
        ),
        "a stated address": (
            [SERVICES],
            {"existing_gateway": EXISTING.model_copy(update={"address": "192.0.2.1"})},
            None,
            "",
        ),
        "the network leaves the cluster": ([ROLES], {"name": "other"}, None, ""),
    },
)
def test_the_remedy_names_a_setting_that_would_avoid_the_permission(denied, cluster, vault, hint):
    scene = deny(*denied)
    east, *others = scene.network.clusters
    scene.network = scene.network.model_copy(
        update={"clusters": (*others, east.model_copy(update=cluster)), "vault": vault}
    )
    remedy = check_deploy_permissions(scene.propose(NODE, decisions={NODE.id: INSTALL})).rejection.remedy
    assert remedy.partition(GENERATE)[0] == hint


@cases(
    ("decision", "checks_inside", "has_probes", "is_managed", "has_organization", "is_announced"),
    {
        "forbidden": (INSTALL, True, True, True, True, True),
        "nothing changes": (NOTHING, True, True, True, True, False),
        "no checks": (INSTALL, False, True, True, True, False),
        "no probe pods": (INSTALL, True, False, True, True, False),
        "another operator's check": (INSTALL, True, True, False, True, False),
        "no namespace there": (INSTALL, True, True, True, False, False),
    },
)
def test_a_forbidden_probe_pod_is_only_a_notice(
    decision, checks_inside, has_probes, is_managed, has_organization, is_announced
):
    scene = deny(Permission("beta-bes", "batch", "jobs", "create"), cluster="west")
    network = change_organization(scene.network, "beta", managed=has_organization)
    scene.network = network.model_copy(update={"probe": network.probe.model_copy(update={"pods": has_probes})})
    steps = (
        NODE,
        make_release("unchanged", cluster="west"),
        CheckStep(id="east", cluster="east"),
        CheckStep(id="west", cluster="west", managed=is_managed),
    )
    additions = check_deploy_permissions(
        scene.propose(*steps, decisions={NODE.id: decision}, checks_inside=checks_inside)
    )
    text = (
        "bevel-tui will not test connections from inside cluster west, because you do not have "
        "permission to start a pod there (namespace beta-bes: create jobs.batch)."
    )
    assert (additions.rejection, [notice.text for notice in additions.notices]) == (None, [text] * is_announced)


def admit(answer, scope="execution"):
    scene = Scene()
    scene.replies[AdmissionTrial] = lambda _: answer
    return check_admission(scene.propose(scope=scope))


def test_only_a_certain_obstacle_rejects_the_run():
    doubt = Problem("it may be too large", "Raise the quota.", code="quota", severity="warning", cluster="west")
    root = Problem("it runs as root", "Relax the policy.", code="policy", cluster="east")
    image = Problem("its image is unsigned", "Sign it.", code="image", cluster="west")
    warning = ("warning", "west", "it may be too large [quota]. Raise the quota.")
    assert admit([doubt]).rejection is None

    additions = admit([root, doubt, image, root])
    assert [(notice.level, notice.cluster, notice.text) for notice in additions.notices] == [warning]
    assert additions.rejection.remedy == "Relax the policy.\nSign it."
    assert additions.rejection.details == (
        "cluster east: it runs as root (and 1 more like it) [policy]",
        "cluster west: its image is unsigned [image]",
    )


def test_a_failed_trial_rejects_a_run_and_is_an_error_in_a_preview():
    assert admit(FORBIDDEN) == Additions(rejection=FORBIDDEN)
    with pytest.raises(BevelError):
        admit(FORBIDDEN, "preview")


@functools.cache
def plan_external_dns():
    settings = {
        "mode": "external-dns",
        "external_dns": {"provider": "cloudflare", "zone": "trade.test", "credentials": "dns"},
    }
    return plan_network(edit(Scene().network, ("dns", settings))).step(external_dns_id("east"))


@cases(
    ("decision", "data", "problem"),
    {
        "missing": (INSTALL, None, "does not exist"),
        "no key": (INSTALL, {"other": "eA=="}, "has no key token"),
        "complete": (INSTALL, {"token": "eA=="}, None),
        "its pod does not start": (UNREADY, None, "does not exist"),
        "changed although ready": (replace(INSTALL, ready=True), None, "does not exist"),
        "running": (NOTHING, None, None),
        "refused": (replace(REFUSE, ready=False), None, None),
    },
)
def test_external_dns_needs_its_credentials_before_it_starts(decision, data, problem):
    scene, step = Scene(), plan_external_dns()
    if data:
        scene.put(make_object(locate("Secret", "dns", step.namespace), data=data))
    proposal = scene.propose(NODE, step, decisions={NODE.id: INSTALL, step.id: decision})
    error = external_dns_credentials.check_dns_credentials(proposal).rejection
    assert (error and error.details) == (problem and (f"Secret external-dns/dns {problem} in cluster east",))


def test_the_command_for_the_credentials_creates_a_missing_namespace_first():
    scene, step = Scene(), plan_external_dns()

    def render_command():
        (missing,) = external_dns_credentials.find(scene.propose(step, decisions={step.id: INSTALL}))
        return missing.command.render()

    create = "kubectl --context east -n external-dns create secret generic dns --from-file=token"
    assert render_command() == f"kubectl --context east create namespace external-dns && {create}"
    scene.put(make_object(locate("Namespace", step.namespace, None)))
    assert render_command() == create
