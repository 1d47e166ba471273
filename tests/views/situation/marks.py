"""What the drawing of a snapshot marks, in words that a test can compare."""

from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.text.display.state_labels import CAUSE, SUSPECT
from bevel_tui.views.network_drawings import describe_snapshot
from bevel_tui.views.situation.evaluate import evaluate_situations
from bevel_tui.views.snapshots.overview import overview


def draw_snapshot(snapshot):
    diagnosis = diagnose(snapshot)
    return describe_snapshot(snapshot, overview(snapshot, diagnosis), evaluate_situations(snapshot, diagnosis))


def list_marks(drawing, states=(CAUSE, SUSPECT, "failed", "warning")):
    """The innermost parts in these states, such as ``carrier/peer#1``, ``west gateway`` or ``east>west``."""
    marks = [f"{start}>{end}" for (start, end), state in sorted(drawing.links.items()) if state in states]
    for cluster in drawing.clusters:
        parts = {"gateway": cluster.gateway_state, "DNS": cluster.domain_state}
        inside = [f"{cluster.name} {part}" for part, state in parts.items() if state in states]
        for organization in cluster.organizations:
            inside += _list_nodes(organization, states) or [organization.name] * (organization.state in states)
        marks += inside or [cluster.name] * (cluster.state in states)
    return marks


def _list_nodes(organization, states):
    roles = [node.role for node in organization.nodes]
    return [
        f"{organization.name}/{node.role}#{roles[: index + 1].count(node.role)}"
        for index, node in enumerate(organization.nodes)
        if node.state in states
    ]
