"""Nodes that a deployment would start without their volumes, so that they begin a new ledger beside the old one. Only reads.

A single node catches up. Validators that can make blocks alone, and most of the nodes that order transactions, do not.
"""

from __future__ import annotations

import asyncio
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import replace

from bevel_tui.clusters.connected_cluster import Access
from bevel_tui.clusters.gather import gather_all
from bevel_tui.clusters.node_roles import find_consensus_container, list_consensus_sets
from bevel_tui.clusters.read_revisions import release_records
from bevel_tui.clusters.volume_claims import claims_of
from bevel_tui.deploy.decide.irreversible_change import IrreversibleChange
from bevel_tui.deploy.run.reachability_interface import Reach
from bevel_tui.deploy.run.run_lifecycle import Run
from bevel_tui.network.model import Network
from bevel_tui.platforms.common.adoption_records import Place
from bevel_tui.platforms.common.organizations import founder, namespace_of
from bevel_tui.platforms.common.step_ids import release_id
from bevel_tui.platforms.names_and_ports import releases
from bevel_tui.platforms.registry import platform
from bevel_tui.records.effects import GENESIS
from bevel_tui.records.shell import quoted
from bevel_tui.records.steps import CheckStep, Endpoint, ReleaseStep, Step


async def list_new_ledgers(run: Run) -> list[IrreversibleChange]:
    """Return the start of nodes that would begin a new ledger while others have the old one. Raises ApiError."""
    if run.history.former_state is None or run.history.was_deployed or GENESIS in run.options.allow_destructive:
        return []
    orderers = list_orderers(run)
    absent = await _list_absent(run, orderers)
    if absent and len(absent) * 2 >= len(orderers):
        return await list_lost_majority(run, absent, len(orderers))
    return await _list_sole_validators(run, run.history.former_state.applied)


def list_orderers(run: Run) -> list[ReleaseStep]:
    """Return the deployed nodes of the plan whose blocks a leader remembers."""
    former_ids = {step.id for step in run.history.former_steps}
    orderers = []
    for step in run.plan.steps:
        if isinstance(step, ReleaseStep) and step.id in former_ids and list_consensus_sets(step):
            node = find_consensus_container(step.chart)
            if node is not None and node.consensus is not None and node.consensus.lost is not None:
                orderers.append(step)
    return orderers


async def list_lost_majority(run: Run, absent: Sequence[ReleaseStep], total: int) -> list[IrreversibleChange]:
    """Return the start of the `absent` orderers, if another organization's nodes have the ledger. Raises ApiError."""
    steps = [step for step in run.plan.steps if isinstance(step, ReleaseStep)]
    nodes = {(step.cluster, ref) for step in steps for ref in step.stores_in}
    homes = {(step.cluster, step.namespace) for step in absent}
    others = [
        step
        for step in steps
        if (step.cluster, step.namespace) not in homes
        and any((step.cluster, item.ref) in nodes for item in step.expects)
    ]
    holders = await _list_installed(run, others)
    if not holders:
        return []
    names = ", ".join(step.release for step in absent)
    subject = (
        f"{len(absent)} of {total} nodes that order transactions ({names}) have no volumes, but {holders[0].release} in "
        f"cluster {holders[0].cluster} has the old ledger."
    )
    return [_describe_new_ledger(run, absent[0], subject)]  # orderers cannot take their blocks from the holders


async def _list_sole_validators(run: Run, applied: Network) -> list[IrreversibleChange]:
    """Return the start of validators without a volume that make blocks alone, if another node reports blocks."""
    majority = platform(run.network.platform.type).checks().majority
    if majority is None or majority(applied) != 1:
        return []
    nodes, validator_ids = list_reachable_nodes(run.network, run.plan.steps), list_founder_validators(applied)
    validators = [step for step in nodes if step.id in validator_ids]
    absent = await _list_absent(run, validators, ignored=("uninstalled", "uninstalling", "pending-install", "failed"))
    other_nodes = await _list_installed(run, [step for step in nodes if step not in absent]) if absent else []
    if not other_nodes or not await has_same_genesis(run, absent[0], other_nodes):
        return []
    reach = run.backends.reach(run.network, run.options)
    newest = await read_newest_blocks(reach, run.network, run.plan.steps, run.clusters, other_nodes)
    highest = max(other_nodes, key=lambda step: newest.get(step.id, 0))
    if not newest.get(highest.id):
        return []
    holder = f"{highest.release} in cluster {highest.cluster}"
    lack = f"has no volume, but {holder} has the ledger up to block {newest[highest.id]}."
    return [_describe_new_ledger(run, step, f"Validator {step.release} {lack}", holder) for step in absent]


