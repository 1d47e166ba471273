"""Simulated Besu nodes count the transactions that they refuse, and `status` reads that."""

import pytest

from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.reachability.protocols.dialer import Dialer
from bevel_tui.reachability.protocols.json_rpc import RpcClient
from bevel_tui.reachability.protocols.streams import ProbeError, Target
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import ObjectRef
from tests.deployed import with_deployed_copy
from tests.sandbox.health_watch import wait_for_health, wait_for_roots, watch_healthy_network

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(400)]


@with_deployed_copy("besu-two-clusters")
async def test_refused_transactions_point_to_the_changed_settings(deployed):
    async with (
        watch_healthy_network(deployed) as watching,
        await KubeClient.connect(deployed.network.clusters[1].context, deployed.options.kubeconfig) as west,
    ):
        node = next(one for one in (await wait_for_health(watching, bool)).nodes if one.cluster == "west")
        namespace, west.manager = node.node.namespace, "kubectl-edit"
        settings = KubeObject(await west.get(ObjectRef("v1", "ConfigMap", f"{node.pod[:-2]}-besu-config", namespace)))
        text = settings.data["config.toml"] + "\npermissions-accounts-config-file-enabled=true\n"
        await west.patch(settings.ref, {"data": {"config.toml": text}})
        await west.delete(ObjectRef("v1", "Pod", node.pod, namespace))
        await wait_for_health(watching, lambda now: not now.reason and node.start not in {s.start for s in now.nodes})
        await watching.compare(30.0)

        async with west.forward_port(namespace, node.pod, 8548) as port:
            target = Target("localhost", port, "127.0.0.1", Dialer(), 5.0)
            for _ in range(3):
                with pytest.raises(ProbeError, match="not authorized"):
                    await RpcClient(target).call("eth_sendRawTransaction", "0x00")
        roots = await wait_for_roots(watching, lambda health: health.broken_links)
        assert roots == [("CHANGED", settings.name)]
