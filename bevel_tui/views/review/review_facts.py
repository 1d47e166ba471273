"""The facts in the wizard's review, shared by the full-screen wizard and the plain prompts.

Contexts, domains, nodes and volumes come from a `Forecast` instead of the answers, because they can differ: local
clusters have their own contexts and domains, a small cluster gets small volumes, and a running network keeps its
settings.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable
from dataclasses import replace

from bevel_tui.network.ledger.fatal_losses import describe_cluster_losses, describe_data_losses
from bevel_tui.network.ledger.services import list_ledger_nodes, list_services
from bevel_tui.network.model import Network
from bevel_tui.network.wizard.answers import Draft
from bevel_tui.network.wizard.loss_outlook import assess_network
from bevel_tui.network.wizard.version_status import describe_version_status
from bevel_tui.plan.footprint import Footprint, footprint
from bevel_tui.plan.forecast import Forecast
from bevel_tui.platforms.common.pod_roles import find_roles
from bevel_tui.platforms.common.versions.version_facts import find_advisories
from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.records.errors import BevelError
from bevel_tui.text.address_names import is_placeholder
from bevel_tui.text.display.state_labels import Line, plural
from bevel_tui.text.display.text_width import Canvas, wrap, wrap_fact
from bevel_tui.views.findings.problems import draw_problem, format_error, from_error
from bevel_tui.views.node_roles import name_role
from bevel_tui.views.review.confirmation_text import targets
from bevel_tui.views.review.draft_drawing import describe_draft
from bevel_tui.views.review.drawing import Drawing
from bevel_tui.views.review.plan_needs import draw_needs, draw_tasks, list_cluster_warnings, list_tasks


def read_domains(network: Network) -> dict[str, str]:
    """Return the domain of each cluster that has one, or its pattern if it depends on the gateway's address."""
    if network.gateway.type == "none" or PLATFORMS[network.platform.type].nodes_by_address:
        return {}
    domains = {}
    for cluster in network.clusters:
        if is_placeholder(cluster.domain):
            domains[cluster.name] = f"<{cluster.name}'s IP>.{network.dns.service}"
        elif cluster.domain:
            domains[cluster.name] = cluster.domain
    return domains


def describe_volumes(forecast: Forecast) -> str:
    """Describe the storage of each kind of node, largest first, such as ``50 GiB per orderer``."""
    roles = find_roles(forecast.network)
    sizes_by_role: dict[str, list[str]] = {}
    for step, sizes in sorted(forecast.volumes, key=lambda volumes: -sum(volumes.sizes)):
        role = roles.get(step.id) or name_role(step.release, step.organization or "")
        sizes_by_role.setdefault(_name_kind(role), []).append(_format_sizes(sizes))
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


def count_nodes(forecast: Forecast, organization: str | None = None) -> str:
    """Count the nodes of each kind, such as ``3 orderers, 3 peers``, in the network or in one organization."""
    counts = Counter(role for owner, role in _list_nodes(forecast) if organization in (None, owner))
    return ", ".join(
        plural(count, _name_kind(role), "notaries" if role == "notary" else "") for role, count in counts.items()
    )


def _name_kind(role: str) -> str:
    return {"ca": "CA", "ipfs": "IPFS node"}.get(role, role)


def draw_summary(forecast: Forecast, canvas: Canvas, *, simulated: bool) -> list[Line]:
    """Render what the review's rows leave out: each cluster's share of the size, the volumes and the weak points."""
    return [
        *draw_needs(forecast.plan, measure_clusters(forecast), canvas, simulated=simulated),
        (),
        *wrap_fact(canvas, "Volumes  ", describe_volumes(forecast)),
        *wrap_fact(canvas, "Latency  ", _describe_latency(forecast)),
        *wrap_fact(canvas, "If lost  ", _explain_losses(forecast.network)),
    ]


def _explain_losses(network: Network) -> str:
    """Return the reasons for the review's headline, unless that says it all."""
    state = assess_network(network).state
    losses = describe_cluster_losses(network)
    reasons = [warning for warning in losses.warnings if warning not in _list_loss_warnings(network)]
    return "" if state == "ok" else " ".join(filter(None, (*reasons, losses.remark)))


