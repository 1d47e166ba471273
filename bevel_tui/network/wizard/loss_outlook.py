"""Say what the loss of each cluster would do to the network that the user is editing. All functions are pure."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Literal, NamedTuple

from bevel_tui.network.changes.surviving_layout import VoterLayout, describe_layout, find_surviving_layout
from bevel_tui.network.ledger.fatal_losses import describe_data_losses, find_critical_clusters
from bevel_tui.network.ledger.services import list_services
from bevel_tui.network.load import validate_data
from bevel_tui.network.model import Network
from bevel_tui.network.wizard.answers import Draft
from bevel_tui.platforms.common.quorums import MIN_CLUSTERS, Service
from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.text.enumerations import join_names

LossState = Literal["ok", "warning", "unknown"]

_OUTSIDE = "What the loss of a cluster does depends on nodes outside this preset."


class LossOutlook(NamedTuple):
    """A verdict on all clusters, and the state of each. ``warning`` means that its loss stops transactions."""

    state: LossState
    sentence: str
    clusters: Mapping[str, LossState]


def predict_losses(draft: Draft) -> LossOutlook:
    """Return what the loss of each cluster would do, even if questions such as the domains are still unanswered."""
    names = draft.list_names("clusters")
    network = draft.evaluate().network or _build_layout(draft)
    if network is None:
        sentence = "Fix the errors to see what the loss of a cluster does."
        return LossOutlook("unknown", sentence, dict.fromkeys(names, "unknown"))
    outlook = assess_network(network)
    would_spread = draft.kept_layout != draft.platform and PLATFORMS[draft.platform].voter_counts
    if outlook.state == "warning" and len(names) < MIN_CLUSTERS and would_spread:
        return outlook._replace(sentence=f"{outlook.sentence} Three clusters avoid that.")
    if outlook.state == "warning" and (layout := find_draft_layout(draft)):
        return outlook._replace(sentence=f"{outlook.sentence} {describe_layout(network, layout)} avoid that.")
    return outlook


def find_draft_layout(draft: Draft) -> VoterLayout:
    """Return the voters with which the network that the user is editing would survive, if it needs other ones."""
    network = draft.evaluate().network
    return {} if network is None else find_surviving_layout(network)


def spread_draft_voters(draft: Draft) -> None:
    """Give the organizations the voters of `find_draft_layout`."""
    record = PLATFORMS[draft.platform]
    if record.voter_counts is None:
        return
    for index, count in enumerate(find_draft_layout(draft).values()):
        draft.set(("organizations", index, record.roles_field, record.voter_counts.field), count)


def assess_network(network: Network) -> LossOutlook:
    """Return what the loss of each cluster would do to a valid network."""
    names = [cluster.name for cluster in network.clusters]
    states: dict[str, LossState] = dict.fromkeys(names, "unknown")
    services = list_services(network)
    if network.platform.joins_chain or not any(service.kind == "consensus" for service in services):
        return LossOutlook("unknown", _OUTSIDE, states)
    critical = find_critical_clusters(network)
    for name in names:
        if name not in critical:
            states[name] = "ok"
        elif any(service.needs_partners or not service.partners for service in critical[name]):
            states[name] = "warning"
    if not critical and any(describe_data_losses(network)):
        return LossOutlook("ok", "The ledger keeps running without any one cluster, but may lose private data.", states)
    if not critical:
        return LossOutlook("ok", "The ledger keeps running without any one cluster.", states)
    needed = [name for name in names if states[name] == "warning"]
    if not needed:
        return LossOutlook("unknown", _OUTSIDE, states)
    is_total = all(_is_total_outage(critical[name], services) for name in needed)
    sentence = f"Losing {join_names(needed, 'or', most=3)} stops {'the ledger' if is_total else 'some transactions'}."
    if all(service.kind == "endorsement" for name in needed for service in critical[name]):
        sentence += " Too few organizations could endorse."
    return LossOutlook("warning", sentence, states)


def _is_total_outage(stopped: Sequence[Service], services: Sequence[Service]) -> bool:
    remaining_kinds = {service.kind for service in services if service not in stopped}
    return any(service.kind not in remaining_kinds for service in stopped)


def _build_layout(draft: Draft) -> Network | None:
    """Return a network with only the draft's ledger and organizations, or None if those have errors."""
    document = draft.document()
    preset = {key: document[key] for key in ("apiVersion", "kind", "platform", "organizations")}
    clusters = []
    for index, name in enumerate(draft.list_names("clusters")):
        clusters.append({"name": name, "context": name, "domain": f"site{index}.example.test"})
    gateway = {"type": PLATFORMS[draft.platform].gateway}
    network, problems = validate_data({**preset, "name": "layout", "gateway": gateway, "clusters": clusters})
    return None if any(problem.severity == "error" for problem in problems) else network
