"""The pod policy as Helm applies it, on a small chart and on Bevel's, and as placeholder charts apply it."""

from __future__ import annotations

import os
from dataclasses import replace
from pathlib import Path

import pytest

from bevel_tui.charts.chart_files import PatchMismatchError, Tree
from bevel_tui.platforms.common.pod_policy import (
    POD_POLICY,
    PasswordVariable,
    add_pod_policy,
    apply_pod_policy,
    change_manifest,
    remove_tracing,
)
from bevel_tui.records.objects import TOKEN_FOLDER
from bevel_tui.records.steps import ReleaseStep
from tests.charts.rendering import from_bevels_charts, list_pods, render_tree
from tests.charts.topologies import TOPOLOGIES
from tests.plan.planned_pods import MIRROR, is_restricted, list_releases, make_network
from tests.tools import binaries

WORKLOADS = b"""\
# a comment before the first object
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: {{ $.Release.Name }}}
spec:
  template:
    spec:
      terminationGracePeriodSeconds: 86400000
      initContainers:
      - {name: fetch-keys}
      - {name: wait}
      containers:
      - name: node
        env: [{name: URL, value: "db://$(PASSWORD)@db"}, {name: PASSWORD, value: sample}]
---
apiVersion: batch/v1
kind: Job
metadata: {name: hook}
spec: {template: {spec: {containers: [{name: register}]}}}
"""
CHART: Tree = {"Chart.yaml": b"apiVersion: v2\nname: small\nversion: 1.0.0\n", "templates/all.yaml": WORKLOADS}
RELEASES = {
    step.chart: step
    for topology in TOPOLOGIES
    for step in topology.steps
    if isinstance(step, ReleaseStep) and step.origin == "ledger"
}


def without_policy(step: ReleaseStep) -> ReleaseStep:
    shared = {key: value for key, value in step.values.get("global", {}).items() if key != "podPolicy"}
    return replace(
        step,
        values={**step.values, "global": shared},
        patches=tuple(name for name in step.patches if name != POD_POLICY),
    )


def test_only_named_containers_get_tokens_and_passwords(tmp_path: Path) -> None:
    password = PasswordVariable("PASSWORD", "passwords", "db", ("node", "register"))
    step = apply_pod_policy(next(iter(RELEASES.values())), token_for=("fetch-keys", "node"), passwords=(password,))
    rendered = render_tree(add_pod_policy(CHART), step, tmp_path)
    node, job = list_pods(rendered)
    variable = {"name": "PASSWORD", "valueFrom": {"secretKeyRef": {"name": "passwords", "key": "db"}}}
    assert node["automountServiceAccountToken"] is False
    mounts = [
        [mount["mountPath"] for mount in one.get("volumeMounts", ())]
        for one in (*node["initContainers"], *node["containers"])
    ]
    assert mounts == [[TOKEN_FOLDER], [], []]
    assert node["containers"][0]["env"] == [variable, {"name": "URL", "value": "db://$(PASSWORD)@db"}]
    assert job == {"containers": [{"name": "register", "env": [variable]}]}
    assert rendered == [change_manifest(manifest, step.values) for manifest in render_tree(CHART, step, tmp_path)]


SETTINGS = {
    "mirror": MIRROR,
    "images": {"couchdb": "own.example.test/db", "a/b:1": "own.example.test/b:2"},
    "pull_secret": "company",
    "labels": {"team": "007", "app": "ours"},
    "annotations": {"example.test/note": "true"},
    "tolerations": [{"operator": "Exists"}],
    "affinity": {"nodeAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": [{"weight": 1}]}},
    "priority_class": "high",
    "roles": {"peer": {"resources": {"limits": {"memory": "3Gi"}}}},
}
IMAGES = {
    "busybox": f"{MIRROR}/docker.io/library/busybox:latest",
    "couchdb:3": "own.example.test/db:3",
    "a/b:1": "own.example.test/b:2",
    "docker.io/a/b:3": f"{MIRROR}/docker.io/a/b:3",
    "localhost:5000/c@sha256:00": f"{MIRROR}/localhost-5000/c@sha256:00",
    "registry.example.test/d:1": "registry.example.test/d:1",
}
SAMPLE = f"""\
kind: DaemonSet
apiVersion: apps/v1
metadata: {{name: node, labels: {{app: chart}}}}
spec:
  template:
    metadata: {{labels: {{app: chart}}}}
    spec:
      securityContext: {{runAsUser: 0, sysctls: []}}
      imagePullSecrets: [{{name: null}}, {{name: other}}]
      initContainers: {[{"name": f"c{number}", "image": image} for number, image in enumerate(IMAGES)]}
      containers:
      - {{name: couchdb, image: x, securityContext: {{runAsUser: 0}}}}
      - {{name: peer, image: x, resources: {{requests: {{cpu: 1, memory: 5Gi}}}}}}
---
kind: Job
apiVersion: batch/v1
metadata: {{name: builder}}
spec: {{template: {{spec: {{containers: [{{name: build, image: x}}], volumes: [{{name: v, hostPath: {{path: /v}}}}]}}}}}}
"""


