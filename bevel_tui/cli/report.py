"""`bevel-tui report`: prints the report of a run."""

from __future__ import annotations

from pathlib import Path
from typing import Literal

import click

from bevel_tui.cli.common import help_format, options
from bevel_tui.cli.common.output_file import write_output


@click.command(cls=help_format.ClickCommand)
@click.argument("run", required=False, metavar="[RUN]")
@options.output("md", "html", "json")
@click.option(
    "--file", type=click.Path(path_type=Path, dir_okay=False), help="Report file to write. Default: standard output."
)
@click.pass_context
def command(ctx: click.Context, /, run: str | None, output: Literal["md", "html", "json"], file: Path | None) -> None:
    """Show the report for a run. RUN is a run ID, an ID prefix, or an events file. Default: the latest
    run.

    \b
    Examples:
      bevel-tui report                                     the latest run
      bevel-tui report 20260102 -o html --file run.html    by ID prefix
    """
    from bevel_tui.cli.output.pager import paged, write_markdown
    from bevel_tui.views.report import saved_runs

    with paged():
        text = saved_runs.render(saved_runs.of(run), output)
        if file is None and ctx.get_parameter_source("output") is click.core.ParameterSource.DEFAULT:
            write_markdown(text)  # rendered if stdout is a terminal
        else:
            write_output(text, file)
