"""Besu networks whose releases Argo CD applies, adopted."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from bevel_tui import api
from bevel_tui.diagnosis.relations.argocd_releases import advise_on_argocd
from bevel_tui.kubernetes_objects.argocd import get_argocd_application
from bevel_tui.plan.observed.argocd_applications import application_release, values_files
from bevel_tui.ui.dashboard.object_and_logs_screen import ScreenSubject
from bevel_tui.views.deployment.release_tree import releases
from bevel_tui.views.snapshots.overview import overview, places
from tests.interop.adoption import besu
from tests.interop.adoption.adopted_network import Operator, list_changed_objects, read_resource_versions
from tests.interop.adoption.argocd import ArgoCdUser
from tests.sandbox.conftest import start_sandbox as clusters
from tests.virtual_clock import in_virtual_time


@pytest.mark.timeout(300)
@in_virtual_time
async def test_releases_of_argo_cd_stay_with_it(tmp_path: Path) -> None:
    async with clusters(tmp_path, "east", "west") as box:
        somebody = ArgoCdUser(box, tmp_path / "charts")
        await somebody.gateway("east", "ambassador")
        await somebody.argocd()
        await besu.install_genesis(somebody)
        for number in (1, 2, 3, 4):
            await somebody.helm_install("east", f"validator-{number}", "besu-node", "supplychain-bes", besu.NODE)
        await somebody.ready("east", "supplychain-bes")
        found = await api.adopt(["east"], kubeconfig=somebody.kubeconfig)
        assert found.managers == {"Argo CD": ("east/supplychain-bes",)}
        assert found.unknown == ()
        operator = Operator(somebody, found.network)
        assert operator.document["organizations"][0]["besu"] == {"validators": 4, "members": 0}
        before = await read_resource_versions(somebody)
        assert await operator.diff() == []
        assert await operator.deploy() == {}
        assert all("bevel-tui" in name for name in list_changed_objects(before, await read_resource_versions(somebody)))

        document = operator.document
        document["platform"]["version"] = "24.1.0"
        operator.edit(document)
        refused = await operator.diff()
        assert {change.group for change in refused} == {"refuse"}
        assert re.search(r"image\.besu\.tag.*23\.10\.2.*24\.1\.0.*Git", refused[0].cause)

        document["platform"].pop("version")
        document["organizations"][0]["besu"]["members"] = 1
        operator.edit(document)
        assert await operator.deploy() == {"member-supplychain-1": "install"}
        values = await operator.values("east", "supplychain-bes", "member-supplychain-1")
        assert values["global"]["cluster"] == besu.GLOBAL["cluster"]

        # the dashboard says whose they are, and offers no change of them
        snapshot = await api.snapshot([operator.network], kubeconfig=somebody.kubeconfig)
        founder, _ = releases(snapshot, api.diagnose(snapshot), places(snapshot, "east")[0])[1:3]
        assert (founder.name, founder.health.state) == ("validator-1", "ok")
        assert founder.health.note == "applied by Argo CD: supplychain-bes-validator-1"
        assert overview(snapshot, api.diagnose(snapshot)).clusters[0].organizations[0].releases == (6, 6)
        job = next(one["metadata"]["name"] for one in snapshot.clusters[0].of("Job") if get_argocd_application(one))
        subject = ScreenSubject("east", "Job", "supplychain-bes", job)
        assert api.actions(snapshot, subject) == ()
        assert "argocd app sync supplychain-bes-" in str(advise_on_argocd(snapshot, *subject))

        before = await read_resource_versions(somebody)
        removed, warnings = await operator.destroy(purge=True)
        assert "member-supplychain-1" in removed
        assert not removed.keys() & {"genesis", "validator-1", "validator-2", "validator-3", "validator-4"}
        loss, warning = warnings
        assert loss == (
            "the run permanently deletes PersistentVolumeClaim supplychain-bes/data-besu-node-member-supplychain-1-0 "
            "and Secret supplychain-bes/besu-node-member-supplychain-1-keys in east"
        )
        assert "Argo CD manages 5 releases in east/supplychain-bes. bevel-tui does not remove such releases." in warning
        assert "argocd app delete supplychain-bes-genesis supplychain-bes-validator-1 " in warning
        gone = list_changed_objects(before, await read_resource_versions(somebody))
        assert not [name for name in gone if "validator" in name or "genesis" in name], gone

        # what Argo CD applies to another cluster than its own
        await somebody.gateway("west", "ambassador")
        await somebody.helm_install("west", "genesis", "besu-genesis", "remote-bes", besu.GENESIS)
        await somebody.ready("west", "remote-bes")
        await somebody.helm_install("west", "validator-1", "besu-node", "remote-bes", besu.NODE)
        remote = await api.adopt(["east", "west"], namespaces=["remote-bes"], kubeconfig=somebody.kubeconfig)
        assert remote.managers == {"Argo CD": ("west/remote-bes",)}
        assert [cluster.name for cluster in remote.network.clusters] == ["west"]


def test_values_of_an_application_are_merged_as_argo_cd_does() -> None:
    helm = {
        "values": "image: {besu: {tag: '23'}}\nnode: {size: 1}\n",
        "valueFiles": ["$values/validator.yaml"],
        "parameters": [
            {"name": "image.besu.tag", "value": "24", "forceString": True},
            {"name": "node.size", "value": "2"},
            {"name": "labels.example\\.com/team", "value": "true"},
        ],
    }
    sources = [
        {"repoURL": "https://git.example.com/values.git", "ref": "values"},
        {"repoURL": "https://git.example.com/bevel.git", "path": "charts/besu-node/", "helm": helm},
    ]
    application = {
        "metadata": {"name": "validator-1"},
        "spec": {"sources": sources, "destination": {"namespace": "a-bes"}},
    }
    release = application_release(application)
    assert release is not None
    assert (release.name, release.namespace, release.chart) == ("validator-1", "a-bes", "besu-node")
    assert release.values == {
        "image": {"besu": {"tag": "24"}},
        "node": {"size": 2},
        "labels": {"example.com/team": True},
    }
    assert values_files(application) == ("$values/validator.yaml",)
    helm["valuesObject"] = {"node": {"size": 3}}
    assert application_release({**application, "spec": {"source": sources[1]}}).values["node"] == {"size": 2}  # type: ignore[union-attr]


def test_an_application_without_a_chart_is_no_release() -> None:
    assert application_release({"metadata": {"name": "a"}, "spec": {"source": {"repoURL": "https://x"}}}) is None


@pytest.mark.parametrize(
    ("spec", "version"),
    [
        (
            {"source": {"repoURL": "oci://registry.example.com/us/besu-node", "path": ".", "targetRevision": "1.1.0"}},
            "1.1.0",
        ),
        ({"source": {"repoURL": "https://git.example.com/besu-node.git", "path": ".", "targetRevision": "main"}}, ""),
        (
            {
                "sourceHydrator": {
                    "drySource": {"repoURL": "https://git.example.com/bevel.git", "path": "charts/besu-node"}
                }
            },
            "",
        ),
    ],
)
def test_chart_is_found_in_every_kind_of_source(spec: dict, version: str) -> None:
    release = application_release({"metadata": {"name": "a"}, "spec": spec})
    assert release is not None
    assert (release.chart, release.chart_version) == ("besu-node", version)
