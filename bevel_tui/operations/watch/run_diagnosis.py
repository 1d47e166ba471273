"""Give deployments and removals the diagnosis of `bevel-tui diagnose`, for their steps that stall."""

from __future__ import annotations

from bevel_tui.network.model import Network
from bevel_tui.operations.deploy.backends import Backends
from bevel_tui.records.findings import Diagnosis


async def _diagnose_network(network: Network, kubeconfig: str | None) -> Diagnosis:
    """Diagnose the objects, events and logs. Checks are left out, because they would fail for every missing node."""
    from bevel_tui.diagnosis.diagnose import diagnose  # imported lazily: most runs never stall
    from bevel_tui.operations.watch.watch import WatchScope, take_snapshot

    snapshot = await take_snapshot(WatchScope(networks=(network,), kubeconfig=kubeconfig, probes_others=False))
    return diagnose(snapshot, kubeconfig)


BACKENDS = Backends(diagnose=_diagnose_network)
