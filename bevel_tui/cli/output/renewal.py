"""The output of `bevel-tui renew`: a line for each action, as text or JSON."""

from __future__ import annotations

from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.records.renewal import Renewal
from bevel_tui.views.renewal import describe_renewal


def line(printer: TextStream, one: Renewal, *, as_json: bool) -> None:
    """One line."""
    if as_json:
        printer.raw(one.model_dump_json())
    else:
        printer.line(*describe_renewal(one))
