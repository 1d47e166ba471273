"""How applications connect to a deployed network: its endpoints with example calls, its files, and the next commands."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence

from bevel_tui.records.events import EndpointSummary
from bevel_tui.views.endpoint_commands import call, name_endpoint
from bevel_tui.views.next_steps import NextStep
from bevel_tui.views.state import RunView
from bevel_tui.views.state_labels import Line
from bevel_tui.views.text_width import Canvas, command, wrap, wrap_fact


def draw_connection_help(
    view: RunView,
    canvas: Canvas,
    *,
    files: Sequence[tuple[str, str]] = (),
    steps: Sequence[NextStep] = (),
    loopbacks: Mapping[str, str] | None = None,
) -> list[Line]:
    """Endpoints with example calls, `files` (label, path), and the next commands."""
    lines: list[Line] = []
    if view.simulated:
        reach = "The example calls work while this program runs." if loopbacks else "Only bevel-tui can reach them."
        lines += wrap(canvas, (f"The addresses are simulated. {reach}", "yellow"))
    lines += endpoints(view.endpoints, view.platform, canvas, loopbacks)
    if files:
        lines += [(), (("Files", "bold"),)]
        for label, path in files:
            lines += wrap(canvas, (f"  {label}: ", "dim"), path, hang=4)
    if steps:
        lines += [(), (("Next", "bold"),)]
        for step in steps:
            lines += wrap(canvas, (f"  {step.purpose}:", "dim"), hang=4)
            lines += command(canvas, step.command, indent=4)
    return lines if view.simulated else lines[1:]


def endpoints(
    all_endpoints: Iterable[EndpointSummary], platform: str, canvas: Canvas, loopbacks: Mapping[str, str] | None = None
) -> list[Line]:
    """Endpoints by organization, each with an example call for its first one. Those that applications use come first."""
    lines: list[Line] = []
    groups: dict[tuple[str, str], list[EndpointSummary]] = {}
    for endpoint in all_endpoints:
        groups.setdefault((endpoint.cluster, endpoint.organization), []).append(endpoint)
    for (cluster, organization), group in groups.items():
        lines += [(), ((organization, "bold"), (f"  in {cluster}", "dim"))]
        group.sort(key=lambda each: (not each.exposed, not each.is_main))
        names = [name_endpoint(each) for each in group]
        width = min(max(map(len, names)), canvas.width - 4 - max(len(each.url) for each in group))
        for name, endpoint in zip(names, group, strict=True):
            inside = ("" if endpoint.exposed else "  inside the cluster only", "dim")
            address = (endpoint.url, "bold" if endpoint.is_main else "")
            lines += wrap(canvas, (f"  {name.ljust(width)}  ", "dim"), address, inside, hang=4)
            if endpoint.exposed and endpoint is group[0]:
                lines += _draw_call(endpoint, call(endpoint, platform, loopbacks), canvas)
    return lines


def _draw_call(endpoint: EndpointSummary, text: str, canvas: Canvas) -> list[Line]:
    note: list[Line] = [(("    With the files of bevel-tui connect:", "dim"),)] if endpoint.needs_token else []
    has_room = max(map(len, text.split())) + 8 <= canvas.width
    return note + (command(canvas, text, indent=4) if has_room else wrap_fact(canvas, "    $ ", text, "cyan"))
