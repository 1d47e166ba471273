"""Read Ethereum nodes that have no gateway by running a pod in each cluster (see `ledger_script`)."""

from __future__ import annotations

import json
import re
from collections.abc import AsyncGenerator, Iterator, Mapping, Sequence
from contextlib import aclosing
from dataclasses import replace
from functools import partial
from typing import Any

from bevel_tui.platforms.common.access.ledger_access import LedgerAccess, NodeAccess
from bevel_tui.platforms.common.explorer.ledger_pods import (
    build_command,
    describe_query,
    follow_clusters,
    make_height,
    read_texts,
)
from bevel_tui.platforms.ethereum.explorer.ledger_methods import KnownContracts
from bevel_tui.platforms.ethereum.explorer.ledger_proposers import Proposers
from bevel_tui.platforms.ethereum.explorer.ledger_script import ROLE
from bevel_tui.reachability.protocols.json_rpc import BATCH_SIZE
from bevel_tui.records.ledger import LedgerBlock, LedgerQuery, NodeHeight
from bevel_tui.records.network import Network
from bevel_tui.text.shell import read_script

#: matches the addresses in a block or receipt that may be contracts
_CONTRACT = re.compile(r'"(?:to|contractAddress)": ?"(0x[0-9a-fA-F]{40})"')


def follow_in_pods(
    network: Network, access: LedgerAccess, nodes: Sequence[NodeAccess], query: LedgerQuery, entry: str = ""
) -> AsyncGenerator[NodeHeight | LedgerBlock]:
    """Yield node heights and blocks like `LedgerReader.follow`, but read them through pods.

    If `entry` is given, only yield the block that has this number or hash, or that contains this transaction. Raise
    PodUnavailable if a pod cannot be run.
    """
    return follow_clusters(access, nodes, partial(_follow_cluster, network, access, query, entry, Proposers(network)))


async def _follow_cluster(
    network: Network,
    access: LedgerAccess,
    query: LedgerQuery,
    entry: str,
    proposers: Proposers,
    nodes: Sequence[NodeAccess],
) -> AsyncGenerator[NodeHeight | LedgerBlock]:
    environment = {
        "NODES": " ".join(node.endpoint.service for node in nodes),
        "IDENTITY": proposers.identity_method,
        "BATCH": str(BATCH_SIZE),
        **describe_query(query, entry),
    }
    known = KnownContracts()
    parser = _PodOutputParser(nodes, proposers, known)
    while True:
        command = build_command(network, nodes, ROLE, read_script(__file__, "ledger_script.sh"), environment)
        async with aclosing(read_texts(access, command)) as texts:
            async for kind, argument, text in texts:
                if kind == "block":
                    environment["NEXT"] = str(int(argument) + 1)
                await known.look_up(network, access, _CONTRACT.findall(text))
                for read_entry in parser.parse_message(kind, argument, text):
                    yield read_entry
        if not query.follow:
            return
        # the pod has reached its time limit, so continue with a new one


class _PodOutputParser:
    """Parses the reader pod's output into heights and blocks.

    If a node fails to send a block, the error is reported in that node's `NodeHeight.problem`.
    """

    def __init__(self, nodes: Sequence[NodeAccess], proposers: Proposers, known: KnownContracts) -> None:
        self._nodes = nodes
        self._proposers = proposers
        self._known = known
        #: the most recently yielded height, by node index
        self._heights: dict[int, NodeHeight] = {}
        #: the index of the node that blocks are currently read from
        self._source_index = 0
        self._receipts: list[str] = []

    def parse_message(self, kind: str, argument: str, text: str) -> Iterator[NodeHeight | LedgerBlock]:
        """Process one message from the pod (see `ledger_script`), and yield any height or block that it completes."""
        if kind == "height":
            self._heights[int(argument)] = make_height(self._nodes[int(argument)], text)
            yield self._heights[int(argument)]
        elif kind == "node":
            self._proposers.note_node(self._nodes[int(argument)].endpoint, _parse_result(text))
        elif kind == "front":
            self._source_index = [node.endpoint.service for node in self._nodes].index(argument)
            self._receipts = []
        elif kind == "receipts":
            self._receipts.append(text)
        elif kind == "failure":
            yield from self._set_problem(f"block {argument} cannot be read: {_describe_failure(text)}")
        elif kind == "block":
            yield from self._finish_block(argument, text)

    def _finish_block(self, number: str, text: str) -> Iterator[NodeHeight | LedgerBlock]:
        receipts: dict[str, Mapping[str, object]] = {}
        problem = ""
        try:
            for batch in self._receipts:
                responses = _parse_json(batch)
                if not isinstance(responses, list):
                    problem = f"the receipts of block {number} cannot be read: {_describe_failure(batch)}"
                    continue
                results = (response.get("result") for response in responses)
                receipts |= {receipt["transactionHash"]: receipt for receipt in results if receipt}
            block = self._proposers.build_block(_parse_result(text), receipts, self._known)
        except (ValueError, KeyError, TypeError, AttributeError):
            problem = f"block {number} cannot be read: the response is incomplete or in an unknown format"
        else:
            yield block
        yield from self._set_problem(problem)

    def _set_problem(self, problem: str) -> Iterator[NodeHeight]:
        height = self._heights[self._source_index]
        if height.problem != problem:
            self._heights[self._source_index] = replace(height, problem=problem)
            yield self._heights[self._source_index]


def _describe_failure(text: str) -> str:
    """Explain why a response has no result.

    Errors are identified by their code, because the pod strips all whitespace from the message.
    """
    response = _parse_json(text)
    if not isinstance(response, dict):
        return "the node sent an incomplete response"
    error = response.get("error")
    return f"JSON-RPC error {error.get('code')}" if isinstance(error, dict) else "the node does not have it"


def _parse_json(text: str) -> object:
    """Parse a response as JSON, or return None if it is empty or invalid."""
    try:
        return json.loads(text)
    except ValueError:
        return None


def _parse_result(text: str) -> Any:
    response = _parse_json(text)
    return response.get("result") if isinstance(response, dict) else None
