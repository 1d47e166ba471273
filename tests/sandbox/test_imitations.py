"""On imitated clusters, the wizard's survey, `doctor`, `plan --diff`, `deploy` and `diagnose` report the same problem."""

import pytest
import yaml

from bevel_tui import api
from bevel_tui.api.evidence import examine_clusters
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.clusters.survey.doctor import check_kubeconfigs
from bevel_tui.diagnosis.finish import finish_finding
from bevel_tui.diagnosis.preflight.access import RENEW_CERTIFICATE, TRUST_SERVER
from bevel_tui.diagnosis.preflight.load_balancer import OMIT_GATEWAY
from bevel_tui.diagnosis.rules.api_access import report_missing_access
from bevel_tui.records.errors import BevelError
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.apiserver.errors import ApiRefusal
from bevel_tui.sandbox.imitations.catalogue import parse_imitation
from tests.sandbox.imitated_clusters import make_options, start, write_network


async def survey(sandbox):
    return {row.context: row async for row in api.look(str(sandbox.kubeconfig))}


async def list_refusals(network, sandbox):
    return [change.obstacle for change in await api.changes(network, make_options(sandbox)) if change.obstacle]


@pytest.mark.parametrize("text", ["k4s", "k3s:north"])
def test_an_unknown_imitation_or_context_is_a_usage_error(text):
    with pytest.raises(BevelError) as refused:
        parse_imitation(text, ["east"])
    assert refused.value.exit_code == 2


@pytest.mark.sandbox
async def test_a_default_k3s_is_refused_until_traefik_is_removed(tmp_path):
    network = write_network(tmp_path, "east")
    async with (
        start(tmp_path, ["k3s"], "east") as sandbox,
        await KubeClient.connect("east", str(sandbox.kubeconfig)) as client,
    ):
        (problem,) = (await survey(sandbox))["east"].problems
        *_, finished = [event async for event in api.deploy(network, make_options(sandbox))]
        # Unlike the survey, a deployment knows that the network has only one cluster.
        assert (finished.code, finished.remedy) == ("not-admitted", f"{problem.remedy} {OMIT_GATEWAY}")
        assert await client.get(ObjectRef("v1", "Namespace", "bevel-tui")) is None

        await client.delete(ObjectRef("v1", "Service", "traefik", "kube-system"))
        view = sandbox.runtime.world.sites["east"].view
        await view.until(["Pod"], lambda: not view.all("Pod", "kube-system") or None)
        assert await list_refusals(network, sandbox) == []


@pytest.mark.sandbox
async def test_doctor_reports_what_the_wizard_shows(tmp_path):
    network = write_network(tmp_path, "east", "west")
    imitations = ["no-load-balancer:east", "no-provisioner:east", "ipv6-only:east", "rke2:west"]
    async with start(tmp_path, imitations, "east", "west") as sandbox:
        rows = await survey(sandbox)
        answers = await examine_clusters(network, make_options(sandbox))
    assert [problem.code for problem in rows["east"].problems] == ["CLUSTER-IPV6", "PVC-PROV", "SVC-LBPEND"]
    assert {(answer.subject, answer.status, answer.remedy) for answer in answers} == {
        *(("east", "warning", problem.remedy) for problem in rows["east"].problems),
        ("west", "failed", rows["west"].problems[0].remedy),
    }


@pytest.mark.sandbox
async def test_the_capacity_of_a_cluster_without_nodes_is_unknown(tmp_path):
    async with start(tmp_path, ["empty-autopilot"], "east") as sandbox:
        row = (await survey(sandbox))["east"]
        answers = await examine_clusters(write_network(tmp_path, "east"), make_options(sandbox))
    assert (row.nodes, row.cpu, row.memory, row.problems) == (0, None, None, ())
    assert {answer.subject: answer.status for answer in answers} == {"east": "ok", "east nodes": "skipped"}


@pytest.mark.sandbox
async def test_two_contexts_of_one_cluster_are_refused_but_clones_are_not(tmp_path):
    network = write_network(tmp_path, "east", "west")
    async with start(tmp_path, ["same-cluster:west"], "east", "west") as sandbox:
        assert await list_refusals(network, sandbox) == ["CTX-SAME"]
    async with start(tmp_path, [], "east", "west") as sandbox:
        for cluster in sandbox.clusters.values():
            system = cluster.store.get("namespaces", None, "kube-system")
            cluster.store.put("namespaces", {**system, "metadata": {**system["metadata"], "uid": "cloned"}})
        answers = await examine_clusters(network, make_options(sandbox))
    assert {answer.subject: answer.status for answer in answers} == {"east": "ok", "west": "warning"}


@pytest.mark.sandbox
async def test_an_expired_client_certificate_has_one_remedy(tmp_path):
    network = write_network(tmp_path, "east")
    async with start(tmp_path, ["expired-certificate"], "east") as sandbox:
        row = (await survey(sandbox))["east"]
        with pytest.raises(BevelError) as refused:
            await list_refusals(network, sandbox)
        (failed,) = [answer for answer in check_kubeconfigs(str(sandbox.kubeconfig), {}) if answer.status == "failed"]
        snapshot = await api.snapshot([network], kubeconfig=str(sandbox.kubeconfig))
    (finding,) = map(finish_finding, report_missing_access(snapshot.clusters[0]))
    assert {row.remedy, refused.value.remedy, failed.remedy, finding.remedy} == {RENEW_CERTIFICATE}


@pytest.mark.sandbox
async def test_the_remedy_for_a_server_certificate_without_the_address_works(tmp_path):
    async with start(tmp_path, [], "east") as sandbox:
        kubeconfig = yaml.safe_load(sandbox.kubeconfig.read_text())
        rows = {}
        for name in ("k3s.example.test", "kubernetes"):
            kubeconfig["clusters"][0]["cluster"]["tls-server-name"] = name
            sandbox.kubeconfig.write_text(yaml.safe_dump(kubeconfig))
            rows[name] = (await survey(sandbox))["east"]
    assert (rows["k3s.example.test"].remedy, rows["kubernetes"].state) == (TRUST_SERVER, "reachable")


@pytest.mark.sandbox
async def test_forbidden_lists_lead_to_no_refusal(tmp_path):
    def forbid(request):
        if request.path in ("/api/v1/pods", "/api/v1/services") and "watch" not in request.query:
            raise ApiRefusal(403, "forbidden", reason="Forbidden")

    async with start(tmp_path, ["k3s"], "east") as sandbox:
        sandbox.clusters["east"].faults.append(forbid)
        assert await list_refusals(write_network(tmp_path, "east"), sandbox) == []
