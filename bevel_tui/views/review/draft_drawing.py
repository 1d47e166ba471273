"""Describe the wizard's answers as a `Drawing`."""

from __future__ import annotations

from bevel_tui.network.wizard import choices, fields, questions, tables
from bevel_tui.network.wizard.answers import Draft
from bevel_tui.network.wizard.loss_outlook import LossOutlook, predict_losses
from bevel_tui.network.wizard.proposals import role_field
from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.text.display.state_labels import draw_sign, few, style
from bevel_tui.views.review.drawing import ClusterBox, Drawing, OrganizationBox

#: maximum number of symbols for one role; validation refuses larger counts, but the user may have typed one
_MAX_NODES = 100
_JOINING = "The founder adds the other companies, and proposes your nodes."


def describe_draft(draft: Draft) -> Drawing:
    """Return a drawing of the wizard's current answers and suggestions, marking the parts that have errors."""
    facts = [PLATFORMS[draft.platform].title]
    if draft.is_joining:
        return Drawing(_plan_joining_cluster(draft), facts=tuple(facts), verdict=((_JOINING, "dim"),))
    for table in tables.list_tables(draft)[1:]:
        names = [tables.name_entry(draft, root) for root in tables.list_entries(draft, table)]
        if names:
            facts.append(f"{table.title.lower()}: {few(names)}")
    outlook = predict_losses(draft)
    clusters = tuple(_plan_cluster(draft, index, outlook) for index in range(len(draft.clusters)))
    verdict = (draw_sign(outlook.state), (outlook.sentence, style(outlook.state)))
    return Drawing(clusters, facts=tuple(facts), verdict=verdict)


def _plan_joining_cluster(draft: Draft) -> tuple[ClusterBox, ...]:
    organizations = tuple(OrganizationBox(name, ()) for name in draft.list_names("organizations"))
    domain = str(draft.get(("clusters", 0, "domain")) or "")
    return tuple(ClusterBox(name, organizations, domain=domain) for name in draft.list_names("clusters"))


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
    has_error = _has_wrong_answer(draft, "clusters", index)
    return ClusterBox(name, organizations, has_error, gateway, domain=domain, if_lost=outlook.clusters[name])


def _plan_organization(draft: Draft, index: int) -> OrganizationBox:
    name = str(draft.get(("organizations", index, "name")))
    has_error = _has_wrong_answer(draft, "organizations", index)
    return OrganizationBox(name, _list_planned_nodes(draft, index), has_error, "" if index else "founder")


def _has_wrong_answer(draft: Draft, *path: str | int) -> bool:
    """Return whether an answer under `path` has an error. Questions that have not been answered yet do not count."""
    errors = [problem for problem in draft.evaluate().at(path) if problem.severity == "error" and len(problem.path) > 2]
    return any(draft.find_answer(error.path) is not None for error in errors)


def _list_planned_nodes(draft: Draft, index: int) -> tuple[str, ...]:
    nodes: list[str] = []
    for key in questions.counted(draft):
        path = ("organizations", index, role_field(draft.platform), key)
        count = draft.get(path)
        count = fields.field(path).default if count is None else count
        role = key if key == "ipfs" else key.replace("ies", "y").removesuffix("s")
        nodes += [role] * min(_MAX_NODES, count if isinstance(count, int) else bool(count))
    return tuple(nodes)
