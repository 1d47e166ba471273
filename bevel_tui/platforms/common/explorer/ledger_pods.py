"""Read nodes that are only reachable inside their cluster, using a script that queries them with curl and prints the
responses.

Long log lines can be truncated or be too long to stream, so each message is printed in chunks: a ``@ KIND ARGUMENT``
line, the chunks, and a line with a single dot.
"""

from __future__ import annotations

import re
from collections.abc import AsyncGenerator, Callable, Iterable, Mapping, Sequence
from contextlib import aclosing

from bevel_tui.platforms.common.access.ledger_access import WATCH, LedgerAccess, NodeAccess
from bevel_tui.platforms.common.pod_commands import PodCommand
from bevel_tui.reachability.joined_streams import join_streams
from bevel_tui.records.ledger import LedgerBlock, LedgerQuery, NodeHeight
from bevel_tui.records.network import Network
from bevel_tui.text.shell import read_script

#: Shell functions for reader scripts. `follow_nodes` is the main loop, and requires the script to define `height_of
#: NODE`, `number_of HASH`, `time_of NUMBER`, `print_block NUMBER` (which fails if the node does not have the block yet)
#: and `greet NODE INDEX`. Whenever a node's height changes, it prints a ``height INDEX`` message with the latest block
#: number in hexadecimal, which is empty if the node is not responding. `front` is the address of the node with the
#: latest block. `say KIND ARGUMENT` prints standard input as one message, `call ADDRESS METHOD PARAMETERS` sends a
#: JSON-RPC request and prints the response without whitespace, and `find NAME` prints the first JSON string with that
#: name.
FUNCTIONS = read_script(__file__, "ledger_pods.sh")


def describe_query(query: LedgerQuery, entry: str) -> dict[str, str]:
    """Return the environment variables for `follow_nodes`, except NODES.

    Reading starts with the latest BLOCKS blocks, the blocks since SINCE (in seconds since the epoch), or the block
    whose number or hash is ENTRY. If NEXT is set, reading starts at that block number instead.
    """
    return {
        "BLOCKS": str(query.blocks),
        "SINCE": "" if query.since is None else str(int(query.since)),
        "ENTRY": entry,
        "FOLLOW": "1" if query.follow else "0",
        "NEXT": "",
    }


async def follow_clusters(
    access: LedgerAccess,
    nodes: Iterable[NodeAccess],
    follow_cluster: Callable[[Sequence[NodeAccess]], AsyncGenerator[NodeHeight | LedgerBlock]],
) -> AsyncGenerator[NodeHeight | LedgerBlock]:
    """Merge the `follow_cluster` streams of all readable clusters, yielding each block only once."""
    nodes_by_cluster: dict[str, list[NodeAccess]] = {}
    for node in nodes:
        if node.endpoint.cluster in access.clusters:
            nodes_by_cluster.setdefault(node.endpoint.cluster, []).append(node)
    next_number = 0
    async with aclosing(join_streams(map(follow_cluster, nodes_by_cluster.values()))) as entries:
        async for entry in entries:
            if isinstance(entry, LedgerBlock):
                if entry.number < next_number:  # already received from another cluster
                    continue
                next_number = entry.number + 1
            yield entry


def make_height(node: NodeAccess, height: str) -> NodeHeight:
    """Parse the text of a ``height`` message into a NodeHeight. The text may also be an error from the pod's shell."""
    endpoint = node.endpoint
    is_number = re.fullmatch(r"(0x)?[0-9a-fA-F]+", height) is not None
    problem = (
        f"the pod did not print a height: {height[:200]}"
        if height
        else "the node is not responding to a pod in its cluster"
    )
    return NodeHeight(
        node=endpoint.release,
        organization=endpoint.organization,
        cluster=endpoint.cluster,
        height=int(height, 16) if is_number else None,
        problem="" if is_number else problem,
    )


def build_command(
    network: Network, nodes: Sequence[NodeAccess], role: str, script: str, environment: Mapping[str, str]
) -> PodCommand:
    """Build the command for a pod in the first node's namespace.

    All nodes must be in one cluster, and `script` may use `FUNCTIONS`.
    """
    return PodCommand(
        cluster=nodes[0].endpoint.cluster,
        namespace=nodes[0].endpoint.namespace,
        role=role,
        image=network.probe_image,
        script=FUNCTIONS + script,
        environment=environment,
        seconds=WATCH,
    )


async def read_texts(access: LedgerAccess, command: PodCommand) -> AsyncGenerator[tuple[str, str, str]]:
    """Yield (kind, argument, text) for each message that a command prints.

    Raises PodUnavailable if the pod cannot run.
    """
    kind = ""
    argument = ""
    parts = list[str]()
    async with aclosing(access.lines(command)) as lines:
        async for line in lines:
            if line.startswith("@ "):
                _, kind, argument = [*line.split(" ", 2), "", ""][:3]
                parts = []
            elif line == ".":
                yield kind, argument, "".join(parts)
            else:
                parts.append(line)
