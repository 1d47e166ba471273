"""The names, addresses and ABIs of deployed contracts, which the ledger itself does not store.

Each organization has a ConfigMap for each contract in its namespace. Backups therefore contain them, and a colleague with access
to one cluster finds the same contracts.
"""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import dataclass

from bevel_tui.platforms.common.access.ledger_access import LedgerAccess
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.platforms.ethereum.ledger.abi import Abi, Entry
from bevel_tui.records.errors import BevelError
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.objects import Object

#: label of the ConfigMaps, with the contract's name
LABEL = "bevel-tui.dev/contract"


@dataclass(frozen=True, slots=True, kw_only=True)
class ContractRecord:
    """A deployed contract."""

    name: str
    address: str
    abi: Sequence[Entry]
    genesis: str
    """The hash of block 0. A record can outlive its ledger."""
    block: int
    """The block of the deployment. Of two records with one name, the later one is valid."""
    digest: str
    """Identifies the code and the constructor's arguments."""


def build_config_map(record: ContractRecord, namespace: str) -> Object:
    """The ConfigMap of a record."""
    return {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"name": f"bevel-contract-{record.name}", "namespace": namespace, "labels": {LABEL: record.name}},
        "data": {
            "address": record.address,
            "abi": json.dumps(record.abi, separators=(",", ":")),
            "genesis": record.genesis,
            "block": str(record.block),
            "digest": record.digest,
        },
    }


def _parse_config_map(config_map: Object) -> ContractRecord | None:
    """None if somebody has damaged it."""
    try:
        data = config_map["data"]
        abi = json.loads(data["abi"])
        Abi(abi)
        name = config_map["metadata"]["labels"][LABEL]
        return ContractRecord(
            name=name,
            address=data["address"],
            abi=abi,
            genesis=data["genesis"],
            block=int(data["block"]),
            digest=data["digest"],
        )
    except (KeyError, ValueError, TypeError, AttributeError):
        return None


def list_own_organizations(network: Network, access: LedgerAccess) -> list[Organization]:
    """This operator's organizations in clusters that can be read."""
    return [o for o in network.organizations if o.managed and o.cluster in access.clusters]


async def read_records(network: Network, access: LedgerAccess) -> list[ContractRecord]:
    """The records in all own namespaces, the latest last. Raises BevelError if the user may read none of the namespaces."""
    records: list[ContractRecord] = []
    refusals: list[BevelError] = []
    organizations = list_own_organizations(network, access)
    for organization in organizations:
        try:
            config_maps = await access.list_objects(
                organization.cluster, "ConfigMap", namespace_of(network, organization), LABEL
            )
        except BevelError as error:
            refusals.append(error)
        else:
            records += [record for config_map in config_maps if (record := _parse_config_map(config_map))]
    if refusals and len(refusals) == len(organizations):
        raise refusals[0]
    return sorted(records, key=lambda record: record.block)
