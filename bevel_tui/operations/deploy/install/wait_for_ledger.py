"""Let a node that returns without its data wait, as `plan.decide.steps.returning_nodes` has planned.

In Raft, the leader remembers which blocks each node has. A node that returns with an empty volume, or with an older copy,
cannot follow such a leader and ends with an error each time. A leader that has started since then asks the node for its
blocks. So the other nodes are restarted, one at a time, before the node returns. While most nodes run, this only delays
transactions.
"""

from __future__ import annotations

import asyncio
import base64
from collections.abc import Iterable, Mapping

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.create_missing import create_missing
from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.clusters.jobs import replace_job
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.kube.exec_streams import CommandFailed
from bevel_tui.clusters.nodes.node_control import delete_pods, read_pods, wait_until_working
from bevel_tui.clusters.nodes.node_pods import NodePods, judge_pod
from bevel_tui.operations.deploy.probe.check_step import choose_retry_time
from bevel_tui.operations.deploy.probe.grown_rounds import (
    describe_validator,
    list_validators,
    restart_validators,
    wait_until,
)
from bevel_tui.operations.deploy.probe.newest_blocks import read_newest_blocks
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.task_scheduler import Result
from bevel_tui.plan.decide.decision import ForgetfulNodes
from bevel_tui.plan.decide.steps.lost_objects import find_deleted, find_derived_objects
from bevel_tui.plan.running.mounted_objects import MountedObject
from bevel_tui.plan.running.node_roles import list_consensus_sets
from bevel_tui.plan.running.questions import NewestBlocks
from bevel_tui.platforms.registry import platform
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.events import Notice
from bevel_tui.records.kubernetes.readiness import judge_readiness
from bevel_tui.records.objects import Object, Pod
from bevel_tui.records.steps import ObjectRef, ReleaseStep
from bevel_tui.records.text.shell import kubectl
from bevel_tui.tasks import gather_all

#: seconds between two requests for the newest blocks, and between two reads of a repeated Job
_AGAIN, _JOB_AGAIN = 2.0, 1.0
#: seconds until a restarted node must take part again
_PATIENCE = 300.0


async def take_ledger(ctx: RunContext, step: ReleaseStep) -> Result | None:
    """Wait until the validators before `step` have the ledger. Return None then, or else the result of the step.

    Deleted objects are created again first.
    """
    await _create_deleted(ctx, step)
    returning = ctx.proposal.returning
    if returning.forgetful is not None and (ended := await _restart_other_nodes(ctx, returning.forgetful, step)):
        return ended
    if step.id in returning.lost.jobs:
        return await _repeat_jobs(ctx, step, returning.lost.jobs[step.id])
    return await _wait_for_blocks(ctx, step) if step.id in returning.after else None


async def _wait_for_blocks(ctx: RunContext, step: ReleaseStep) -> Result | None:
    """Wait until the earlier validators have reached the ledger's height. Each new block extends the wait."""
    earlier, height = ctx.proposal.returning.after[step.id], ctx.proposal.returning.height
    question = NewestBlocks(tuple(validator.id for validator in earlier), ctx.network, ctx.plan.steps)
    loop = asyncio.get_running_loop()
    began = loop.time()
    reported_blocks: dict[str, int] | None = None
    while True:
        newest = await read_newest_blocks(ctx.tools.reach, ctx.clusters, question)
        late = [validator for validator in earlier if newest.get(validator.id, -1) < height]
        if not late:
            return None
        if newest != reported_blocks:
            progress = (
                f"{validator.release} to download the ledger: block {newest.get(validator.id, 0)} of {height}"
                for validator in late
            )
            ctx.report_wait(step, *progress)
        if sum(newest.values()) > sum((reported_blocks or {}).values()):
            began = loop.time()
        reported_blocks = newest
        if loop.time() - began > choose_retry_time(ctx.network):
            return _no_blocks_result(ctx, late)
        if await ctx.cancel.pause(_AGAIN):
            return Result("cancelled", "stopped while other validators were downloading the ledger")