@pytest.mark.parametrize("defaults", [2024, 2026])
def test_helm_and_placeholders_apply_rules_alike(defaults: int, tmp_path: Path) -> None:
    step = next(
        step for step in list_releases(make_network(defaults=defaults, pods=SETTINGS)) if step.release == "peer0"
    )
    chart = {**CHART, "templates/all.yaml": SAMPLE.encode()}
    rendered = render_tree(add_pod_policy(chart), step, tmp_path)
    assert rendered == [change_manifest(manifest, step.values) for manifest in render_tree(chart, step, tmp_path)]
    node, builder = (manifest["spec"]["template"] for manifest in rendered)
    assert [container["image"] for container in node["spec"]["initContainers"]] == list(IMAGES.values())
    assert (node["metadata"]["labels"]["app"], node["metadata"]["labels"]["team"]) == ("chart", "007")
    assert node["spec"]["imagePullSecrets"] == [{"name": "company"}, {"name": "other"}]
    resources = node["spec"]["containers"][1]["resources"]
    assert (resources["limits"]["memory"], resources["requests"].get("memory")) == ("3Gi", {2026: "1Gi"}.get(defaults))
    assert (is_restricted(node), is_restricted(builder)) == (defaults == 2026, False)


def test_scripts_no_longer_print_their_commands() -> None:
    traced = {"templates/a.yaml": b'run.sh: |\n    set -x\n    login\ncommand:\n- "sh"\n- "-cx"\n'}
    assert remove_tracing(traced) == {
        "templates/a.yaml": b'run.sh: |\n    set +x\n    login\ncommand:\n- "sh"\n- "-c"\n'
    }
    with pytest.raises(PatchMismatchError):
        remove_tracing(CHART)


@pytest.mark.bevel_charts
def test_policy_changes_nothing_else_in_bevels_charts(tmp_path: Path) -> None:
    if "BEVEL_CHARTS" not in os.environ:
        pytest.skip("BEVEL_CHARTS does not name an unpacked Bevel v1.3.0")
    steps = [without_policy(step) for step in RELEASES.values()]
    (tmp_path / "plain").mkdir()
    root = Path(os.environ["BEVEL_CHARTS"])
    plain = from_bevels_charts(binaries.helm(), root, steps, tmp_path / "plain")
    pairs = []
    for step, objects in zip(steps, plain, strict=True):
        names = tuple(
            {
                one["name"]
                for pod in list_pods(objects)
                for one in (*(pod.get("initContainers") or ()), *pod["containers"])
            }
        )
        if names:
            pairs.append(
                (apply_pod_policy(step, token_for=names, passwords=(PasswordVariable("P", "s", "k", names),)), objects)
            )
    changed = from_bevels_charts(binaries.helm(), root, [step for step, _ in pairs], tmp_path)
    for (step, objects), rendered in zip(pairs, changed, strict=True):
        assert rendered == [change_manifest(manifest, step.values) for manifest in objects], step.chart


@pytest.mark.bevel_charts
@pytest.mark.parametrize("kind", ["fabric", "besu"])
def test_every_pod_of_bevels_charts_gets_the_settings(kind: str, tmp_path: Path) -> None:
    if "BEVEL_CHARTS" not in os.environ:
        pytest.skip("BEVEL_CHARTS does not name an unpacked Bevel v1.3.0")
    network = make_network(kind, pods={**SETTINGS, "images": {}, "roles": {}})
    steps = list({step.chart: step for step in list_releases(network) if step.origin == "ledger"}.values())
    for objects in from_bevels_charts(binaries.helm(), Path(os.environ["BEVEL_CHARTS"]), steps, tmp_path):
        for pod in list_pods(objects):
            assert is_restricted({"spec": pod})
            assert pod["priorityClassName"] == "high"
            for container in (*(pod.get("initContainers") or ()), *pod["containers"]):
                assert container["image"].startswith(f"{MIRROR}/")
                assert set(container["resources"]["limits"]) == {"cpu", "memory"}
