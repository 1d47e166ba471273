"""A watch shows a cluster before all of its kinds have been listed."""

import asyncio

from bevel_tui import api
from bevel_tui.sandbox.apiserver import SimulatedCluster, write_kubeconfig


async def test_a_kind_that_is_still_being_listed_is_unknown_rather_than_empty(tmp_path):
    may_respond = asyncio.Event()

    async def delay_pods(request):
        if request.path.endswith("/pods"):
            await may_respond.wait()

    async with SimulatedCluster("east") as server:
        server.faults.append(delay_pods)
        kubeconfig = str(write_kubeconfig([server], tmp_path / "kubeconfig"))
        async with api.watch(contexts=["east"], kubeconfig=kubeconfig) as watching, asyncio.timeout(60):
            snapshots = watching.snapshots(patience=0.01)
            async for snapshot in snapshots:
                if snapshot.clusters and snapshot.clusters[0].knows("Service"):
                    break
            assert not snapshot.clusters[0].knows("Pod")

            may_respond.set()
            while not (await anext(snapshots)).clusters[0].knows("Pod"):
                pass
            await snapshots.aclose()