def _no_blocks_result(ctx: RunContext, late: list[ReleaseStep]) -> Result:
    returning = ctx.proposal.returning
    restarts = [
        f"{kubectl(ctx.access(node).context, node.namespace)} delete pod {ref.name}-0"
        for node in returning.holders
        if node.managed
        for ref in list_consensus_sets(node)
    ]
    retry_remedy = (
        f"restart the nodes that have the ledger, then deploy again: {' && '.join(restarts)}"
        if restarts
        else "ask the other operators to restart their nodes, then deploy again."
    )
    return Result.failed(
        f"{', '.join(node.release for node in late)} received no blocks from the nodes that have the ledger up to block "
        f"{returning.height}. If one more validator started, the validators would create a new ledger.",
        "Check whether the nodes can reach each other (bevel-tui check). A node never dials a peer whose name had no "
        f"record when the node started. In that case, {retry_remedy}",
        code=Code.DESTRUCTIVE,
    )


async def _repeat_jobs(ctx: RunContext, step: ReleaseStep, names: Iterable[str]) -> Result | None:
    """Run the Jobs again whose results were lost with a volume (`ReleaseStep.stores_in`). None if they succeed. Raises ApiError."""
    client = ctx.access(step).client

    async def read_job(ref: ObjectRef) -> Object | None:
        return await ctx.evaluate(lambda now: now.running.get(step.cluster, ref))

    for name in names:
        ref = ObjectRef("batch/v1", "Job", name, step.namespace)
        job = await read_job(ref)
        if job is None:
            continue
        text = f"Job {step.namespace}/{name} is running again because the volume that stored its result was lost."
        ctx.notify(step, text)
        await replace_job(client, ref, job)
        while (state := judge_readiness("Job", await read_job(ref)).state) != "ready":
            if state == "failed":
                command = f"{kubectl(ctx.access(step).context, step.namespace)} logs job/{name} --all-containers"
                return Result.failed(
                    f"Job {name} failed when it was rerun", f"Find the cause, then deploy again: {command}"
                )
            if await ctx.cancel.pause(_JOB_AGAIN):
                return Result("cancelled", f"stopped while Job {name} was being rerun")
    return None


async def _restart_other_nodes(ctx: RunContext, nodes: ForgetfulNodes, step: ReleaseStep) -> Result | None:
    """Restart the other nodes before `step` returns, once in a run. Return None if it may return. Raises ApiError."""
    if not _is_returning(nodes, step):
        return None
    async with ctx.schedule.leader_reset:
        if ctx.schedule.is_leader_reset:
            return None
        names = ", ".join(node.release for node in nodes.returning)
        if foreign_names := [node.release for node in nodes.others if not node.managed]:
            text = (
                f"{names} lost blocks that the leader expects. Ask the other operators to restart "
                f"{', '.join(foreign_names)}, one at a time, if {names} stops with an error."
            )
            ctx.warn(step, text)
        for other_node in nodes.others:
            if other_node.managed and (ended := await _restart_node(ctx, step, other_node, names)) is not None:
                return ended
        ctx.schedule.is_leader_reset = True
        for crashed in nodes.crashed:  # it would wait for minutes until its next start
            await delete_pods(ctx.access(crashed), await read_pods(_find_pods(ctx, crashed)))
    return None


def _is_returning(nodes: ForgetfulNodes, step: ReleaseStep) -> bool:
    """Whether the release is one of the returning nodes, or stores its result in one."""
    sets = {ref for node in nodes.returning if node.cluster == step.cluster for ref in list_consensus_sets(node)}
    return step in nodes.returning or not sets.isdisjoint(step.stores_in)


def _find_pods(ctx: RunContext, step: ReleaseStep) -> NodePods:
    return NodePods.of_release(ctx.access(step), ctx.network, step, list_consensus_sets(step))


async def _restart_node(ctx: RunContext, step: ReleaseStep, other_node: ReleaseStep, names: str) -> Result | None:
    """Restart a node and wait until it takes part in consensus again."""
    node = _find_pods(ctx, other_node)
    pods = await read_pods(node)
    if not pods:
        return None
    text = f"bevel-tui is restarting {node.name} so that no leader expects the blocks that {names} lost."
    ctx.emit(Notice(step=step.id, cluster=other_node.cluster, text=text))
    former_uids = await delete_pods(node.access, pods)
    pod_names = [pod.name for pod in map(Pod, pods)]
    ctx.report_wait(
        step, *(f"Pod {name} in {other_node.cluster} to take part in consensus again" for name in pod_names)
    )
    try:
        await ctx.cancel.unless_stopped(wait_until_working(node, _PATIENCE, former_uids))
    except BevelError:
        return Result.failed(
            f"{node.name} has not participated in consensus since it restarted, so {names} cannot rejoin",
            f"Find the cause, then deploy again: {kubectl(node.access.context, node.namespace)} logs {pod_names[0]}",
        )
    return Result("cancelled", f"stopped while {node.name} was restarting") if ctx.cancel.stopping.is_set() else None


