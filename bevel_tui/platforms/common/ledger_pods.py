"""Read nodes that only pods in their cluster reach, by a script that asks them with curl and prints the answers.

Lines of a log can be cut or be too long to follow, so a text is printed in parts: ``@ KIND ARGUMENT``, its parts, and a
line with a dot.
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
from bevel_tui.records.text.shell import read_script

#: shell functions: `follow_nodes` is the whole loop, for which a script defines `height_of NODE`, `number_of HASH`,
#: `time_of NUMBER`, `print_block NUMBER` (fails if the node does not have it yet) and `greet NODE INDEX`. It says
#: ``height INDEX``: the number of a node's newest block after each change (hexadecimal; empty: it does not answer).
#: `front` is the address of the node with the newest block. `say KIND ARGUMENT` prints standard input as one text, `call ADDRESS METHOD PARAMETERS` sends a
#: JSON-RPC request and prints the answer without white space, `find NAME` prints the first string of that name in JSON
FUNCTIONS = read_script(__file__, "ledger_pods.sh")


def describe_query(query: LedgerQuery, entry: str) -> dict[str, str]:
    """The environment of `follow_nodes`, without NODES.

    The first blocks are the newest BLOCKS, those since SINCE (seconds since the epoch), or the one with the number or
    hash ENTRY. NEXT is the number of the first block instead.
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
    """Yield what `follow_cluster` reads from the nodes of each readable cluster, and each block once."""
    nodes_by_cluster: dict[str, list[NodeAccess]] = {}
    for node in nodes:
        if node.endpoint.cluster in access.clusters:
            nodes_by_cluster.setdefault(node.endpoint.cluster, []).append(node)
    next_number = 0
    async with aclosing(join_streams(map(follow_cluster, nodes_by_cluster.values()))) as entries:
        async for entry in entries:
            if isinstance(entry, LedgerBlock):
                if entry.number < next_number:  # nodes of another cluster had it first
                    continue
                next_number = entry.number + 1
            yield entry


def make_height(node: NodeAccess, height: str) -> NodeHeight:
    """The height of a node from the text of ``height``, which can also be an error of the pod's shell."""
    endpoint = node.endpoint
    is_number = re.fullmatch(r"(0x)?[0-9a-fA-F]+", height) is not None
    problem = (
        f"the pod printed no height: {height[:200]}" if height else "the node is not responding to a pod in its cluster"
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
    """A pod beside the first of these nodes, which are in one cluster. `script` may use `FUNCTIONS`."""
    service = nodes[0].endpoint.health or nodes[0].endpoint.service
    return PodCommand(
        cluster=nodes[0].endpoint.cluster,
        namespace=service.rpartition(":")[0].partition(".")[2],
        role=role,
        image=network.probe_image,
        script=FUNCTIONS + script,
        environment=environment,
        seconds=WATCH,
    )


async def read_texts(access: LedgerAccess, command: PodCommand) -> AsyncGenerator[tuple[str, str, str]]:
    """Yield kind, argument and text of everything that a command says. Raises PodUnavailable."""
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
