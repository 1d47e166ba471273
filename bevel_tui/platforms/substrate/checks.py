"""Health checks for Substrate networks."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import replace

from bevel_tui.platforms.common.admin_ports import find_admin_ports
from bevel_tui.platforms.common.checks import Checks, HeadReader
from bevel_tui.platforms.common.exposure import NamespaceObjects, find_secret_readers
from bevel_tui.platforms.substrate import probes
from bevel_tui.platforms.substrate.expected_objects import GENESIS, SUDO_KEY, SUDO_SECRET
from bevel_tui.platforms.substrate.inquiry import INQUIRY
from bevel_tui.platforms.substrate.names import RPC_PORT
from bevel_tui.reachability.ledger_facts import UNNAMED
from bevel_tui.reachability.protocols.json_rpc import RpcClient, parse_number
from bevel_tui.reachability.protocols.streams import Target
from bevel_tui.reachability.protocols.tls import Trust
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.problem import Problem
from bevel_tui.records.snapshot import LedgerMetrics

_ADMIN_PORTS = {
    9933: "a node's unsafe RPC methods",
    9944: "a node's unsafe RPC methods",
    5001: "an IPFS node's API",
}


async def _read_head(target: Target, trust: Trust | None = None, *, over_tls: bool = False) -> list[LedgerMetrics]:
    (header,) = await RpcClient(target, trust, over_tls=over_tls).read_results([("chain_getHeader", [])])
    height = parse_number(header.get("number")) if isinstance(header, dict) else None
    return [] if height is None else [replace(UNNAMED, height=height)]


def _describe_ledger(results: Iterable[CheckResult]) -> Iterator[str]:
    results = list(results)
    healthy = [result for result in results if result.id == probes.HEALTH and result.status == "ok"]
    if healthy:
        yield f"all {len(healthy)} nodes have peers and are in sync"
    finalized = [int(result.facts["finalized"]) for result in results if "finalized" in result.facts]
    if finalized:
        yield f"new blocks are being finalized (latest: {min(finalized)})"


def _find_exposures(network: Network, organization: Organization, objects: NamespaceObjects) -> Iterator[Problem]:
    if SUDO_KEY in KubeObject(objects.find("ConfigMap", GENESIS)).data:
        remedy = (
            f"The genesis Job does not run again, so move the seed phrase manually: store the data key {SUDO_KEY} in a Secret named "
            f"{SUDO_SECRET}, remove it from the ConfigMap, and take a new backup. See SECURITY.md#move-substrates-sudo-key for the commands."
        )
        summary = "the chain's sudo seed phrase can be read without access to Secrets"
        yield Problem(
            summary,
            remedy,
            code="exposure-plain-password",
            evidence=(f"ConfigMap {GENESIS} has the data key {SUDO_KEY}",),
        )
    yield from find_admin_ports(objects, _ADMIN_PORTS)
    yield from find_secret_readers(objects)


CHECKS = Checks(
    find_exposures=_find_exposures,
    health=probes,
    inquiry=INQUIRY,
    head_reader=HeadReader(("validator", "member"), RPC_PORT, _read_head),
    common=_describe_ledger,
    no_transaction="Bevel's Substrate image cannot sign transactions, and the funded account's key stays in the cluster",
)