async def resume_ledger(ctx: RunContext, step: ReleaseStep) -> Result | None:
    """Restart the validators if `step` is the first to need blocks from returned ones. Returns a result if the user stops the run.

    The Job that admits validators needs blocks, so it cannot wait for the checks, which end grown timeouts in all other cases
    (`probe.grown_rounds`). The run itself knows that the quorum was lost. Raises ApiError.
    """
    describe_timers = platform(ctx.network.platform.type).checks().round_timers
    if describe_timers is None or step.release != (timers := describe_timers(ctx.network)).release:
        return None
    validators = list_validators(ctx)
    returned = [node for node in validators if node.managed and not ctx.decisions[node.id].records]
    if not returned or returned[0].organization != step.organization:
        return None

    async def has_blocks() -> bool:
        return any(await gather_all(_is_working(ctx, node) for node in returned))

    had_lost_quorum = 0 < len(validators) - len(returned) < timers.needed_validators
    if not had_lost_quorum or await wait_until(ctx, has_blocks, timers.pause):
        return None
    await restart_validators(ctx, step, validators, has_blocks)
    return Result("cancelled", "stopped while the ledger made no blocks") if ctx.cancel.stopping.is_set() else None


async def _is_working(ctx: RunContext, validator: ReleaseStep) -> bool:
    """A validator that has just started only works when it has got or made a block."""
    node = describe_validator(ctx, validator)
    return "working" in [await judge_pod(node, pod, waited=0.0) for pod in await read_pods(node)]


async def _create_deleted(ctx: RunContext, step: ReleaseStep) -> None:
    """Create deleted Secrets and ConfigMaps again, from running pods or from other keys. Raises ApiError and BevelError."""
    is_installed = ctx.decisions[step.id].action == "none"
    for copy in await ctx.evaluate(lambda now: find_deleted(now.running, step)) if is_installed else ():
        await _create_object(ctx, step, copy.ref, await _read_files(ctx.access(step), copy), f"pod {copy.pod}")
    for derived in await ctx.evaluate(lambda now: find_derived_objects(now.running, ctx.network.platform.type, step)):
        files = {key: text.encode() for key, text in derived.data.items()}
        await _create_object(ctx, step, derived.ref, files, derived.source)


async def _create_object(
    ctx: RunContext, step: ReleaseStep, ref: ObjectRef, files: Mapping[str, bytes], source: str
) -> None:
    if ref.kind == "Secret":
        files = {key: base64.b64encode(content) for key, content in files.items()}
    document = {
        "apiVersion": "v1",
        "kind": ref.kind,
        "metadata": {"name": ref.name, "namespace": ref.namespace},
        "data": {key: content.decode(errors="replace") for key, content in files.items()},
    }
    if await create_missing(ctx.access(step).client, document):
        ctx.notify(
            step, f"{ref.kind} {ref.namespace}/{ref.name} was deleted. bevel-tui is recreating it from {source}."
        )


async def _read_files(access: ConnectedCluster, copy: MountedObject) -> dict[str, bytes]:
    """Return the files of an object by data key. Raises ApiError, and BevelError if a necessary one cannot be read."""
    data = {}
    for key, path in copy.paths.items():
        try:
            data[key] = await _read_file(access.client, copy, path)
        except CommandFailed as failure:
            if key in copy.necessary_keys:
                raise _unreadable_error(access, copy, str(failure)) from None
        except ApiError as error:
            if error.status != 403:
                raise
            raise _unreadable_error(access, copy, error.message) from None
    return data


async def _read_file(client: ClusterClient, copy: MountedObject, path: str) -> bytes:
    content = b""
    async with client.exec(str(copy.ref.namespace), copy.pod, copy.container, ("cat", path)) as stream:
        while piece := await stream.read():
            content += piece
    return content


def _unreadable_error(access: ConnectedCluster, copy: MountedObject, reason: str) -> BevelError:
    return BevelError(
        Code.STEP_FAILED,
        f"{copy.ref.kind} {copy.ref.namespace}/{copy.ref.name} was deleted. Pod {copy.pod} still has its files, but they "
        f"cannot be read: {reason}",
        remedy=f"Save the files before you restart the pod: {kubectl(access.context, copy.ref.namespace)} exec "
        f"{copy.pod} -c {copy.container} -- cat {next(iter(copy.paths.values()))}",
    )
