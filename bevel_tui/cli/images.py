"""`bevel-tui images`: lists the images and charts that a preset needs."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Iterator, Sequence
from dataclasses import asdict
from typing import TYPE_CHECKING

import click

from bevel_tui import api
from bevel_tui.cli.common import help_format, options
from bevel_tui.cli.output.text_stream import print_text
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.text.shell import quoted

if TYPE_CHECKING:
    from bevel_tui.operations.deploy.needed_images import NeededChart, NeededImage

_COPY = {"skopeo": "skopeo copy --all docker://{source} docker://{target}", "crane": "crane copy {source} {target}"}


@click.command(cls=help_format.ClickCommand)
@options.preset
@options.output(
    *("text", "json", *_COPY),
    text="skopeo, crane: a shell script that copies the images to `pods.mirror` and downloads the charts.",
)
@options.charts
def command(preset: str | None, output: str, charts: str | None, gateway_charts: str | None) -> None:
    """List every image and chart that a preset needs, including those for hooks, gateways, checks and backups.

    Each line shows an image, followed by its name in the mirror if the preset sets `pods.mirror`. Charts are listed on
    lines that start with #. The command renders the charts but does not contact any cluster.

    \b
    Examples:
      bevel-tui images my-network.yaml
      bevel-tui images my-network.yaml -o crane > copy.sh
    """

    network = options.load_network(preset, decide=False)
    sources = api.RunOptions(charts=charts, gateway_charts=gateway_charts)
    images = asyncio.run(api.list_images(network, sources, progress=lambda text: print_text(text, err=True)))
    needed_charts = api.list_charts(network)
    if output == "json":
        click.echo(
            json.dumps({"images": list(map(asdict, images)), "charts": list(map(asdict, needed_charts))}, indent=2)
        )
    elif output == "text":
        click.echo("\n".join(_list_lines(images, needed_charts)))
    else:
        click.echo("\n".join(_build_script(_COPY[output], images, needed_charts)))
    if network.defaults is None:
        print_text(
            "note: this list is for a new network. For a running one, set its `platform.version` and `defaults` "
            "(docs/upgrade.md).",
            err=True,
        )


def _list_lines(images: Sequence[NeededImage], charts: Sequence[NeededChart]) -> Iterator[str]:
    for image in images:
        yield image.source if image.source == image.target else f"{image.source} {image.target}"
    for chart in charts:
        yield f"# chart {chart.name} {chart.version} from {chart.source}"


def _build_script(copy: str, images: Sequence[NeededImage], charts: Sequence[NeededChart]) -> list[str]:
    """Return the lines of a script that copies the images and downloads the charts.

    Raises BevelError(USAGE) if no image has a mirror.
    """
    lines = [
        copy.format(source=quoted(image.source), target=quoted(image.target))
        for image in images
        if image.source != image.target
    ]
    if not lines:
        raise BevelError(
            Code.USAGE,
            "The preset has no mirror to copy the images to.",
            remedy="Add `pods: {mirror: registry.example.com/ledger}` to the preset.",
        )
    downloads = [_format_download_command(chart) for chart in charts]
    lines += [download for download in downloads if download]
    folders = ["mkdir -p charts"] if any(line.startswith("helm") for line in lines) else []
    return ["#!/bin/sh", "set -e", *folders, *dict.fromkeys(lines)]


def _format_download_command(chart: NeededChart) -> str:
    """Return the command that downloads a chart, or "" for a local chart."""
    from bevel_tui.clusters.helm.chart_archive import is_archive_url

    source = quoted(chart.source)
    version = f"--version {chart.version} --destination charts"
    if "://" not in chart.source:
        return ""
    if chart.source.startswith("oci://"):
        return f"helm pull {source}/{chart.name} {version}"
    if is_archive_url(chart.source):
        return f"curl -fLo {chart.field.removeprefix('charts.')}-charts.tar.gz {source}"
    return f"helm pull {chart.name} --repo {source} {version}"
