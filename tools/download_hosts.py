"""Write the table of download hosts in docs/clusters.md from the default chart sources."""

from __future__ import annotations

import re
from pathlib import Path
from urllib.parse import urlsplit

from bevel_tui.clusters.helm.bevel_release import load_release
from bevel_tui.gateways.chart_versions import CHARTS

PAGE = Path(__file__).parents[1] / "docs/clusters.md"
_HEADER = "| chart | source | which refers to |\n|---|---|---|\n"
_RELEASE_FILES = ("github.com", "release-assets.githubusercontent.com")
#: the hosts that each source's index or redirects lead to; a new source needs an entry
_FURTHER_HOSTS = {
    "github.com": ("codeload.github.com",),
    "haproxy-ingress.github.io": _RELEASE_FILES,
    "kubernetes-sigs.github.io": _RELEASE_FILES,
    "ghcr.io": ("pkg-containers.githubusercontent.com",),
    "app.getambassador.io": ("s3.amazonaws.com", "datawire-static-files.s3.amazonaws.com"),
}


def format_table() -> str:
    """Return a Markdown table with a row for each host."""
    charts_by_host = {urlsplit(address).netloc: ["Bevel's ledger charts"] for address in load_release().addresses}
    for chart in CHARTS.values():
        source = chart.repository or chart.oci
        if source:
            charts_by_host.setdefault(urlsplit(source).netloc, []).append(chart.name)
    table = _HEADER
    for host, charts in charts_by_host.items():
        further_hosts = ", ".join(f"`{name}`" for name in _FURTHER_HOSTS[host])
        table += f"| {', '.join(charts)} | `{host}` | {further_hosts} |\n"
    return table


if __name__ == "__main__":
    PAGE.write_text(re.sub(rf"{re.escape(_HEADER)}(\|.*\n)*", format_table(), PAGE.read_text("utf-8")), "utf-8")
