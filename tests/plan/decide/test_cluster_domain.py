"""New networks work with any cluster domain, existing ones keep their names, and a mismatch is refused before any change."""

from __future__ import annotations

import base64

import pytest

from bevel_tui import api
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.clusters.options import RunOptions
from bevel_tui.kubernetes_objects.cluster_dns import strip_service_suffix
from bevel_tui.network.defaults import assume_running
from bevel_tui.network.load import parse_stored
from bevel_tui.network.save import dump_record
from bevel_tui.network.wizard import questions
from bevel_tui.network.wizard.answers import Draft
from bevel_tui.plan.build import build
from bevel_tui.plan.decide.cluster_domain import check_cluster_domain, find_other_domain
from bevel_tui.plan.decide.obstacle import format_obstacle
from bevel_tui.plan.observed.observed_state import Forbidden
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.platforms.common.service_names import has_short_names
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.process import ClusterSpec, serve
from bevel_tui.sandbox.workloads.watch_cache import build_object
from tests.laws.cluster_model import ClusterModel
from tests.network.documents import build_network

CHAINCODE = {"name": "bonds", "external": {"image": "example.test/bonds:1"}}
NODES = {
    "besu": {"validators": 2, "members": 0},
    "fabric": {"orderers": 1, "peers": 1},
    "quorum": {"validators": 4, "members": 0},
    "corda": {"notaries": 1, "nodes": 1},
    "substrate": {"validators": 1},
    "indy": {"trustee": True, "stewards": 4},
}
OTHER_DOMAIN = ".:53 {\n  kubernetes lab.internal in-addr.arpa ip6.arpa {\n    pods insecure\n  }\n}"
ledgers = pytest.mark.parametrize("ledger", ["besu", "fabric"])


def make_preset(ledger, gateway="none", context="site", **settings):
    chaincodes = {"chaincodes": [CHAINCODE]} if ledger == "fabric" else {}
    domain = {} if gateway == "none" else {"domain": "site.example.test"}
    document = {
        "apiVersion": "bevel-tui/v1",
        "kind": "Network",
        "name": "harbour",
        "platform": {"type": ledger, **chaincodes, **settings},
        "gateway": {"type": gateway},
        "pods": {"size": "small"},
        "probe": {"retry": 0},
        "clusters": [{"name": "site", "context": context, **domain}],
        "organizations": [{"name": "port", "cluster": "site", ledger: NODES[ledger]}],
    }
    return build_network(document)


def make_world(**config_maps):
    model = ClusterModel()
    for name, text in config_maps.items():
        ref = ObjectRef("v1", "ConfigMap", name.replace("_", "-"), "kube-system")
        model.objects_in("site")[ref] = {
            "kind": "ConfigMap",
            "metadata": {"name": ref.name},
            "data": {"Corefile": text},
        }
    return model


def has_full_names(plan):
    releases = select_releases(plan.steps)
    packages = [base64.b64decode(step.values.get("global", {}).get("package", "")) for step in releases]
    return "cluster.local" in repr([[step.values for step in releases], packages, plan.endpoints])


def find_obstacles(model, preset):
    proposal = model.propose(preset)
    return check_cluster_domain(proposal, "site", select_releases(proposal.plan.steps))


@ledgers
@pytest.mark.parametrize("gateway", ["none", "haproxy"])
def test_a_new_network_has_no_name_with_the_cluster_domain(ledger, gateway):
    assert not has_full_names(build(make_preset(ledger, gateway)))


@ledgers
def test_an_export_keeps_full_names_unless_the_preset_chooses(ledger):
    assert has_full_names(build(assume_running(make_preset(ledger).model_copy(update={"defaults": 2026}))))
    assert not has_full_names(build(assume_running(make_preset(ledger, service_names="short"))))


@ledgers
def test_a_record_without_the_field_has_full_names(ledger):
    record = dump_record(make_preset(ledger, service_names="full"))
    assert not has_short_names(parse_stored(record, source="record"))
    record = record.replace("  service_names: full\n", "")
    assert "service_names" not in record and "defaults: 2026" in record
    assert not has_short_names(parse_stored(record, source="record"))
    assert has_short_names(parse_stored(dump_record(make_preset(ledger)), source="record"))


@ledgers
@pytest.mark.parametrize("names", ["short", "full"])
@pytest.mark.parametrize("state", ["running", "stopped", "restored", "without records"])
def test_an_existing_network_keeps_its_names(ledger, names, state):
    model, preset = ClusterModel(), make_preset(ledger)
    model.deploy(make_preset(ledger, service_names=names)).enforce()
    if state == "stopped":
        model.stop(preset)
    elif state == "restored":
        model.restore(preset, "site", "spare")
        preset = make_preset(ledger, context="spare")
    elif state == "without records":
        model.delete_records("site")
    assert has_full_names(model.propose(preset).plan) == (names == "full")