def _list_loss_warnings(network: Network) -> list[str]:
    """Return the warnings about the loss of a cluster that the review's headline does not cover."""
    if assess_network(network).state == "warning":
        return list(describe_data_losses(network))
    return list(describe_cluster_losses(network).warnings)


def _describe_latency(forecast: Forecast) -> str:
    for service in list_services(forecast.network):
        voters = list(service.quorum.list_nodes())
        largest_share = max(Counter(node.cluster for node in voters).values(), default=0)
        if service.kind == "consensus" and largest_share < service.quorum.needed:
            quorum = f"{service.quorum.needed} of {plural(len(voters), voters[0].role)}"
            return f"Each block needs {quorum}, so it waits for traffic between clusters."
    return ""


def describe_forecast(draft: Draft, forecast: Forecast) -> Drawing:
    """Return a drawing of the draft with the forecast's nodes, and without the facts that the review states."""
    drawing = describe_draft(draft)
    nodes = _list_nodes(forecast)
    clusters = []
    for cluster in drawing.clusters:
        boxes = []
        for box in cluster.organizations:
            boxes.append(replace(box, nodes=tuple(role for owner, role in nodes if owner == box.name)))
        clusters.append(replace(cluster, organizations=tuple(boxes), domain="", gateway="", if_lost=""))
    return replace(drawing, clusters=tuple(clusters), facts=(), verdict=())


def add_read_error(forecast: Forecast, error: BevelError) -> Forecast:
    """Return the forecast with a warning that the clusters could not confirm it."""
    reason = " ".join(format_error(error).splitlines())
    return replace(forecast, warnings=(f"Domains and sizes are not confirmed by the clusters. {reason}",))


def list_warnings(draft: Draft, forecast: Forecast, *, simulated: bool, is_surveying: bool = True) -> list[str]:
    """Return the warnings about the loss of a cluster, the ledger's version, the plan and the clusters.

    Those that have a row in the review are left out. `is_surveying` means that a survey result is expected for every cluster.
    """
    network = forecast.network
    warnings = [*_list_loss_warnings(network), *forecast.warnings]
    state, trials = describe_version_status(draft)
    has_advisories = find_advisories(draft.platform, getattr(network.platform, "version", "") or "")
    if state == "warning" and not simulated and not has_advisories:  # the plan's notes name the advisories
        warnings.append(f"{PLATFORMS[draft.platform].title}: {trials}")
    repeated = PLATFORMS[network.platform.type].list_loss_notes(network)
    warnings += [note for note in forecast.plan.notes if note not in repeated]
    rows = {name: draft.facts(index) for index, name in enumerate(draft.list_names("clusters"))}
    own_names = dict(targets(network))
    wanted = {
        name: needs
        for name, needs in footprint(forecast.plan).items()
        if name in own_names and (is_surveying or rows.get(name))
    }
    in_rows = {problem.message for problem in draft.evaluate().problems}
    return [each for each in dict.fromkeys([*warnings, *list_cluster_warnings(wanted, rows)]) if each not in in_rows]


def draw_warnings(forecast: Forecast, warnings: Iterable[str], canvas: Canvas) -> list[Line]:
    """Render the result of `list_warnings`, after any conflict."""
    lines = [] if forecast.conflict is None else draw_problem(from_error(forecast.conflict), canvas)
    return lines + [line for warning in warnings for line in wrap(canvas, (f"! {warning}", "yellow"))]


def list_user_tasks(forecast: Forecast, *, simulated: bool) -> list[str]:
    """Return what the user must do outside bevel-tui. Simulated clusters need nothing."""
    return [] if simulated else list_tasks(forecast.plan)


def draw_notices(forecast: Forecast, warnings: Iterable[str], canvas: Canvas, *, simulated: bool) -> list[Line]:
    """Render what needs the user's attention: the warnings, and then the tasks."""
    alerts = draw_warnings(forecast, warnings, canvas)
    tasks = draw_tasks(list_user_tasks(forecast, simulated=simulated), canvas)
    return [*alerts, (), *tasks] if alerts and tasks else alerts + tasks
