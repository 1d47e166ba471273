"""Steps that lose the cluster with the voters, and restore it into the spare cluster."""

from __future__ import annotations

import copy

from tests.sequences.invariants import ViolationError
from tests.sequences.operator import SPARE, Operator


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