def _describe_new_ledger(run: Run, step: ReleaseStep, subject: str, holder: str = "") -> IrreversibleChange:
    """`holder` is a node from which the old ledger can continue."""
    return IrreversibleChange(
        kind="begin-ledger",
        subject=subject,
        cluster=step.cluster,
        namespace=str(step.namespace),
        organization=step.organization or "",
        consents=frozenset({GENESIS}),
        permission=GENESIS,
        holder=holder,
        words={"context": quoted(run.clusters[step.cluster].context)},
    )


async def _list_absent(run: Run, steps: Sequence[ReleaseStep], ignored: Collection[str] = ()) -> list[ReleaseStep]:
    """Return this operator's nodes that have neither a release nor a volume."""
    own_steps = [step for step in steps if step.managed and step.cluster in run.clusters]
    installed = await _list_installed(run, own_steps, ignored)
    missing = [step for step in own_steps if step not in installed]
    return [step for step in missing if not await claims_of(run.clusters[step.cluster].client, step)]


async def _list_installed(run: Run, steps: Sequence[ReleaseStep], ignored: Collection[str] = ()) -> list[ReleaseStep]:
    """Return the steps that have a release whose status is not `ignored`. Those of other operators count as installed."""
    own_steps = [step for step in steps if step.managed and step.cluster in run.clusters]
    places = sorted({(step.cluster, str(step.namespace)) for step in own_steps})
    records = await gather_all(release_records(run.clusters[cluster].client, space) for cluster, space in places)
    installed = {
        (*place, name)
        for place, revisions_by_name in zip(places, records, strict=True)
        for name, revisions in revisions_by_name.items()
        if revisions[-1].status not in ignored
    }
    return [
        step for step in steps if step not in own_steps or (step.cluster, step.namespace, step.release) in installed
    ]


def list_reachable_nodes(network: Network, steps: Iterable[Step]) -> list[ReleaseStep]:
    """Return the nodes that can be asked for their newest block from this machine."""
    return [step for step in steps if isinstance(step, ReleaseStep) and _list_transaction_endpoints(network, step)]


def list_founder_validators(network: Network) -> set[str]:
    """Return the ids of the steps of the founder's validators."""
    first = founder(network)
    return {
        release_id(first.cluster, namespace_of(network, first), release.name)
        for release in releases(network, first)
        if release.role == "validator"
    }


async def read_newest_blocks(
    reach: Reach, network: Network, steps: Iterable[Step], clusters: Mapping[str, Access], nodes: Iterable[ReleaseStep]
) -> dict[str, int]:
    """Return the newest block of each of the `nodes` that answers from this machine, by step. `steps` are those of the plan."""
    by_cluster: dict[str, dict[str, str]] = {}
    endpoints = []
    for step in nodes:
        for endpoint in _list_transaction_endpoints(network, step):
            by_cluster.setdefault(step.cluster, {})[endpoint.url] = step.id
            endpoints.append(endpoint)
    blocks_by_step: dict[str, int] = {}

    async def ask(check: CheckStep, near: Access) -> None:
        steps_by_url = by_cluster[check.cluster]
        narrowed_check = replace(
            check, endpoints=tuple(endpoint for endpoint in endpoints if endpoint.cluster == check.cluster)
        )
        async for result in reach.elsewhere(near, narrowed_check):
            if result.id == "protocol" and result.target in steps_by_url and "block" in result.facts:
                blocks_by_step[steps_by_url[result.target]] = int(result.facts["block"])

    near = next(iter(clusters.values()))
    checks = [step for step in steps if isinstance(step, CheckStep) and step.cluster in by_cluster]
    await gather_all(ask(check, clusters.get(check.cluster, near)) for check in checks)
    return blocks_by_step


def _list_transaction_endpoints(network: Network, step: ReleaseStep) -> list[Endpoint]:
    probe = platform(network.platform.type).checks().transaction_probe
    return [endpoint for endpoint in step.endpoints if endpoint.probe == probe and endpoint.exposed]


async def has_same_genesis(run: Run, validator: ReleaseStep, other_nodes: Iterable[ReleaseStep]) -> bool:
    """Whether the validator's namespace has the genesis of the other nodes. If theirs cannot be read, it counts as the
    same."""
    adoption = platform(run.network.platform.type).adoption()
    if adoption is None:
        return False

    async def shared(cluster: str, namespace: str) -> frozenset[str]:
        results = await run.clusters[cluster].client.list("v1", "ConfigMap", namespace)
        maps = {str(config_map["metadata"]["name"]): config_map.get("data") or {} for config_map in results}
        return adoption.shared(Place(cluster=cluster, namespace=namespace, releases=(), config_maps=maps))

    own_genesis = await shared(validator.cluster, str(validator.namespace))
    places = {
        (step.cluster, str(step.namespace)) for step in other_nodes if step.managed and step.cluster in run.clusters
    }
    results = await asyncio.gather(*(shared(*place) for place in places), return_exceptions=True)
    readable_genesis = [genesis for genesis in results if isinstance(genesis, frozenset)]
    return bool(own_genesis) and (not readable_genesis or any(own_genesis & genesis for genesis in readable_genesis))
