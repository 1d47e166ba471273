"""The facts in the wizard's review, shared by the full-screen wizard and the plain prompts.

Contexts, domains, nodes and volumes come from a `Forecast` instead of the answers, because they can differ: local
clusters have their own contexts and domains, a small cluster gets small volumes, and a running network keeps its
settings.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable
from dataclasses import replace

from bevel_tui.network.fatal_losses import describe_cluster_losses
from bevel_tui.network.model import Network
from bevel_tui.network.services import list_ledger_nodes, list_services
from bevel_tui.network.wizard import questions
from bevel_tui.network.wizard.answers import Draft
from bevel_tui.network.wizard.loss_outlook import assess_network
from bevel_tui.network.wizard.summary import (
    describe_ledger,
    describe_version_status,
    list_permanent_choices,
    summarize_section,
)
from bevel_tui.plan.footprint import Footprint, footprint
from bevel_tui.plan.forecast import Forecast
from bevel_tui.platforms.common.pod_roles import find_roles
from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.records.errors import BevelError
from bevel_tui.text.address_names import is_placeholder
from bevel_tui.text.display.state_labels import Line, plural
from bevel_tui.text.display.text_width import Canvas, wrap, wrap_fact
from bevel_tui.text.enumerations import join_names
from bevel_tui.views.drawing import Drawing, DrawnNode, name_role
from bevel_tui.views.findings.problems import format_error
from bevel_tui.views.network_drawings import describe_draft
from bevel_tui.views.review.confirmation_text import targets
from bevel_tui.views.review.plan_needs import describe_total, list_cluster_warnings

LABEL_WIDTH = len("Organizations")


def list_answers(draft: Draft, forecast: Forecast | None) -> dict[str, list[tuple[str, str]]]:
    """Return (label, text) rows by section ID. `forecast` is None if the answers have errors."""
    rows = {each.id: [(each.title, summarize_section(draft, each.id))] for each in questions.SECTIONS[:-1]}
    if forecast is None:
        return rows
    network = forecast.network
    rows["clusters"] = [("" if index else "Clusters", text) for index, text in enumerate(_describe_clusters(network))]
    rows["platform"] = [("Ledger", describe_ledger(draft, getattr(network.platform, "version", "")))]
    domains = _read_domains(network)
    if domains:
        rows["gateway"].append(("Domains", ", ".join(domains.values())))
    if forecast.volumes:
        rows["services"].append(("Volumes", _describe_volumes(forecast)))
    return rows


def _describe_clusters(network: Network) -> Iterable[str]:
    contexts = dict(targets(network))
    for cluster in network.clusters:
        place = f"context {cluster.context}" if cluster.name in contexts else "another operator deploys it"
        yield f"{cluster.name}: {place}"


def _read_domains(network: Network) -> dict[str, str]:
    if network.gateway.type == "none" or PLATFORMS[network.platform.type].nodes_by_address:
        return {}
    domains = {}
    for cluster in network.clusters:
        if is_placeholder(cluster.domain):
            domains[cluster.name] = f"<{cluster.name}'s IP>.{network.dns.service}"
        elif cluster.domain:
            domains[cluster.name] = cluster.domain
    return domains


def _describe_volumes(forecast: Forecast) -> str:
    """Describe the storage of each kind of node, largest first, such as ``50 GiB per orderer``."""
    roles = find_roles(forecast.network)
    sizes_by_role: dict[str, list[str]] = {}
    for step, sizes in sorted(forecast.volumes, key=lambda volumes: -sum(volumes.sizes)):
        role = roles.get(step.id) or name_role(step.release, step.organization or "")
        sizes_by_role.setdefault(role.upper() if role in ("ca", "ipfs") else role, []).append(_format_sizes(sizes))
    return ", ".join(f"{' or '.join(dict.fromkeys(texts))} per {role}" for role, texts in sizes_by_role.items())


def _format_sizes(sizes: tuple[int, ...]) -> str:
    """Format one node's volumes, such as ``50 + 20 GiB``. More than two are added up."""
    parts = sorted(sizes, reverse=True) if len(sizes) <= 2 else [sum(sizes)]
    return " + ".join(f"{round(size / 2**30, 2):g}" for size in parts) + " GiB"


def measure_clusters(forecast: Forecast) -> dict[str, Footprint]:
    """Return the footprint in each cluster, in the preset's order, with the forecast's volume sizes."""
    storage: Counter[str] = Counter()
    for step, sizes in forecast.volumes:
        storage[step.cluster] += sum(sizes)
    needs = footprint(forecast.plan)
    names = dict.fromkeys([*(cluster.name for cluster in forecast.network.clusters), *needs])
    return {name: replace(needs[name], storage=storage[name]) for name in names if name in needs}


