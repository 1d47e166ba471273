"""Declare the question for a channel's configuration, without importing its decoders."""

from __future__ import annotations

from bevel_tui.platforms.common.node_questions import NodeQuestion, NodeReply, QuestionSession


async def _ask_node(session: QuestionSession) -> NodeReply:
    from bevel_tui.platforms.fabric.health.read_configuration import read_configurations

    return NodeReply(configurations=await read_configurations(session))


CONFIGURATION_QUESTION = NodeQuestion(frozenset({"peer", "orderer"}), _ask_node)
