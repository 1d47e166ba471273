"""Commands name their network, and the user's file only where that name is not enough."""

import shutil
from dataclasses import replace

import pytest

from bevel_tui.records.advised_record import parse_command
from bevel_tui.records.commands import bevel_tui_command
from bevel_tui.records.findings import Diagnosis, Facts, Finding
from bevel_tui.ui.dashboard.action_dialog import shorten_command
from bevel_tui.views.local_findings import adapt_findings, use_own_preset
from tests.ui.dashboard.sample_snapshots import healthy


def test_file_is_named_only_if_the_name_finds_nothing():
    command = bevel_tui_command("besu-two-clusters", "plan --diff")
    clusters = tuple(replace(cluster, kubeconfig="/own.yaml") for cluster in healthy().clusters)
    with_own_kubeconfigs = replace(healthy(), clusters=clusters)
    assert use_own_preset(command, with_own_kubeconfigs, "").render() == "bevel-tui plan besu-two-clusters --diff"
    assert use_own_preset(command, with_own_kubeconfigs, "my.yaml").render() == "bevel-tui plan my.yaml --diff"


def test_dialogs_show_one_short_command():
    assert shorten_command(parse_command("helm rollback a 2 --force-conflicts || helm rollback a 2")) == (
        "helm rollback a 2 --force-conflicts"
    )
    assert shorten_command(parse_command("kubectl get job a -o json | jq . | kubectl replace -f -")) == ""
    assert shorten_command(parse_command("kubectl delete pod a")) == "kubectl delete pod a"


@pytest.mark.parametrize(("is_image", "verb"), [(True, "deploy"), (False, "dashboard")])
def test_without_helm_our_own_command_restores_changed_objects(monkeypatch, is_image, verb):
    finding = Finding(
        code="CHANGED",
        cluster="east",
        namespace="supplychain-bes",
        kind="StatefulSet",
        name="x",
        cause="x",
        remedy="x",
        command="helm --kube-context bevel-east -n supplychain-bes rollback validator-1 1",
    ).with_facts(Facts(is_image_changed=is_image))
    diagnosis = Diagnosis(findings=(finding,))
    monkeypatch.setattr(shutil, "which", lambda _: "/usr/bin/helm")
    assert adapt_findings(diagnosis, healthy()) == diagnosis
    monkeypatch.setattr(shutil, "which", lambda _: None)
    adapted = adapt_findings(diagnosis, healthy())
    assert adapted.findings[0].command == f"bevel-tui {verb} besu-two-clusters"
