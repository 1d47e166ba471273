"""The laws in simulated clusters. One deployment makes all compatible changes of `cases`, and one takes them back.

The verdict comes from the cluster's objects. The records of bevel-tui are not read.
"""

from __future__ import annotations

import asyncio
import json
from dataclasses import replace

import pytest

from bevel_tui import api
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.clusters.options import RunOptions
from bevel_tui.clusters.wait_until_gone import wait_for_pods
from bevel_tui.records.errors import BevelError
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.process import ClusterSpec, serve
from tests.laws.cases import BASES, CASES, REFUSED_BY_CLUSTER, TakesEffect
from tests.marks import repeat_except
from tests.network.documents import build_network, with_values
from tests.virtual_clock import run_in_virtual_time

pytestmark = pytest.mark.sandbox

#: kinds that a case can name, with their API versions
KINDS = {"Pod": "v1", "Service": "v1", "NetworkPolicy": "networking.k8s.io/v1"}
ONE_CLUSTER = (("organizations.1.cluster", "east"), ("clusters.1", ...), ("probe.pods", False))
PASSWORDS = {
    "besu": ("platform.account_password", {"env": "A"}),
    "fabric": ("organizations.1.fabric.ca_admin", {"env": "A"}),
}


class Site:
    def __init__(self, client, kubeconfig):
        self.client = client
        self.options = RunOptions(kubeconfig=kubeconfig, journal=False, check=False)

    async def run(self, command, document, *consents):
        options = replace(self.options, allow_destructive=consents)
        return [event async for event in command(build_network(document), options)][-1]

    async def deploy(self, document, *consents):
        finished = await self.run(api.deploy, document, *consents)
        assert finished.exit_code == 0, finished

    async def list_refusals(self, document):
        try:
            changes = await api.changes(build_network(document), self.options)
        except BevelError as error:
            return [error.code]
        return [each.cause for each in changes if each.group in ("refuse", "destroy")]

    async def list_seen(self, cases):
        texts = {}
        for kind, version in KINDS.items():
            objects = await self.client.list(version, kind)
            if kind == "Pod":  # a removed pod keeps running for its grace period
                objects = [each for each in objects if "deletionTimestamp" not in each["metadata"]]
                objects = [each for each in objects if each["status"]["phase"] == "Running"]
            texts[kind] = json.dumps(objects)
        return {case.path for case in cases if case.fate.text in texts[case.fate.kind]}


@pytest.mark.parametrize("ledger", repeat_except(CASES, "fabric"))
def test_changes_reach_the_cluster_and_are_taken_back(ledger, tmp_path, monkeypatch):
    run_in_virtual_time(change_and_take_back(ledger, tmp_path, monkeypatch))


async def change_and_take_back(ledger, tmp_path, monkeypatch):
    monkeypatch.setenv("A", "first")
    monkeypatch.setenv("B", "second")
    base = with_values(BASES[ledger], *ONE_CLUSTER, PASSWORDS[ledger])
    batch = [case for case in CASES[ledger] if isinstance(case.fate, TakesEffect) and case.fate.kind in KINDS]
    batch = [case for case in batch if not (case.given or case.along or case.apart)]
    changed = with_values(base, *((case.path, case.value) for case in batch))
    async with (
        serve([ClusterSpec("c-east")], speed=50, state_dir=tmp_path, domains=["east.example.test"]) as running,
        await KubeClient.connect("c-east", str(running.kubeconfig)) as client,
    ):
        site = Site(client, str(running.kubeconfig))
        await site.deploy(base)
        await site.deploy(changed, "access")  # for `pods.allow_mesh`
        assert await site.list_seen(batch) == {case.path for case in batch}
        await site.deploy(base)
        for _ in range(100):  # the garbage collector deletes a removed Deployment's pod in the background
            if not await site.list_seen(batch):
                break
            await asyncio.sleep(0.2)
        assert await site.list_seen(batch) == set()

        if ledger == "fabric":
            await replace_ca_password(site, with_values(base, (PASSWORDS[ledger][0], {"env": "B"})))
            finished = await site.run(api.deploy, with_values(base, ("organizations.1.fabric.users", [])))
            assert (finished.exit_code, "alice" in finished.error) == (2, True)
            return
        with monkeypatch.context() as environment:
            environment.setenv("A", "another")
            assert await site.list_refusals(base)
        refused = [
            with_values(base, (case.path, case.value)) for case in CASES[ledger] if case.fate == REFUSED_BY_CLUSTER
        ]
        verdicts = [bool(await site.list_refusals(document)) for document in refused]
        assert (await site.run(api.destroy, base)).exit_code == 0
        assert verdicts == [bool(await site.list_refusals(document)) for document in refused] == [True] * len(refused)
        monkeypatch.setenv("A", "another")
        assert await site.list_refusals(base)


async def replace_ca_password(site, document):
    """The CA sets its passwords when it starts."""
    ca = ObjectRef("v1", "Pod", "fabric-ca-server-carrier-ca-0", "carrier-net")
    before = await site.client.get(ca)
    assert "deletionTimestamp" not in before["metadata"]

    def is_replaced(pods):
        return any(pod.uid != before["metadata"]["uid"] for pod in pods)

    await site.deploy(document)
    async with asyncio.timeout(60):  # the old pod has a grace period
        await wait_for_pods(site.client, ca.namespace, lambda pod: pod.name == ca.name, is_replaced)
