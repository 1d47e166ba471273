"""The platform definition for open-source R3 Corda."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from bevel_tui.platforms.common.definition.changes import LedgerValue
from bevel_tui.platforms.common.definition.planner import ExistingReleases
from bevel_tui.platforms.common.ledger_ways import LedgerWays
from bevel_tui.platforms.common.platform import Platform
from bevel_tui.platforms.common.quorums import LedgerNode, NodeQuorum, Service
from bevel_tui.platforms.common.volumes import VolumeSize
from bevel_tui.platforms.corda.settings import Corda, CordaRoles
from bevel_tui.records.network import Network


def _list_services(network: Network, nodes: Sequence[LedgerNode]) -> Iterator[Service]:
    """Yield a separate service for each notary and node, because each is a distinct party with no failover."""
    for node in nodes:
        if node.role == "notary":
            yield Service("consensus", f"notarization by {node.release}", NodeQuorum(1, (node,)))
        elif node.role == "node":
            yield Service("access", f"{node.release}'s access to the ledger", NodeQuorum(1, (node,)))


PLATFORM = Platform(
    name="corda",
    title="R3 Corda",
    purpose="Contracts between known parties",
    sentence="Contracts between known parties. Only the parties to a transaction can see it.",
    needs="doorman, network map and notary in the founding organization, one node per organization",
    tried_on="real nodes and gateways",
    maintenance="maintained, but deploys 4.9 from 2022",
    settings=Corda,
    roles=CordaRoles,
    roles_field="corda",
    roles_description="The organization's nodes in a Corda network (open source or Enterprise).",
    namespace_suffix="ns",
    ways_in=LedgerWays(
        {
            "service": "Anyone who reaches the doorman can register a node, and read the network map.",
            "pods": "Pods in any namespace can register a node with the doorman.",
        },
        is_founder_only=True,
    ),
    list_services=_list_services,
    proposed_nodes=lambda index, count: {"notaries": 0 if index else 1, "nodes": 1 if index or count == 1 else 0},
    settings_not_asked=("cordapps",),
    subjects=True,
    keeps_names=True,
    ledger_values=(
        LedgerValue(
            "nodeConf.notary.validating",
            "the network parameters keep the type that the notaries of {organizations} joined with",
        ),
    ),
    requests={"corda-node": {"-db": (0, 512 * 10**6), "": (0, 10**9)}},
    only_in_volumes={
        "corda-network-service": {"": "the doorman and network map databases"},
        "corda-node": {"": "states and transactions"},
    },
    application_ports=(10003,),  # RPC [corda-node/values.yaml, enterprise-node/values.yaml]
    first_chart_versions={"corda-node": (1, 0, 2)},
    volumes={
        "corda-node": (VolumeSize("storage.size", "fixed"), VolumeSize("storage.dbSize", "database")),
        "corda-network-service": (VolumeSize("storage.size", "fixed"),),
    },
    existing_releases=ExistingReleases(
        preset_values={"corda-node": ("image.corda.tag",)},
        copied_values=("nodeConf.networkMapURL", "nodeConf.doormanURL"),
    ),
    modules={
        "names": "bevel_tui.platforms.corda.names",
        "rules": "bevel_tui.platforms.corda.rules",
        "members": "bevel_tui.platforms.corda.members",
        "change_rules": "bevel_tui.platforms.corda.change_rules",
        "planner": "bevel_tui.platforms.corda.planner",
        "certificates": "bevel_tui.platforms.corda.certificates",
        "checks": "bevel_tui.platforms.corda.checks",
    },
    ports_per_chart={"corda-node": 1},
    renewal_module="bevel_tui.platforms.corda.renewal",
    explorer_modules={"ledger_reader": "bevel_tui.platforms.corda.explorer"},
    interop_modules={
        "adoption": "bevel_tui.platforms.corda.interop.adoption",
        "bevel_yaml": "bevel_tui.platforms.corda.interop.network_yaml",
    },
)
