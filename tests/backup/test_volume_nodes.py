"""Which claims a backup of volumes must contain, for running and stopped nodes."""

from __future__ import annotations

import pytest

from bevel_tui import api
from bevel_tui.backup.decide.decide_volumes import find_unsaveable_claims
from bevel_tui.backup.decide.volume_nodes import OrganizationLocation, list_volume_nodes
from bevel_tui.operations.volumes.volume_pod import build_job
from bevel_tui.plan.build import build
from bevel_tui.plan.chart_manifests import manifests
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.records.labels import STOPPED, UNFINISHED
from bevel_tui.records.objects import KubeObject, Workload

PLACE = OrganizationLocation("east", "org", "default")
BOUND = {"metadata": {"name": "any"}, "status": {"phase": "Bound"}}


def make_workload(name, *, replicas=1, templates=(), claims=(), labels=None, security=None, release=None):
    volumes = [{"name": claim, "persistentVolumeClaim": {"claimName": claim}} for claim in claims]
    annotations = {"meta.helm.sh/release-name": release or name}
    return Workload(
        {
            "kind": "StatefulSet" if templates else "Deployment",
            "metadata": {"name": name, "labels": labels or {}, "annotations": annotations},
            "spec": {
                "replicas": replicas,
                "template": {"spec": {"volumes": volumes, "securityContext": security or {}}},
                "volumeClaimTemplates": [{"metadata": {"name": template}} for template in templates],
            },
        }
    )


def test_releases_without_volumes_keep_running():
    nodes = list_volume_nodes(PLACE, [make_workload("chaincode"), make_workload("cli", claims=["files"])], (), ())
    assert [(node.release, node.claims) for node in nodes] == [("cli", ("files",))]


def test_node_scaled_to_zero_has_all_its_claims():
    existing = {"data-peer-1", "data-other-peer-0", "shop"}
    (node,) = list_volume_nodes(PLACE, [make_workload("peer", replicas=0, templates=["data"])], existing, ())
    assert node.claims == ("data-peer-0", "data-peer-1")
    assert node.is_stopped and not node.is_left_stopped


def test_node_that_a_backup_stopped_is_to_run_again():
    workload = make_workload("peer", replicas=0, templates=["data"], labels={STOPPED: "1"})
    (node,) = list_volume_nodes(PLACE, [workload], (), ())
    assert node.is_left_stopped and not node.is_stopped


def test_copying_pod_is_root_if_one_workload_of_the_node_is():
    node = make_workload("node", templates=["data"], security={"runAsNonRoot": True}, release="member")
    database = make_workload("database", templates=["data"], security={"runAsUser": 0}, release="member")
    (member,) = list_volume_nodes(PLACE, [node, database], (), ())
    assert member.pod_spec["securityContext"] == {"runAsUser": 0}


@pytest.mark.parametrize("platform", ["fabric", "besu", "quorum", "indy", "corda", "corda-enterprise", "substrate"])
def test_stopped_network_has_the_claims_and_copying_pods_of_the_running_one(platform):
    network = api.load(f"{platform}-one-cluster")
    releases = select_releases(build(network).steps, network.organizations[-1].name)
    live = [
        Workload({**obj, "metadata": {**obj["metadata"], "annotations": {"meta.helm.sh/release-name": step.release}}})
        for step in releases
        for obj in manifests(step)
        if obj["kind"] in {"StatefulSet", "Deployment"}
    ]
    running = list_volume_nodes(PLACE, live, (), releases)
    stopped = list_volume_nodes(PLACE, [], (), releases)

    def list_jobs(nodes):
        cluster = network.clusters[0].name
        return [build_job(node.release, cluster, "default", network, node.claims, node.pod_spec) for node in nodes]

    assert running and list_jobs(stopped) == list_jobs(running)
    assert all(node.is_stopped for node in stopped) and not any(node.is_stopped for node in running)


@pytest.mark.parametrize(
    ("claim", "sentence"),
    [
        ({}, "PersistentVolumeClaim default/state is missing."),
        ({**BOUND, "status": {"phase": "Lost"}}, "PersistentVolumeClaim default/state is not bound to a volume."),
        (
            {**BOUND, "metadata": {"labels": {UNFINISHED: "unfinished"}}},
            "PersistentVolumeClaim default/state is incomplete because a restore was interrupted.",
        ),
    ],
)
def test_claim_without_usable_data_is_reported_and_the_others_are_saved(claim, sentence):
    (node,) = list_volume_nodes(PLACE, [make_workload("peer", claims=["blocks", "state"])], (), ())
    claims = {"blocks": KubeObject(BOUND), "state": KubeObject(claim)}
    assert find_unsaveable_claims(node, claims) == {"state": sentence}


def test_deleted_claim_is_not_saved():
    (node,) = list_volume_nodes(PLACE, [make_workload("peer", replicas=0, claims=["blocks", "state"])], (), ())
    terminating = KubeObject({**BOUND, "metadata": {"deletionTimestamp": "2027-01-01T00:00:00Z"}})
    assert find_unsaveable_claims(node, {"blocks": KubeObject(BOUND), "state": terminating}).keys() == {"state"}
