"""Operations that lose whole clusters while clients write, and that restore them without accepting an older volume."""

from __future__ import annotations

import copy
from random import Random

from tests.sandbox.older_volumes import write_blocks
from tests.sequences.command_checker import REFUSED
from tests.sequences.commands import OLD_NODES, TIMEOUT_OPTION
from tests.sequences.invariants import ViolationError
from tests.sequences.operations import operation
from tests.sequences.operator import SPARE, Operator


@operation(0)
async def back_up_under_load(operator: Operator, _: Random) -> bool:
    """Copy all volumes while clients write, so that the copies differ in age."""

    def write_after_restart(resource: str, event) -> None:
        is_back = resource == "statefulsets.apps" and event.old and not event.old["spec"]["replicas"]
        if is_back and event.obj["spec"]["replicas"]:
            write_blocks(operator.world, 1)

    for server in operator.servers.values():
        server.store.listeners.append(write_after_restart)
    result = await operator.back_up("--volumes copy --yes")
    for server in operator.servers.values():
        server.store.listeners.remove(write_after_restart)
    if result.code:
        raise ViolationError("a busy network can be backed up", str(result))
    return True


@operation(0)
async def keep_writing(operator: Operator, _: Random) -> bool:
    write_blocks(operator.world, 3)
    await operator.wait(120)
    return True


async def lose_first_cluster(operator: Operator) -> None:
    """Delete the nodes and volumes in the cluster with the voters, and make it inaccessible."""
    lost = operator.preset["clusters"][0]["context"]
    for context, namespace in operator.namespaces().values():
        if context == lost:
            await operator.run(f"kubectl --context {lost} delete namespace {namespace}")
    await operator.wait(60)
    operator.drop_context(lost)
    operator.outsiders.add(lost)


async def restore_first_cluster(operator: Operator) -> None:
    """Restore the lost organizations into the spare cluster, and put that in the preset."""
    document = copy.deepcopy(operator.preset)
    cluster = document["clusters"][0]
    for name in (one["name"] for one in document["organizations"] if one["cluster"] == cluster["name"]):
        backup = next(file for file in reversed(operator.backups[name]) if ".tar." not in file)
        result = await operator.run(f"bevel-tui restore {backup} --key key.txt --context {SPARE} --yes")
        if result.code:
            raise ViolationError("a lost cluster can be restored", str(result))
    cluster["context"] = SPARE
    operator.write_preset(document, f"{SPARE} replaces the lost cluster")
    operator.outsiders.remove(SPARE)


@operation(0)
async def disaster(operator: Operator, _: Random) -> bool:
    """Lose the first cluster, restore it and deploy. The witness reports it if that forks the ledger."""
    await lose_first_cluster(operator)
    await restore_first_cluster(operator)
    result = await operator.deploy(OLD_NODES, TIMEOUT_OPTION)
    if result.code not in (0, REFUSED):
        raise ViolationError("a recovery succeeds or is refused", str(result))
    return True
