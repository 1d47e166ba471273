"""The platform definition for Hyperledger Indy."""

from __future__ import annotations

from collections.abc import Mapping

from bevel_tui.platforms.common.definition.changes import LedgerValue
from bevel_tui.platforms.common.definition.planner import ExistingReleases
from bevel_tui.platforms.common.definition.wizard import share
from bevel_tui.platforms.common.ledger_ways import LedgerWays
from bevel_tui.platforms.common.platform import Platform
from bevel_tui.platforms.common.quorums import build_consensus
from bevel_tui.platforms.common.volumes import VolumeSize
from bevel_tui.platforms.indy.settings import Indy, IndyRoles, count_needed_stewards


def _derive_secret(name: str, secrets: Mapping[str, Mapping[str, bytes]]) -> Mapping[str, str] | None:
    from bevel_tui.platforms.indy.derived_secrets import derive_secret

    return derive_secret(name, secrets)


def _list_job_images(network: object) -> tuple[str]:
    from bevel_tui.platforms.indy.expected_objects import LEDGER_TXN

    return (LEDGER_TXN,)


PLATFORM = Platform(
    name="indy",
    title="Hyperledger Indy",
    purpose="A ledger for digital identities",
    sentence="A ledger for digital identities. Stewards run it; trustees and endorsers write to it.",
    needs="four stewards, a trustee in the founding organization, a fixed IPv4 address for every cluster",
    tried_on="real nodes and gateways",
    maintenance="last release in February 2024",
    settings=Indy,
    roles=IndyRoles,
    roles_field="indy",
    roles_description="The organization's identities and nodes in an Indy network.",
    namespace_suffix="ns",
    ways_in=LedgerWays(
        {
            "service": "Anyone who reaches a node's client port can read the ledger.",
            "pods": "Pods in any namespace can read the ledger.",
        }
    ),
    job_images=_list_job_images,
    nodes_by_address=True,
    ledger_values=(
        LedgerValue(
            "settings.node.publicIp", "the ledger keeps the address that the stewards of {organizations} joined with"
        ),
    ),
    locate_service_names=lambda network, organization: "",
    genesis_objects=lambda network: ("ptg",),
    derived_secrets=_derive_secret,
    listed_roles=frozenset({"steward"}),
    list_services=lambda network, nodes: [build_consensus(nodes, "steward", count_needed_stewards)],
    proposed_nodes=lambda index, count: {
        "trustee": index == 0,
        "endorser": index == min(1, count - 1),
        "stewards": share(4, index, count),
    },
    proposed_organizations=("authority", "university", "employer", "agency", "registry"),
    first_chart_versions={"indy-node": (1, 0, 1)},
    volumes={
        "indy-node": (VolumeSize("storage.data", "ledger"),),
    },
    # The preset controls no values of a running release, because nodes may run versions that it does not support.
    existing_releases=ExistingReleases(copied_values=("image.indyNode",)),
    modules={
        "names": "bevel_tui.platforms.indy.names",
        "rules": "bevel_tui.platforms.indy.rules",
        "member_reader": "bevel_tui.platforms.indy.member_reader",
        "members": "bevel_tui.platforms.indy.members",
        "change_rules": "bevel_tui.platforms.indy.change_rules",
        "planner": "bevel_tui.platforms.indy.planner",
        "changes": "bevel_tui.platforms.indy.network_changes",
        "history": "bevel_tui.platforms.indy.history",
        "checks": "bevel_tui.platforms.indy.checks",
    },
    ports_per_chart={"indy-node": 2},  # one for nodes, one for clients
    explorer_modules={
        "connection": "bevel_tui.platforms.indy.explorer.connection",
        "ledger_reader": "bevel_tui.platforms.indy.explorer.ledger_reader",
    },
    interop_modules={
        "adoption": "bevel_tui.platforms.indy.interop.adoption",
        "bevel_yaml": "bevel_tui.platforms.indy.interop.network_yaml",
    },
)
