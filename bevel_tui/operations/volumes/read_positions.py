"""Read where the chains in a stopped node's volume end, and record that on its claim (see `stored_positions`)."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Mapping, Sequence

from bevel_tui.clusters.kube.exec_streams import CommandFailed
from bevel_tui.clusters.operation import evaluate_in
from bevel_tui.network.model import Network
from bevel_tui.operations.volumes.volume_pod import VolumePod
from bevel_tui.plan.observed import stored_positions
from bevel_tui.plan.observed.observed_state import ObservedState
from bevel_tui.plan.observed.stored_positions import Positions
from bevel_tui.platforms.common.chain_files import ChainFiles, ChainPosition
from bevel_tui.platforms.registry import platform
from bevel_tui.records.objects import KubeObject, Workload
from bevel_tui.records.steps import ObjectRef


async def record_positions(pod: VolumePod, network: Network, claim_name: str, tell: Callable[[str], None]) -> None:
    """Read, record and report a volume's positions, unless its node may be running. Raises ApiError."""
    if platform(network.platform.type).stored_chains() is None:
        return
    claim, workloads = await read_claim(pod, claim_name)
    token = stored_positions.read_idle_token(claim, workloads)
    if not token:
        return
    recorded = stored_positions.read_claim_positions(claim, workloads) or {}
    # an interrupted transfer has left only a part of these chains
    positions = {channel: position for channel, position in recorded.items() if not position.height}
    try:
        for channel, files in (await find_chains(pod, network, claim_name)).items():
            if channel not in positions:
                positions[channel] = await read_position(pod, claim_name, files)
    except (ValueError, CommandFailed) as error:
        await store_positions(pod, claim, None, token)
        tell(f"{claim_name}: the newest block is unknown ({error})")
        return
    await store_positions(pod, claim, positions, token)
    if positions:
        tell(f"{claim_name}: ends at {stored_positions.describe_positions(positions)}")


async def read_claim(pod: VolumePod, name: str) -> tuple[KubeObject, Sequence[Workload]]:
    """Return the current state of a claim, and the StatefulSets in its namespace. Raises BevelError."""
    ref = ObjectRef("v1", "PersistentVolumeClaim", name, pod.namespace)
    cluster = pod.access.name

    def read(running: ObservedState) -> tuple[KubeObject, Sequence[Workload]]:
        return running.view(cluster, ref), running.namespace(cluster, pod.namespace).stateful_sets

    return await evaluate_in(pod.access, read)


async def store_positions(pod: VolumePod, claim: KubeObject, positions: Positions | None, token: str) -> None:
    """Annotate a claim with its positions, or mark them as unknown. Raises ApiError."""
    text = None if positions is None else stored_positions.format_positions(positions, token)
    await pod.access.client.patch(claim.ref, {"metadata": {"annotations": {stored_positions.ANNOTATION: text}}})


async def find_chains(pod: VolumePod, network: Network, claim: str) -> Mapping[str, ChainFiles]:
    """Return the files of each chain in a volume. Raises CommandFailed or ApiError."""
    chains = platform(network.platform.type).stored_chains()
    return {} if chains is None else chains.find_chains(await pod.list_files(claim))


async def read_position(pod: VolumePod, claim: str, files: ChainFiles) -> ChainPosition:
    """Read the end of a chain from its newest files. Raises ValueError if they do not show it."""
    block = None
    for path in files.block_files:
        block = await asyncio.to_thread(files.read_last_block, path, await pod.read_file(claim, path))
        if block:
            break
    if block is None and files.has_other_blocks:
        raise ValueError("the node did not store a block during its last run")
    entry = None
    for path in files.raft_files:
        entry = await asyncio.to_thread(files.read_last_entry, await pod.read_file(claim, path))
        if entry:
            break
    return ChainPosition(*(block or (0, "")), *(entry or (0, 0)))
