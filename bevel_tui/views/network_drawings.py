"""Build drawings of the network that is being planned in the wizard, and of the networks on the start screen."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from bevel_tui.network.wizard import choices, fields, questions, tables
from bevel_tui.network.wizard.answers import Draft
from bevel_tui.network.wizard.loss_outlook import LossOutlook, predict_losses
from bevel_tui.network.wizard.proposals import role_field
from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.text.display.state_labels import CAUSE, SUSPECT, draw_sign, few, style
from bevel_tui.views.drawing import (
    AFFECTED,
    PLANNED,
    ClusterBox,
    Drawing,
    DrawnNode,
    OrganizationBox,
    find_worst,
)
from bevel_tui.views.situation.model import MapPlace, Situation
from bevel_tui.views.snapshots.overview import ClusterRow, OrganizationRow, Overview

#: maximum number of symbols for one role; validation refuses larger counts, but the user may have typed one
_MAX_NODES = 100
#: a box around a cause is only coloured, so that the highlight stays with the cause itself
_AROUND = {CAUSE: "failed", SUSPECT: "warning", "absent": PLANNED}


def describe_draft(draft: Draft) -> Drawing:
    """Return a drawing of the wizard's current answers and suggestions, marking the parts that have errors."""
    facts = [PLATFORMS[draft.platform].title]
    for table in tables.list_tables(draft)[1:]:
        names = [tables.name_entry(draft, root) for root in tables.list_entries(draft, table)]
        if names:
            facts.append(f"{table.title.lower()}: {few(names)}")
    outlook = predict_losses(draft)
    clusters = tuple(_plan_cluster(draft, index, outlook) for index in range(len(draft.clusters)))
    verdict = (draw_sign(outlook.state), (outlook.sentence, style(outlook.state)))
    return Drawing(clusters, facts=tuple(facts), verdict=verdict)


def _plan_cluster(draft: Draft, index: int, outlook: LossOutlook) -> ClusterBox:
    name = str(draft.get(("clusters", index, "name")))
    gateway = ""
    domain = ""
    numbers = [n for n in range(len(draft.organizations)) if draft.get(("organizations", n, "cluster")) == name]
    if draft.gateway != "none":
        gateway = choices.name_gateway(draft.gateway, draft.get(("gateway", "edition")))
        if not (draft.by_address or draft.has_address_names):
            domain = str(draft.get(("clusters", index, "domain")) or "")
    organizations = tuple(_plan_organization(draft, number) for number in numbers)
    state = _evaluate_answers(draft, "clusters", index)
    return ClusterBox(name, organizations, state, gateway, domain=domain, if_lost=outlook.clusters[name])


def _plan_organization(draft: Draft, index: int) -> OrganizationBox:
    name = str(draft.get(("organizations", index, "name")))
    state = _evaluate_answers(draft, "organizations", index)
    return OrganizationBox(name, _list_planned_nodes(draft, index), state, "" if index else "founder")


def _evaluate_answers(draft: Draft, *path: str | int) -> str:
    """Return "failed" if an answer under `path` has an error.

    Questions that have not been answered yet do not count.
    """
    errors = [problem for problem in draft.evaluate().at(path) if problem.severity == "error" and len(problem.path) > 2]
    return "failed" if any(draft.find_answer(error.path) is not None for error in errors) else "planned"


def _list_planned_nodes(draft: Draft, index: int) -> tuple[DrawnNode, ...]:
    nodes: list[DrawnNode] = []
    for key in questions.counted(draft):
        path = ("organizations", index, role_field(draft.platform), key)
        count = draft.get(path)
        count = fields.field(path).default if count is None else count
        role = key if key == "ipfs" else key.replace("ies", "y").removesuffix("s")
        nodes += [DrawnNode(role)] * min(_MAX_NODES, count if isinstance(count, int) else bool(count))
    return tuple(nodes)


def describe_snapshot(snapshot: Snapshot, overview: Overview, situations: Mapping[str, Situation]) -> Drawing:
    """Return a drawing of a snapshot's networks, with the marks of their `situations`."""
    # a cluster without organizations only hosts a network that is not shown
    rows = [row for row in overview.clusters if row.organizations or row.state != "ok" or not snapshot.networks]
    links: dict[tuple[str, str], str] = {}
    for situation in situations.values():
        for link, mark in situation.links.items():
            links[link] = find_worst((mark, links.get(link, mark)))
    return Drawing(tuple(_describe_cluster(snapshot, row, situations) for row in rows), links)


def _find_mark(situations: Iterable[Situation], place: MapPlace) -> str:
    marks = [situation.places[place] for situation in situations if place in situation.places]
    return find_worst(marks) if marks else ""


def _mark_box(own_mark: str, contents: Iterable[str]) -> str:
    return find_worst((own_mark, *(_AROUND.get(state, state) for state in contents)))


def _describe_cluster(snapshot: Snapshot, row: ClusterRow, situations: Mapping[str, Situation]) -> ClusterBox:
    name = row.cluster
    members = [one for one in row.organizations if one.place.organization]
    organizations = tuple(_describe_organization(one, situations[one.place.network]) for one in members)
    gateway_mark = _find_mark(situations.values(), MapPlace("gateway", name))
    domain_mark = _find_mark(situations.values(), MapPlace("name", name))
    faults = [mark for mark in (gateway_mark, domain_mark) if mark not in ("", "ok", AFFECTED)]
    has_gateway = len(members) < len(row.organizations) or gateway_mark in faults
    contents = [organization.state for organization in organizations] or [row.state]
    network_domains = (network.domains.get(name) for network in snapshot.networks)
    domains = dict.fromkeys(domain for domain in network_domains if domain)
    return ClusterBox(
        name,
        organizations,
        _mark_box(_find_mark(situations.values(), MapPlace("cluster", name)), (*contents, *faults)),
        " ".join(row.addresses) or ("gateway" if has_gateway else ""),
        gateway_mark or PLANNED,
        ", ".join(domains),
        domain_state=domain_mark or PLANNED,
    )


def _describe_organization(row: OrganizationRow, situation: Situation) -> OrganizationBox:
    name = row.place.organization or ""
    nodes = tuple(DrawnNode(node.role, node.mark) for node in situation.nodes if node.step.organization == name)
    contents = [node.state for node in nodes] or [row.state]
    if situation.clients.get(name) == "no":
        contents.append(AFFECTED)
    state = _mark_box(situation.places.get(MapPlace("organization", row.place.cluster, name), ""), contents)
    return OrganizationBox(name, nodes, state, network=situation.network)
