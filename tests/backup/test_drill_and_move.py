"""The procedures in the manual on simulated clusters: a restore drill, a move, the way back, and their cleanup."""

from __future__ import annotations

from pathlib import Path

import pytest

from bevel_tui import api
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.clusters.wait_until_gone import wait_for_pods
from bevel_tui.network.context_option import use_contexts
from bevel_tui.network.model import Network
from bevel_tui.network.ownership import seen_by
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.objects import Workload
from bevel_tui.sandbox.process import ClusterSpec, RunningSandbox, serve
from tests.operations.deploy.commands import run_bevel_tui
from tests.operations.simulated_runs import make_options

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(600)]

NETWORK = Network.model_validate(
    {
        "apiVersion": "bevel-tui/v1",
        "kind": "Network",
        "name": "pay",
        "platform": {"type": "besu"},
        "gateway": {"type": "haproxy"},
        "dns": {"mode": "external-dns", "external_dns": {"provider": "aws"}},
        "clusters": [
            {"name": "east", "context": "east", "domain": "east.pay.test"},
            {"name": "west", "context": "west", "domain": "west.pay.test"},
        ],
        "organizations": [
            {"name": "mint", "cluster": "east", "besu": {"validators": 1, "members": 0}},
            {"name": "bank", "cluster": "west", "besu": {"members": 1}},
        ],
    }
)
MOVED = use_contexts(NETWORK, ["west=spare"])


async def deploy(sandbox: RunningSandbox, network: Network) -> str | None:
    """The code of the error, if there is one."""
    options = make_options(sandbox, timeout=200)
    last = [event async for event in api.deploy(network, options)][-1]
    assert last.code or last.exit_code == 0, last
    return last.code


async def scale(sandbox: RunningSandbox, context: str, kind: str, namespace: str, replicas: int) -> None:
    async with await KubeClient.connect(context, str(sandbox.kubeconfig)) as client:
        for workload in map(Workload, await client.list("apps/v1", kind, namespace)):
            await client.patch(workload.ref, {"spec": {"replicas": replicas}})
            await wait_for_pods(
                client,
                namespace,
                lambda pod, selector=workload.match_labels: selector.items() <= pod.labels.items(),
                lambda pods: len(pods) == replicas and all(pod.is_ready for pod in pods),
            )


async def stop_west(sandbox: RunningSandbox, context: str) -> None:
    await scale(sandbox, context, "StatefulSet", "bank-bes", 0)
    await scale(sandbox, context, "Deployment", "external-dns", 0)


async def list_namespaces(sandbox: RunningSandbox, context: str) -> set[str]:
    async with await KubeClient.connect(context, str(sandbox.kubeconfig)) as client:
        return {namespace["metadata"]["name"] for namespace in await client.list("v1", "Namespace")}


def count_writes(sandbox: RunningSandbox, *contexts: str) -> list[int]:
    return [sandbox.clusters[context].counts.writes("kubernetes-admin") for context in contexts]


async def test_a_drill_a_move_and_the_way_back(tmp_path: Path) -> None:
    specs = [ClusterSpec(context) for context in ("east", "west", "spare")]
    async with serve(specs, speed=60, state_dir=tmp_path, domains=["east.pay.test", "west.pay.test"]) as sandbox:
        kubeconfig, empty = str(sandbox.kubeconfig), await list_namespaces(sandbox, "spare")
        assert await deploy(sandbox, NETWORK) is None
        (backup,) = await api.take_backup(seen_by(NETWORK, ["bank"]), kubeconfig=kubeconfig)

        drill_kubeconfig = tmp_path / "drill"
        drill_kubeconfig.write_text(sandbox.kubeconfig.read_text().replace("name: west", "name: hidden"))
        await api.restore_backup(backup, "spare", kubeconfig=str(drill_kubeconfig))
        writes = count_writes(sandbox, "east", "west")
        assert (await run_bevel_tui(sandbox, "destroy", "pay", "--context", "spare", "--purge-data"))[0] == 2
        purge = api.RunOptions(kubeconfig=kubeconfig, journal=False, purge_data=True)
        assert [event async for event in api.destroy(MOVED, purge)][-1].code == Code.DESTRUCTIVE
        assert await deploy(sandbox, MOVED) == Code.DESTRUCTIVE  # the nodes in west still run
        with pytest.raises(BevelError, match="Context spare holds a copy"):
            await api.domains(MOVED, api.RunOptions(kubeconfig=kubeconfig))
        code, _, errors = await run_bevel_tui(sandbox, "cleanup", "pay", "--context", "spare")
        assert code == 0 and "To delete in west (context spare)" in errors, errors
        assert await list_namespaces(sandbox, "spare") - {"bevel-tui"} == empty
        assert count_writes(sandbox, "east", "west") == writes

        await stop_west(sandbox, "west")
        await api.restore_backup(backup, "spare", kubeconfig=kubeconfig)
        assert await deploy(sandbox, MOVED) is None
        assert await deploy(sandbox, seen_by(NETWORK, ["bank"])) == Code.DESTRUCTIVE  # it reaches only the old cluster

        await stop_west(sandbox, "spare")
        await api.restore_backup(backup, "west", kubeconfig=kubeconfig)
        assert await deploy(sandbox, NETWORK) is None

        names = sandbox.runtime.world.names
        await scale(sandbox, "west", "Deployment", "external-dns", 0)
        await scale(sandbox, "spare", "Deployment", "external-dns", 1)  # it has the owner ID of the live one
        requests = []
        sandbox.clusters["spare"].faults.append(lambda request: requests.append((request.method, request.path)))
        writes = count_writes(sandbox, "east", "west")
        code, _, errors = await run_bevel_tui(sandbox, "cleanup", "pay", "--context", "spare")
        assert code == 0, errors
        assert await list_namespaces(sandbox, "spare") - {"bevel-tui"} == empty
        assert not [path for method, path in requests if method == "POST" and path.endswith("/jobs")]
        assert names.values("*.west.pay.test", "A") and count_writes(sandbox, "east", "west") == writes
        assert await deploy(sandbox, seen_by(MOVED, ["bank"])) == Code.DESTRUCTIVE  # only the mark of the move is left
