"""Open connections from a node's own container to the nodes in the other clusters.

Indy and Corda nodes don't tell an anonymous client who their peers are, and look the same for minutes or forever after
a split. `check` tests the links from probe pods, but `status` starts no pods.
"""

from __future__ import annotations

import asyncio
import math
from collections.abc import Sequence
from dataclasses import replace

from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.measure_pods import read_output
from bevel_tui.reachability.links.dial_script import SCRIPT, SCRIPT_NAME
from bevel_tui.records.node_dials import NodeDial
from bevel_tui.records.objects import Pod
from bevel_tui.records.trace import OUTCOME_WORDS


async def dial_peers(client: ClusterClient, pod: Pod, dials: Sequence[NodeDial], seconds: float) -> list[NodeDial]:
    """Return `dials` with their outcomes. `seconds` is the timeout for a connection."""
    targets = [f"{dial.host}:{dial.port}" for dial in dials]
    command = ["bash", "-c", SCRIPT, SCRIPT_NAME, str(math.ceil(seconds)), *targets]
    output = ""
    detail = f"the test did not run in pod {pod.name}"
    try:
        async with asyncio.timeout(2 * seconds + 2):
            output = await read_output(client, pod, pod.pod_spec.containers[0].name, command)
    except ApiError as error:
        is_forbidden = error.status == 403
        detail = (
            f"you need permission to exec into pods in namespace {pod.namespace}" if is_forbidden else error.message
        )
    except OSError:
        detail = "the cluster did not respond in time"
    lines = set(output.splitlines())
    results = []
    for dial, target in zip(dials, targets, strict=True):
        outcome = next((word for word in OUTCOME_WORDS if f"{target} {word}" in lines), None)
        results.append(replace(dial, outcome=outcome, detail="" if outcome else detail))
    return results
