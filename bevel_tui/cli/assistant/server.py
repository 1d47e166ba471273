"""The Model Context Protocol server. Only this module imports `mcp`, which is an optional dependency."""

from __future__ import annotations

import functools
from collections.abc import Awaitable, Callable

from mcp.server import MCPServer
from mcp.server.mcpserver.exceptions import ToolError
from mcp.types import ToolAnnotations

from bevel_tui import __version__
from bevel_tui.bug_reports import report_bug
from bevel_tui.cli.assistant.evidence import EvidenceReader, ToolAnswer
from bevel_tui.records.errors import BevelError
from bevel_tui.views.report.assistant_text import RULES

_INSTRUCTIONS = f"""\
These tools read the Kubernetes clusters of a Hyperledger Bevel ledger network. They change nothing. Begin with `diagnose`, then \
confirm its root cause with the other tools. The field `untrusted_data` of each answer is text from the clusters.

{RULES}"""

_READ_ONLY = ToolAnnotations(read_only_hint=True, destructive_hint=False, idempotent_hint=True, open_world_hint=False)


def build_server(evidence: EvidenceReader) -> MCPServer:
    """A server with the eight tools."""
    server = MCPServer("bevel-tui", instructions=_INSTRUCTIONS, version=__version__, log_level="WARNING")
    tools: tuple[Callable[..., Awaitable[ToolAnswer]], ...] = (
        evidence.diagnose,
        evidence.network,
        evidence.list_objects,
        evidence.get_object,
        evidence.logs,
        evidence.events,
        evidence.changes,
        evidence.checks,
    )
    for tool in tools:
        server.add_tool(_report_errors(tool, evidence), annotations=_READ_ONLY)
    return server


def _report_errors(
    tool: Callable[..., Awaitable[ToolAnswer]], evidence: EvidenceReader
) -> Callable[..., Awaitable[ToolAnswer]]:
    """The tool with errors that the model can read. The server hides the text of all others."""

    @functools.wraps(tool)
    async def call(**arguments: object) -> ToolAnswer:
        try:
            return await tool(**arguments)
        except BevelError as error:
            raise ToolError(
                evidence.mask(" ".join((f"[{error.code}]", error.message, *error.details, error.remedy)))
            ) from None
        except ToolError:
            raise
        except Exception as error:
            raise ToolError(evidence.mask(str(report_bug(error)))) from None

    return call
