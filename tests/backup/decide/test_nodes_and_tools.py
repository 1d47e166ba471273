"""Which claims belong to a node, and which tools would start it while a backup has it stopped."""

from dataclasses import replace

import pytest

from bevel_tui.backup.decide.restarting_tools import describe_how_to_pause, find_restarting_tool
from bevel_tui.backup.decide.volume_nodes import OrganizationLocation, list_volume_nodes
from bevel_tui.kubernetes_objects.argocd import TRACKING
from bevel_tui.plan.decide.decision import NOTHING
from bevel_tui.plan.observed.installed_values import FLUX_NAME
from bevel_tui.plan.observed.observed_state import UnknownKind
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.records.errors import Code
from bevel_tui.records.labels import STOPPED
from bevel_tui.records.objects import RELEASE_ANNOTATION, Workload
from tests.backup.backup_model import BackupModel, deploy, make_object

PLACE = OrganizationLocation("west", "bank", "bank-net")


def make_workload(name="peer", replicas=1, *, mounted=(), templates=("data",), security=None, **metadata):
    pod = {"volumes": [{"persistentVolumeClaim": {"claimName": claim}} for claim in mounted]}
    spec = {
        "replicas": replicas,
        "template": {"spec": pod | {"securityContext": security or {}}},
        "volumeClaimTemplates": [{"metadata": {"name": template}} for template in templates],
    }
    return Workload(make_object("StatefulSet", name, "bank-net", spec=spec, **metadata))


def make_node(*workloads, claims=()):
    (node,) = list_volume_nodes(PLACE, workloads, claims, ())
    return node


@pytest.mark.parametrize(
    ("workload", "existing", "expected"),
    [
        pytest.param(make_workload(replicas=2), [], ("data-peer-0", "data-peer-1"), id="one-for-each-pod"),
        pytest.param(make_workload(replicas=0), [], ("data-peer-0",), id="scaled-to-zero"),
        pytest.param(
            make_workload(templates=("data", "logs")),
            ["data-peer-3", "data-other-0"],
            ("data-peer-0", "logs-peer-0", "data-peer-3"),
            id="left-from-more-pods",
        ),
        pytest.param(make_workload(templates=(), mounted=["files"]), [], ("files",), id="named"),
    ],
)
def test_a_node_has_the_claims_that_it_should_have_and_those_that_exist(workload, existing, expected):
    assert make_node(workload, make_workload("without-volumes", templates=()), claims=existing).claims == expected


@pytest.mark.parametrize(
    ("replicas", "labels", "is_stopped", "is_left_stopped"),
    [(1, {}, False, False), (0, {}, True, False), (0, {STOPPED: "1"}, False, True), (0, {STOPPED: "0"}, True, False)],
)
def test_a_node_is_stopped_only_if_none_of_its_workloads_should_run(replicas, labels, is_stopped, is_left_stopped):
    release = {RELEASE_ANNOTATION: "member"}
    node = make_node(
        make_workload("database", 0, annotations=release),
        make_workload("node", replicas, labels=labels, annotations=release),
    )

    assert (node.release, node.is_stopped, node.is_left_stopped) == ("member", is_stopped, is_left_stopped)


def test_the_pod_that_may_run_as_root_is_the_model_for_the_copy():
    release = {RELEASE_ANNOTATION: "member"}
    node = make_node(
        make_workload("node", security={"runAsNonRoot": True}, annotations=release),
        make_workload("database", security={"runAsUser": 0}, annotations=release),
    )

    assert node.pod_spec["securityContext"] == {"runAsUser": 0}


@pytest.mark.parametrize(("decided", "count"), [(None, 1), (NOTHING, 0)], ids=["ours", "adopted"])
def test_the_plan_names_the_claims_of_an_uninstalled_release_unless_it_was_adopted(decided, count):
    (step,) = (one for one in select_releases(deploy("fabric").proposal.plan.steps) if one.release == "bank-ca")

    nodes = list_volume_nodes(PLACE, [], (), [replace(step, decided=decided)])

    expected = (("ca-server-db-pvc-fabric-ca-server-bank-ca-0",), True)
    assert [(node.claims, node.is_stopped) for node in nodes] == [expected] * count


ARGO = {"annotations": {TRACKING: "ledger:apps/StatefulSet:bank-net/peer"}}
ARGO_IN_NAMESPACE = {"annotations": {TRACKING: "tools_ledger:apps/StatefulSet:bank-net/peer"}}
ARGO_ELSEWHERE = {"annotations": {TRACKING: "other_ledger:apps/StatefulSet:bank-net/peer"}}
FLUX = {"labels": {FLUX_NAME: "ledger", "helm.toolkit.fluxcd.io/namespace": "tools"}}
SELF_HEAL = {"syncPolicy": {"automated": {"selfHeal": True}}}
DRIFT = {"driftDetection": {"mode": "enabled"}}


@pytest.mark.parametrize(
    ("metadata", "spec", "expected"),
    [
        (ARGO, SELF_HEAL, "Argo CD's Application ledger"),
        (ARGO_IN_NAMESPACE, SELF_HEAL, "Argo CD's Application tools/ledger"),
        (ARGO_ELSEWHERE, SELF_HEAL, ""),
        (ARGO, SELF_HEAL | {"ignoreDifferences": [{"kind": "StatefulSet"}]}, ""),
        (ARGO, {"syncPolicy": {"automated": {"selfHeal": True, "enabled": False}}}, ""),
        (ARGO, {"syncPolicy": {"automated": {"prune": True}}}, ""),
        (FLUX, DRIFT, "Flux's HelmRelease ledger"),
        (FLUX, DRIFT | {"suspend": True}, ""),
        (FLUX, {"driftDetection": {"mode": "enabled", "ignore": [{"paths": ["/spec/replicas"]}]}}, ""),
        (FLUX, {"driftDetection": {"mode": "warn"}}, ""),
        ({}, SELF_HEAL | DRIFT, ""),
    ],
)
def test_a_tool_is_named_only_if_it_certainly_corrects_the_replicas(metadata, spec, expected):
    model = BackupModel()
    for kind in ("Application", "HelmRelease"):
        model.put("west", make_object(kind, "another", "tools", spec={}))
        model.put("west", make_object(kind, "ledger", "tools", spec=spec))

    assert find_restarting_tool(model.look(), make_node(make_workload(**metadata))) == expected


def test_a_tool_that_was_uninstalled_starts_nothing():
    model = BackupModel()
    model.failures["west", "Application"] = UnknownKind(Code.STEP_FAILED, "Unknown kind.")

    assert find_restarting_tool(model.look(), make_node(make_workload(**ARGO))) == ""


@pytest.mark.parametrize(
    ("metadata", "command"),
    [
        (ARGO, "argocd app set ledger --sync-policy none"),
        (FLUX, "flux suspend helmrelease ledger -n tools --context west"),
        ({}, "kubectl --context west -n bank-net get statefulset peer --show-managed-fields -o yaml"),
    ],
)
def test_the_advice_ends_with_the_command_for_the_tool(metadata, command):
    assert describe_how_to_pause(make_node(make_workload(**metadata)), "west").partition(": ")[2] == command
