"""Read where the chains in a stopped node's volume end, and record that on its claim (see `stored_positions`)."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial

from bevel_tui.clusters.kube.exec_streams import CommandFailed
from bevel_tui.clusters.operation import evaluate_in
from bevel_tui.network.model import Network
from bevel_tui.operations.volumes.volume_pod import VolumePod
from bevel_tui.plan.observed import stored_positions
from bevel_tui.plan.observed.observed_state import ObservedState
from bevel_tui.plan.observed.stored_positions import Positions
from bevel_tui.platforms.common.chain_files import ChainFiles, ChainPosition, FileReader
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
    positions = {channel: position for channel, position in recorded.items() if position == ChainPosition()}
    try:
        chains = await find_chains(pod, network, claim_name)
    except (ValueError, CommandFailed) as error:
        await store_positions(pod, claim, None, token)
        tell(f"{claim_name}: the newest block is unknown ({error})")
        return
    unread = {channel: files for channel, files in chains.items() if channel not in positions}
    positions |= await read_chains(
        unread, partial(pod.read_file, claim_name), lambda text: tell(f"{claim_name}: {text}")
    )
    readable = stored_positions.select_readable(positions)
    await store_positions(pod, claim, None if positions and not readable else positions, token)
    if readable:
        tell(f"{claim_name}: ends at {stored_positions.describe_positions(readable)}")


async def read_chains(
    chains: Mapping[str, ChainFiles], read: FileReader, tell: Callable[[str], None]
) -> dict[str, ChainPosition]:
    """Return the position of each chain, and report any damage, which does not affect the other chains."""
    positions = {}
    for channel, files in chains.items():
        try:
            positions[channel] = await _read_with_consenters(files, read)
        except (ValueError, CommandFailed) as error:
            positions[channel] = ChainPosition(is_unreadable=True)
            block = f"the newest block of channel {channel}" if channel else "the newest block"
            tell(f"{block} is unknown ({error})")
        if tear := positions[channel].tear:
            path, offset = tear
            tell(
                f"the Raft log of channel {channel} is damaged from byte {offset} of {path} (docs/recovery.md#a-damaged-raft-log)"
            )
    return positions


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
    """Read the end of a chain from its newest files, without the consenters. Raises ValueError if they do not show it."""
    return await _read_end(files, partial(pod.read_file, claim))


async def _read_with_consenters(files: ChainFiles, read: FileReader) -> ChainPosition:
    contents: dict[str, bytes] = {}

    async def read_once(path: str) -> bytes:
        if path not in files.block_files[:2]:  # only the newest files are needed twice, and each can have 64 MB
            return await read(path)
        if path not in contents:
            contents[path] = await read(path)
        return contents[path]

    position = await _read_end(files, read_once)
    if files.read_configuration is not None:
        with suppress(ValueError, CommandFailed):  # the end of the chain is known without them
            config_block, consenters = await files.read_configuration(read_once)
            return replace(position, config_block=config_block, consenters=consenters)
    return position


async def _read_end(files: ChainFiles, read: FileReader) -> ChainPosition:
    block = None
    for path in files.block_files:
        block = await asyncio.to_thread(files.read_last_block, path, await read(path))
        if block:
            break
    if block is None and files.has_other_blocks:
        raise ValueError("the node did not store a block during its last run")
    entry = None
    tear = None
    for path in files.raft_files:
        entry, torn_at = await asyncio.to_thread(files.read_log_end, await read(path))
        if torn_at is not None:
            tear = (path, torn_at)
        if entry:
            break
    height, last_hash = block or (0, "")
    term, index = entry or (0, 0)
    return ChainPosition(height, last_hash, term, index, tear)
