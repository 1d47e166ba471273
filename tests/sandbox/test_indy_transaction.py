"""An identity that the trustee writes is read in the other cluster; each missing part has its own answer."""

from __future__ import annotations

import time
from typing import Any

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.pod_commands import ClusterPods
from bevel_tui.explorer.read_ledger import follow_ledger, open_entry
from bevel_tui.platforms.indy.transaction import prove
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.ledger import LedgerBlock, LedgerQuery, NodeHeight
from bevel_tui.sandbox.ledgers.indy.programs import Pools
from bevel_tui.sandbox.ledgers.indy.services import read_transaction
from bevel_tui.sandbox.workloads.watch_cache import object_ref
from tests.virtual_clock import in_virtual_time


async def proof(run: Any, *clusters: str) -> CheckResult:
    box, contexts = run.box, run.contexts
    access = {
        c: ConnectedCluster(c, contexts[c], box.kubeconfig, box.clients[contexts[c]]) for c in clusters or contexts
    }
    return await prove(run.network, ClusterPods(run.network, access))


def size(run: Any, cluster: str, steward: str) -> int:
    """How many transactions a steward's node has."""
    pod = run.view(cluster).get("Pod", f"{steward.partition('-')[0]}-ns", f"{steward}-0")
    from bevel_tui.sandbox.workloads.service_backends import find_pod_component

    component = find_pod_component(run.box.world, run.box.world.sites[run.contexts[cluster]], pod, 9712)
    return int(read_transaction(run.box.world, component)["data"]["ledgerSize"])


async def explore(run: Any, did: str) -> None:
    """The explorer shows the identity as the newest transaction, and the size of each node's ledgers."""
    kubeconfig = str(run.box.kubeconfig)
    query = LedgerQuery(blocks=1, follow=False)
    items = [item async for item in follow_ledger(run.network, query, kubeconfig)]
    blocks = {item.channel: item for item in items if isinstance(item, LedgerBlock)}
    assert blocks.keys() == {"domain", "pool"}, "the config ledger is empty"
    (written,) = blocks["domain"].transactions
    assert (written.kind, written.organization) == (f"NYM {did}", "")
    assert written.details["role"] == "none"
    assert time.time() - (blocks["domain"].time or 0) < 120
    assert blocks["pool"].transactions[0].kind.startswith("NODE university-steward-")
    assert blocks["pool"].transactions[0].organization == "university"
    heights = {(item.node, item.channel): item for item in items if isinstance(item, NodeHeight)}
    assert {item.height for (_, channel), item in heights.items() if channel == "domain"} == {blocks["domain"].number}
    assert not [item for item in heights.values() if item.problem]
    entry = await open_entry(run.network, written.id, "", kubeconfig)
    assert entry == written


@in_virtual_time
async def test_an_identity_is_read_elsewhere_while_the_pool_has_a_quorum(open_plan_runner: Any) -> None:
    async with open_plan_runner("indy-two-clusters") as run:
        await run.run()
        before = size(run, "west", "university-steward-1")
        found = await proof(run)
        assert (found.status, found.code) == ("ok", None), found
        assert found.summary.startswith("an identity written in east was read in west after ")
        assert size(run, "west", "university-steward-1") == before + 1
        (ledger,) = run.box.world.ledger(Pools).identities.values()
        did = found.evidence[0].removeprefix("identity ")
        assert ledger[did][1] == "", "the identity has no role"
        await explore(run, did)
        # the cluster without the trustee alone
        skipped = await proof(run, "west")
        assert skipped.status == "skipped" and "trustee" in skipped.summary

        view, client = run.view("west"), run.box.clients[run.contexts["west"]]
        mapping = "university-steward-1-node-mapping"
        await client.delete(object_ref("TCPMapping", "university-ns", mapping))
        await view.until(["TCPMapping"], lambda: view.get("TCPMapping", "university-ns", mapping) is None)
        assert (await proof(run)).status == "ok"
        assert size(run, "west", "university-steward-1") < size(run, "west", "university-steward-2")
        for number in (1, 2):
            name = f"university-steward-{number}"
            await client.patch(object_ref("StatefulSet", "university-ns", name), {"spec": {"replicas": 0}})
            await view.until(["Pod"], lambda name=name: view.get("Pod", "university-ns", f"{name}-0") is None)
        found = await proof(run)
        assert (found.status, found.code) == ("failed", "ledger-refused-transaction")
        assert 'Pool "proof" has not been connected.' in found.summary
