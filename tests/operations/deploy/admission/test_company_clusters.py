"""Policies about namespaces, service meshes, and the load balancers of EKS."""

from __future__ import annotations

import json
import shlex

import pytest
import yaml

from bevel_tui import api
from bevel_tui.api.evidence import examine_clusters
from bevel_tui.clusters import mesh_sidecars
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.clusters.options import RunOptions
from bevel_tui.diagnosis.messages.admission_refusals import explain_refusal, find_refusal
from bevel_tui.network.rules.load_balancers import AWS_INTERNAL, AWS_SCHEME, AWS_TARGETS, NO_CLIENT_IP_PRESERVATION
from bevel_tui.operations.deploy.admission.cloud_provider import ApiServer, ApiServerOf, check_cloud_provider
from bevel_tui.operations.deploy.admission.new_namespaces import NamespaceDryRun, format_create_command
from bevel_tui.operations.deploy.admission.planned_workloads import PlannedRelease
from bevel_tui.plan.build import build
from bevel_tui.plan.chart_manifests import manifests
from bevel_tui.plan.observed.observed_state import ObjectList, ObservedState
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import ReleaseStep
from bevel_tui.sandbox.apiserver.errors import ApiRefusal
from bevel_tui.sandbox.process import ClusterSpec, serve
from tests.operations.deploy.single_validator import deploy, list_running_pods, make_network
from tests.platforms.networks import besu, corda, fabric, indy, quorum, substrate

JOB = {
    "metadata": {"name": "count", "namespace": "one-bes"},
    "spec": {"template": {"spec": {"containers": [{"name": "count", "image": "count:1"}]}}},
}


@pytest.fixture
async def site(tmp_path):
    async with (
        serve([ClusterSpec("east")], speed=50, state_dir=tmp_path) as running,
        await KubeClient.connect("east", str(running.kubeconfig)) as client,
    ):
        yield client, str(running.kubeconfig), running.clusters["east"].api.plugins


async def create_namespace(client, **metadata):
    await client.create({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "one-bes", **metadata}})


def read_document(remedy):
    return json.loads(shlex.split(remedy[remedy.index("echo ") :])[1])


@pytest.mark.sandbox
async def test_remedy_for_refused_namespaces_lets_the_run_succeed(site):
    client, kubeconfig, plugins = site

    def demand_label(kind, obj):
        if kind.kind == "Namespace" and "cost-centre" not in KubeObject(obj).labels:
            raise ApiRefusal(
                403, 'admission webhook "g" denied the request: [ns] you must provide labels: {"cost-centre"}'
            )

    plugins.append(demand_label)
    before = await client.list("v1", "Namespace")
    refused = await deploy(make_network(), kubeconfig)
    assert refused.code == "not-admitted" and await client.list("v1", "Namespace") == before
    for namespace in read_document(refused.remedy)["items"]:
        await client.create(namespace)
    assert (await deploy(make_network(), kubeconfig)).exit_code == 0


@pytest.mark.sandbox
async def test_only_general_refusals_in_the_default_namespace_count(site):
    _, kubeconfig, plugins = site
    reasons = []

    def refuse(kind, obj):
        if kind.kind == "Pod" and obj["metadata"]["namespace"] == "default":
            raise ApiRefusal(403, f'admission webhook "g" denied the request: {reasons[-1]}')

    plugins.append(refuse)
    for reason, statuses in (("[a] the default namespace is not allowed", []), ("[b] no probes", ["warning"])):
        reasons.append(reason)
        answers = await examine_clusters(make_network(), RunOptions(kubeconfig=kubeconfig, journal=False))
        assert [answer.status for answer in answers if "[WH-DENIED]" in answer.summary] == statuses


@pytest.mark.parametrize(
    ("message", "part", "keys"),
    [
        (
            "the label is required. rule a failed at path /metadata/labels/example.com~1team/",
            "labels",
            ["example.com/team"],
        ),
        ('you must provide labels: {"owner", "tier"}', "labels", ["owner", "tier"]),
        ('you must provide annotation(s): {"contact"}', "annotations", ["contact"]),
        ("All namespaces must have an `owner` label", "labels", ["owner"]),
        ("some labels are missing", "labels", ["KEY"]),
    ],
)
def test_command_names_the_keys_that_a_policy_demands(message, part, keys):
    (namespace,) = read_document(format_create_command("c", [NamespaceDryRun("east", "n", ())], message))["items"]
    assert list(namespace["metadata"][part]) == keys


@pytest.mark.sandbox
@pytest.mark.parametrize(
    ("marks", "defaults"),
    [({"labels": {"istio-injection": "enabled"}}, 2026), ({"annotations": {"linkerd.io/inject": "enabled"}}, 2024)],
)
async def test_jobs_finish_in_a_mesh_and_nodes_stay_in_it(site, marks, defaults):
    client, kubeconfig, _ = site
    await create_namespace(client, **marks)
    network = make_network(defaults=defaults)
    assert (await deploy(network, kubeconfig)).exit_code == 0
    (node,) = [pod for pod in await client.list("v1", "Pod", "one-bes") if pod["status"]["phase"] == "Running"]
    assert node["spec"]["containers"][-1]["name"] in ("istio-proxy", "linkerd-proxy")
    changes = await api.changes(network, RunOptions(kubeconfig=kubeconfig, journal=False))
    assert {change.action for change in changes} <= {"none", "check"}
    assert await list_running_pods(client) == {node["metadata"]["uid"]}


