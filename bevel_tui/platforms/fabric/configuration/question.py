"""Declare the question for a channel's configuration, without importing its decoders."""

from __future__ import annotations

from bevel_tui.platforms.common.node_questions import NodeReport, NodeSession, Question


async def _ask_node(session: NodeSession) -> NodeReport:
    from bevel_tui.platforms.fabric.health.read_configuration import read_configurations

    return NodeReport(configurations=await read_configurations(session))


CONFIGURATION_QUESTION = Question(frozenset({"peer", "orderer"}), _ask_node)
