"""Simplified manifests of the Fabric charts, used for `expects`, placeholder charts and the sandbox.

Names, hooks and inputs match hyperledger-fabric/charts in Bevel v1.3.0, for Fabric 2.2 and 2.5.
"""

from __future__ import annotations

from collections.abc import Callable

from bevel_tui.platforms.common.shared_charts import with_placement
from bevel_tui.platforms.fabric.charts.chart_facts import FabricChart
from bevel_tui.platforms.fabric.expected import chaincode
from bevel_tui.platforms.fabric.expected.ca import ca
from bevel_tui.platforms.fabric.expected.channels import create, genesis, join, osnadmin
from bevel_tui.platforms.fabric.expected.nodes import orderer, peer
from bevel_tui.records.objects import MutableObject, Object
from bevel_tui.records.steps import ReleaseStep

BUILDERS: dict[str, Callable[[FabricChart], list[MutableObject]]] = {
    "fabric-ca-server": ca,
    "fabric-orderernode": orderer,
    "fabric-peernode": peer,
    "fabric-genesis": genesis,
    "fabric-osnadmin-channel-create": osnadmin,
    "fabric-channel-create": create,
    "fabric-channel-join": join,
    "fabric-operations-console": chaincode.console,
    "fabric-chaincode-install": chaincode.install,
    "fabric-external-chaincode-install": chaincode.install_external,
    "fabric-external-chaincode": chaincode.server,
    "fabric-chaincode-approve": chaincode.approve,
    "fabric-chaincode-commit": chaincode.commit,
    "fabric-chaincode-invoke": chaincode.invoke,
}


def manifests(step: ReleaseStep) -> tuple[Object, ...]:
    """Return the Kubernetes objects of a Fabric release. Raise KeyError if the chart belongs to another platform."""
    chart = FabricChart(step)
    return with_placement(BUILDERS[step.chart](chart), chart)
