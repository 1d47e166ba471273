"""What a first deployment creates, and where, for the wizard's confirmation."""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Iterator, Sequence

from bevel_tui.network.wizard.choices import name_gateway
from bevel_tui.network.wizard.shared_preset import list_partners
from bevel_tui.plan.footprint import footprint
from bevel_tui.plan.forecast import Forecast
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.records.commands import bevel_tui_command
from bevel_tui.records.steps import DnsStep, ReleaseStep
from bevel_tui.text.display.state_labels import Line, plural
from bevel_tui.text.display.text_width import Canvas, wrap, wrap_fact
from bevel_tui.text.enumerations import join_names
from bevel_tui.views.review.confirmation_text import targets
from bevel_tui.views.review.plan_needs import list_firewall_tasks
from bevel_tui.views.review.review_facts import count_nodes

_TITLES = ("Context", "Namespace", "Nodes", "Volumes")
_LABEL_WIDTH = 9
#: how the records come about, for the DNS modes in which they do
_RECORDS = {
    "manual": "You create the records when the deployment shows them",
    "external-dns": "external-dns creates records under {domains}",
    "rfc2136": "bevel-tui creates records under {domains}",
}


def draw_creation(
    forecast: Forecast, access: str, warnings: Sequence[str], canvas: Canvas, *, is_trial: bool
) -> list[Line]:
    """Render the nodes in each context, the `warnings`, and what else the deployment creates or waits for.

    `access` says who can connect. A trial needs no DNS records or firewall rules from the user.
    """
    network = forecast.network
    title = PLATFORMS[network.platform.type].title
    partners = list_partners(network)
    share = "your part of " if partners else ""
    lines = wrap(canvas, f"This creates {share}the {title} network ", (network.name, "bold"), ":", hang=0)
    lines += [(), *_draw_places(forecast, canvas), ()]
    for warning in warnings:
        lines += wrap(canvas, (f"! {warning}", "yellow"))
    lines += [()] if warnings else []
    destroy = bevel_tui_command(network.name, "destroy").spell()
    facts = {
        "Gateway": _describe_gateways(forecast),
        "DNS": "" if is_trial else _describe_records(forecast),
        "To do": "" if is_trial else ". ".join(list_firewall_tasks(forecast.plan)),
        "Access": access,
        "Members": f"The deployment waits for {join_names(partners)}" if partners else "",
        "To stop": "" if is_trial else f"{destroy} (keeps keys and data)",
    }
    return lines + [
        line for label, text in facts.items() for line in wrap_fact(canvas, label.ljust(_LABEL_WIDTH), text)
    ]


def _list_own_releases(forecast: Forecast) -> list[ReleaseStep]:
    return [step for step in select_releases(forecast.plan.steps) if step.managed]


def _list_places(forecast: Forecast) -> Iterator[tuple[str, ...]]:
    """Yield a row of the table for each of the user's organizations, and for each cluster that has none."""
    storage: Counter[str | None] = Counter()
    for step, sizes in forecast.volumes:
        storage[step.organization] += sum(sizes)
    releases = [step for step in _list_own_releases(forecast) if step.origin == "ledger"]
    for cluster, context in targets(forecast.network):
        names = [one.name for one in forecast.network.organizations if one.managed and one.cluster == cluster]
        for name in names:
            namespaces = dict.fromkeys(step.namespace or "" for step in releases if step.organization == name)
            volumes = f"{math.ceil(storage[name] / 2**30)} GiB" if storage[name] else "none"
            yield context, ", ".join(namespaces), count_nodes(forecast, name) or "none", volumes
        if not names:
            yield context, "", "none", "none"


def _draw_places(forecast: Forecast, canvas: Canvas) -> list[Line]:
    """Render the table. If it is too wide, each context gets a line of its own, because none may be shortened."""
    rows = [_TITLES, *_list_places(forecast)]
    widths = [max(map(len, column)) + 2 for column in zip(*rows, strict=True)]
    lines: list[Line] = []
    if sum(widths) - 2 <= canvas.width:
        for row in rows:
            text = "".join(cell.ljust(width) for cell, width in zip(row, widths, strict=True))
            lines.append(canvas.fit((text.rstrip(), "" if lines else "dim")))
        return lines
    for number, (context, namespace, nodes, volumes) in enumerate(rows[1:]):
        if number == 0 or context != rows[number][0]:
            lines += wrap(canvas, ("Context ", "dim"), (context, "bold"))
        if namespace:
            lines += wrap(
                canvas, f"  {nodes}", (" in namespace ", "dim"), namespace, (", volumes ", "dim"), volumes, hang=4
            )
    return lines


def _describe_gateways(forecast: Forecast) -> str:
    network = forecast.network
    if network.gateway.type == "none":
        return ""
    product = name_gateway(network.gateway.type, network.gateway.edition)
    contexts = dict(targets(network))
    installed = {step.cluster for step in _list_own_releases(forecast) if step.origin == "gateways"}
    if not installed:
        return f"Adds routes to your {product}"
    balancers = sum(needs.balancers for needs in footprint(forecast.plan).values())
    places = join_names([context for name, context in contexts.items() if name in installed])
    if len(contexts) > 1 and installed >= contexts.keys():
        places = "each cluster"
    if balancers == len(installed):
        return f"{product} and one load balancer in {places}"
    return f"{product} in {places}" + (f", with {plural(balancers, 'load balancer')} in total" if balancers else "")


def _describe_records(forecast: Forecast) -> str:
    steps = [step for step in forecast.plan.steps if isinstance(step, DnsStep) and step.managed]
    sentences = []
    for mode, sentence in _RECORDS.items():
        if domains := [step.domain for step in steps if step.mode == mode]:
            sentences.append(sentence.format(domains=join_names(domains, most=3)))
    return ". ".join(sentences)