@pytest.mark.parametrize(
    ("ledger", "gateway", "settings", "is_refused"),
    [
        ("besu", "none", {}, True),
        ("besu", "haproxy", {}, False),
        ("fabric", "haproxy", {}, True),
        ("fabric", "none", {"chaincodes": []}, False),
    ],
)
def test_names_can_only_change_while_the_ledger_stores_none(ledger, gateway, settings, is_refused):
    model = ClusterModel()
    model.deploy(make_preset(ledger, gateway, service_names="full", **settings)).enforce()
    proposal = model.propose(make_preset(ledger, gateway, service_names="short", **settings))
    assert [effect.path for effect in proposal.effects if effect.is_guarded] == ["platform.service_names"] * is_refused


@pytest.mark.parametrize(
    ("config_maps", "domain"),
    [
        ({}, None),
        ({"coredns": OTHER_DOMAIN}, "lab.internal"),
        ({"coredns": f"# was cluster.local\n{OTHER_DOMAIN}"}, "lab.internal"),
        ({"rke2_coredns_rke2_coredns": OTHER_DOMAIN}, "lab.internal"),
        ({"coredns": OTHER_DOMAIN.replace("lab.internal", "lab.internal cluster.local")}, None),
        ({"coredns": OTHER_DOMAIN.replace("lab.internal", "{$DOMAIN}")}, None),
        (
            {"coredns": OTHER_DOMAIN, "coredns_custom": r"rewrite name regex (.*)\.cluster\.local {1}.lab.internal"},
            None,
        ),
    ],
)
def test_the_domain_is_read_from_coredns(config_maps, domain):
    found = make_world(**config_maps).evaluate(lambda running: find_other_domain(running, "site"), make_preset("besu"))
    assert found == domain


def test_a_forbidden_read_of_the_domain_refuses_nothing():
    model = make_world(coredns=OTHER_DOMAIN)
    model.failures["site", "ConfigMap"] = Forbidden(Code.ACCESS_DENIED, "Forbidden.")
    assert model.evaluate(lambda running: find_other_domain(running, "site"), make_preset("besu")) is None


@pytest.mark.parametrize(
    ("ledger", "gateway", "is_refused"),
    [
        *((ledger, "none", True) for ledger in ("quorum", "corda", "substrate")),
        *((ledger, "ambassador", False) for ledger in ("quorum", "corda", "substrate", "indy")),
        *((ledger, "none", False) for ledger in ("besu", "fabric")),
    ],
)
def test_only_ledgers_that_need_the_default_domain_are_refused(ledger, gateway, is_refused):
    obstacles = find_obstacles(make_world(coredns=OTHER_DOMAIN), make_preset(ledger, gateway))
    assert [obstacle.is_certain for obstacle in obstacles] == [True] * is_refused


def test_the_remedy_offers_short_names_only_where_they_are_possible():
    model = make_world(coredns=OTHER_DOMAIN)
    (new,) = find_obstacles(model, make_preset("besu", service_names="full"))
    assert format_obstacle(new) == (
        "the cluster domain is lab.internal, but the addresses of the nodes contain names that end in cluster.local "
        "[POD-RESOLVE]. Set `platform.service_names: short` in the preset."
    )
    model.deploy(make_preset("besu", service_names="full"))
    (running,) = find_obstacles(model, make_preset("besu"))
    model.stop(make_preset("besu"))
    (stopped,) = find_obstacles(model, make_preset("besu"))
    assert (running.is_certain, stopped.is_certain) == (False, True)
    assert stopped.remedy == running.remedy != new.remedy


@pytest.mark.parametrize("host", ["db.shop", "db.shop.svc", "db.shop.svc.cluster.local.", "db.shop.svc.lab.internal"])
def test_any_cluster_domain_is_stripped(host):
    assert strip_service_suffix(host) == "db.shop"


async def deploy(preset, sandbox):
    options = RunOptions(kubeconfig=str(sandbox.kubeconfig), journal=False)
    return [event async for event in api.deploy(preset, options)][-1]


@pytest.mark.sandbox
async def test_full_names_fail_with_another_domain_and_are_not_restored_there(tmp_path):
    clusters, preset = [ClusterSpec("site"), ClusterSpec("spare")], make_preset("besu", service_names="full")
    async with serve(clusters, speed=50, state_dir=tmp_path, imitations=["other-domain:spare"]) as sandbox:
        assert (await deploy(preset, sandbox)).exit_code == 0
        (backup,) = await api.take_backup(preset, kubeconfig=str(sandbox.kubeconfig))
        with pytest.raises(BevelError) as refusal:
            await api.restore_backup(backup, "spare", kubeconfig=str(sandbox.kubeconfig))
        assert refusal.value.code == Code.NOT_ADMITTED

        async with await KubeClient.connect("site", str(sandbox.kubeconfig)) as client:
            await client.apply(build_object("ConfigMap", "kube-system", "coredns", data={"Corefile": OTHER_DOMAIN}))
        options = RunOptions(kubeconfig=str(sandbox.kubeconfig), journal=False, vantage="clusters")
        events = [event async for event in api.check(preset, options)]
    assert events[-1].exit_code == 5
    assert "CoreDNS serves the cluster domain cluster.local" in repr(events)


@ledgers
def test_the_wizard_states_short_names_without_listing_them(ledger):
    draft = Draft()
    draft.set(("platform", "type"), ledger)
    assert draft.document()["platform"]["service_names"] == "short"
    assert questions.unasked(draft) == ()
