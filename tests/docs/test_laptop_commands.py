"""Run the manual's laptop commands on one node with 2 GiB, no load balancer and no external-dns."""

from __future__ import annotations

import pytest

from tests.cli.virtual_commands import run_command
from tests.docs.pages import ROOT, list_commands
from tests.marks import repeated
from tests.operations.deploy.admission.laptop_cluster import MINIKUBE, serve_laptop
from tests.virtual_clock import in_virtual_time

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(600)]


@pytest.mark.parametrize("ledger", [repeated("fabric"), "besu"])
@in_virtual_time
async def test_the_command_deploys_a_network(ledger, tmp_path, monkeypatch):
    (command,) = (each.text for each in list_commands(ROOT / "docs/clusters.md") if f"{ledger}-laptop" in each.text)
    async with serve_laptop(tmp_path, "1900Mi", labels=MINIKUBE, context="minikube") as (client, options):
        monkeypatch.setenv("KUBECONFIG", options.kubeconfig)
        await run_command(f"{command} --yes")
        assert {each["status"]["readyReplicas"] for each in await client.list("apps/v1", "StatefulSet")} == {1}