@pytest.mark.sandbox
async def test_job_stays_in_a_mesh_with_native_sidecars(site):
    client, _, plugins = site
    await create_namespace(client)
    assert await mesh_sidecars.choose_marks(client, JOB) == {}
    native_by_default = []

    def inject(kind, pod):
        if kind.kind == "Pod":
            is_native = native_by_default or "sidecar.istio.io/nativeSidecar" in KubeObject(pod).annotations
            proxy = {"name": "istio-proxy", "image": "proxy:1", **({"restartPolicy": "Always"} if is_native else {})}
            pod["spec"].setdefault("initContainers" if is_native else "containers", []).append(proxy)

    plugins.append(inject)
    assert await mesh_sidecars.choose_marks(client, JOB) == mesh_sidecars.NATIVE
    native_by_default.append(True)
    assert await mesh_sidecars.choose_marks(client, JOB) == {}


@pytest.mark.sandbox
@pytest.mark.parametrize("make", [besu, quorum, fabric, indy, corda, substrate])
async def test_every_job_of_every_ledger_leaves_the_mesh(site, make):
    client, _, _ = site
    steps = [step for step in build(make()).steps if isinstance(step, ReleaseStep)]
    for name in {step.namespace for step in steps}:
        await create_namespace(client, name=name, labels={"istio-injection": "enabled"})
    marked = [await mesh_sidecars.adapt_release_to_mesh(client, step) for step in steps]
    workloads = [obj for step in marked for obj in manifests(step) if "template" in obj.get("spec", {})]
    outside = [
        obj for obj in workloads if KubeObject(obj["spec"]["template"]).labels.get("sidecar.istio.io/inject") == "false"
    ]
    assert outside and outside == [obj for obj in workloads if obj["kind"] == "Job"]


@pytest.mark.parametrize(
    "message",
    [
        'admission webhook "g" denied the request: [limits] container <linkerd-proxy> has no memory limit',
        'violates PodSecurity "baseline:latest": non-default capabilities (container "istio-init" must not include "NET_ADMIN")',
    ],
)
def test_refused_sidecar_is_not_blamed_on_the_preset(message):
    remedy = explain_refusal(find_refusal(message), message, "one-bes").remedy.text
    assert "injector" in remedy and "pods.resources" not in remedy


def judge_empty_cluster(server, *, is_new=True, **fields):
    cluster = {"name": "east", "context": "east", "domain": "east.harbour.org", **fields}
    network = besu(
        "haproxy", clusters=[cluster], organizations=[{"name": "a", "cluster": "east", "besu": {"validators": 1}}]
    )
    releases = [PlannedRelease(s, is_new, s.id, ()) for s in build(network).steps if isinstance(s, ReleaseStep)]
    running = ObservedState("net", answers={ApiServerOf("east"): server, ObjectList("east", "v1", "Node"): ()})
    return check_cloud_provider(running, network, releases)


EKS = ApiServer("v1.34.1-eks-3cfe0ce")
INTERNAL_NLB = {AWS_INTERNAL: "true", "service.beta.kubernetes.io/aws-load-balancer-type": "nlb"}


@pytest.mark.parametrize(
    ("server", "fields", "codes"),
    [
        (EKS, {}, ["balancer-scheme"]),
        (EKS, {"is_new": False}, []),
        (EKS, {"provider": "aws"}, []),
        (EKS, {"gateway_annotations": {AWS_SCHEME: "internal"}}, []),
        (EKS, {"gateway_annotations": INTERNAL_NLB}, ["path-hairpin"]),
        (EKS, {"gateway_annotations": {**INTERNAL_NLB, AWS_TARGETS: NO_CLIENT_IP_PRESERVATION}}, []),
        (
            ApiServer(EKS.version, groups=frozenset({"elbv2.k8s.aws"})),
            {"gateway_annotations": {AWS_SCHEME: "internal"}},
            ["path-hairpin"],
        ),
        (EKS, {"existing_gateway": {"namespace": "edge", "service": "in"}}, []),
        (EKS, {"domain": "auto", "provider": "aws"}, ["DNS-ZONE"]),
        (ApiServer("v1.34.1"), {"domain": "auto", "provider": "aws"}, ["DNS-ZONE"]),
        (ApiServer("v1.34.1-gke.1"), {}, []),
    ],
)
def test_eks_without_nodes_is_judged_before_the_first_change(server, fields, codes):
    assert [problem.code for problem in judge_empty_cluster(server, **fields)] == codes


@pytest.mark.parametrize(
    ("groups", "outcome"), [((), "will make it public"), (("elbv2.k8s.aws",), "makes it internal by default")]
)
def test_warning_names_the_scheme_of_the_clusters_controller(groups, outcome):
    server = ApiServer(EKS.version, groups=frozenset(groups))
    (problem,) = judge_empty_cluster(server)
    assert outcome in problem.cause
    assert problem.severity == "warning"
    fields_for_internal = yaml.safe_load(problem.remedy.split("`")[3])
    assert judge_empty_cluster(server, **fields_for_internal) == []