def _list_nodes(forecast: Forecast) -> list[tuple[str, str]]:
    """Return the organization and role of each node. As on the dashboard, any release with an endpoint counts."""
    roles = {(node.organization, node.release): node.role for node in list_ledger_nodes(forecast.network)}
    for endpoint in forecast.plan.endpoints:
        roles[endpoint.organization, endpoint.release] = name_role(endpoint.release, endpoint.organization)
    return [(organization, role) for (organization, _), role in roles.items()]


def describe_size(forecast: Forecast) -> str:
    """Count the nodes that `describe_forecast` draws, with their organizations and clusters."""
    nodes = plural(len(_list_nodes(forecast)), "node")
    organizations = plural(len(forecast.network.organizations), "organization")
    return f"{nodes} of {organizations} in {plural(len(forecast.network.clusters), 'cluster')}"


def draw_commitments(draft: Draft, forecast: Forecast, canvas: Canvas) -> list[Line]:
    """Render what the network's layout costs, and which answers cannot be changed after the first deployment."""
    permanent = join_names(list(list_permanent_choices(draft).values()), "or")
    return [
        *wrap_fact(canvas, "Cost       ", _describe_cost(forecast)),
        *wrap_fact(canvas, "Permanent  ", f"You can't later change {permanent}."),
    ]


def _describe_cost(forecast: Forecast) -> str:
    total = f"{describe_total(measure_clusters(forecast))}."
    for service in list_services(forecast.network):
        voters = list(service.quorum.list_nodes())
        largest_share = max(Counter(node.cluster for node in voters).values(), default=0)
        if service.kind == "consensus" and largest_share < service.quorum.needed:
            quorum = f"{service.quorum.needed} of {plural(len(voters), voters[0].role)}"
            return f"{total} Each block needs {quorum}, so it waits for traffic between clusters."
    return total


def describe_forecast(draft: Draft, forecast: Forecast) -> Drawing:
    """Return a drawing of the draft with the forecast's nodes and domains."""
    drawing = describe_draft(draft)
    nodes = _list_nodes(forecast)
    domains = _read_domains(forecast.network)
    clusters = []
    for cluster in drawing.clusters:
        boxes = []
        for box in cluster.organizations:
            boxes.append(replace(box, nodes=tuple(DrawnNode(role) for owner, role in nodes if owner == box.name)))
        clusters.append(replace(cluster, organizations=tuple(boxes), domain=domains.get(cluster.name, "")))
    return replace(drawing, clusters=tuple(clusters))


def add_read_error(forecast: Forecast, error: BevelError) -> Forecast:
    """Return the forecast with a warning that the clusters could not confirm it."""
    reason = " ".join(format_error(error).splitlines())
    return replace(forecast, warnings=(f"Domains and sizes are not confirmed by the clusters. {reason}",))


def list_warnings(draft: Draft, forecast: Forecast, *, simulated: bool, is_surveying: bool = True) -> list[str]:
    """Return the warnings about the loss of a cluster, the ledger's version, the plan and the clusters.

    `is_surveying` means that a survey result is expected for every cluster.
    """
    network = forecast.network
    warnings = [*describe_cluster_losses(network).warnings, *forecast.warnings]
    state, trials = describe_version_status(draft)
    if state == "warning" and not simulated:
        warnings.append(f"{PLATFORMS[draft.platform].title}: {trials}")
    repeated = PLATFORMS[network.platform.type].list_loss_notes(network)
    warnings += [note for note in forecast.plan.notes if note not in repeated]
    rows = {name: draft.facts(index) for index, name in enumerate(draft.list_names("clusters"))}
    wanted = {name: needs for name, needs in footprint(forecast.plan).items() if is_surveying or rows.get(name)}
    return list(dict.fromkeys([*warnings, *list_cluster_warnings(wanted, rows)]))


def draw_warnings(forecast: Forecast, warnings: Iterable[str], canvas: Canvas) -> list[Line]:
    """Render the result of `list_warnings`, with any conflict and the remark on the loss of a cluster."""
    paragraphs = [(f"! {warning}", "yellow") for warning in warnings]
    losses = describe_cluster_losses(forecast.network)
    if losses.remark:
        remark = (f"  {losses.remark}", "dim") if losses.warnings else (losses.remark, "")
        if assess_network(forecast.network).state == "ok":
            remark = (f"{canvas.sign('ok')[0]}{losses.remark}", "green")
        paragraphs.insert(len(losses.warnings), remark)
    if forecast.conflict is not None:
        paragraphs[:0] = [(line, "red") for line in f"Error: {format_error(forecast.conflict)}".splitlines()]
    return [line for paragraph in paragraphs for line in wrap(canvas, paragraph)]
