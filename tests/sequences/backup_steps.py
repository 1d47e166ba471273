"""Steps for scenarios that back up a network's volumes and restore them into a spare cluster."""

import contextlib
import copy
from pathlib import Path

from bevel_tui.plan.observed import stored_positions
from bevel_tui.records.objects import KubeObject, Workload
from tests.sequences.operator import PRESET, SPARE


@contextlib.contextmanager
def cut_streams(server, faults):
    """Apply a list of faults, in turn, to the commands that contain a word. Each of them must be used."""

    def choose_fault(command):
        return next((queue.pop(0) for word, queue in faults.items() if word in command and queue), None)

    server.stream_fault = choose_fault
    yield
    server.stream_fault = lambda command: None
    assert not any(faults.values()), faults


async def assert_succeeds(command):
    result = await command
    assert result.code == 0, result.output
    return result.output


async def back_up(operator, folder, options=""):
    command = f"bevel-tui backup {PRESET} --to {operator.public_key} --folder {folder} --volumes copy --yes {options}"
    return await assert_succeeds(operator.run(command))


async def restore(operator, folder, organization, context=SPARE, options=""):
    (file,) = Path(folder).glob(f"trade.{organization}.*Z.age")
    return await assert_succeeds(
        operator.run(f"bevel-tui restore {file} --key key.txt --context {context} --yes {options}")
    )


async def lose_east(operator):
    for context, namespace in operator.namespaces().values():
        if context == "east":
            await operator.run(f"kubectl --context east -n {namespace} scale statefulsets --all --replicas=0")
    await operator.wait(40)
    operator.drop_context("east")
    document = copy.deepcopy(operator.preset)
    document["clusters"][0]["context"] = SPARE
    operator.write_preset(document, "a new cluster replaces east")


def read_heights(operator, word, channel="", context=SPARE):
    """Return the recorded heights of the claims with `word` in their names."""
    heights = []
    for claim in map(KubeObject, operator.objects(context, "PersistentVolumeClaim")):
        workloads = map(Workload, operator.objects(context, "StatefulSet", claim.namespace))
        positions = stored_positions.read_claim_positions(claim, workloads)
        if positions and word in claim.name:
            heights.append(positions[channel].height)
    return heights
