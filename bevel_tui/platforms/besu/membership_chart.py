"""bevel-tui's own chart for the Jobs that manage a Besu network's members and chain rules.

Each release has a single Job, which announces an organization's nodes, admits the network's nodes, connects to
partners, or confirms new rules. See `membership`, `partners.external_nodes` and `chain_rules` for the design. The values
become the Job's environment, so the Job reruns when they change.
"""

from __future__ import annotations

from collections.abc import Mapping

from bevel_tui.charts.pod_behaviour import ChartBehaviour, ChartFile, describe_pods, job_container
from bevel_tui.platforms.common import manifest_builders, shared_charts
from bevel_tui.platforms.common.chart_values import Chart
from bevel_tui.platforms.common.container_changes import TEMPORARY_FOLDER, TOOLS_IMAGE
from bevel_tui.platforms.common.ledger_manifests import build_job
from bevel_tui.records.objects import MutableObject, Object
from bevel_tui.records.steps import ReleaseStep
from bevel_tui.text.shell import read_script

CHART = "besu-membership"
VERSION = "1.0.0"
#: the ConfigMap key for announcements and for the list of known nodes
NODES_KEY = "nodes.json"
#: the environment variable that holds the organization's own announcement
OWN_VARIABLE = "ANNOUNCED_OWN"
_SCRIPTS = {
    "announce": "announce_nodes.sh",
    "admit": "admit_nodes.sh",
    "confirm": "confirm_rules.sh",
    "connect": "connect_partners.sh",
}

behaviours: Mapping[str, ChartBehaviour] = {
    CHART: describe_pods(
        VERSION,
        job_container(r"announce-(?:validators|nodes)", r"announce", 0.5, "besu-announce"),
        job_container(r"admit-(?:validators|nodes)", r"admit", 1.0, "besu-admit"),
        job_container(r"confirm-rules", r"confirm", 1.0, "besu-confirm"),
        job_container(r"connect-partners", r"connect", 0.5, "besu-connect"),
    )
}


def name_variable(index: int) -> str:
    """Return the name of the environment variable that holds the announcement from the release's file at `index`."""
    return f"ANNOUNCED_{index}"


def manifests(step: ReleaseStep) -> tuple[Object, ...]:
    """Return all objects of the release. Raise KeyError if the step uses a different chart."""
    if step.chart != CHART:
        raise KeyError(step.chart)
    chart = Chart(step)
    action = chart.text("action")
    environment: list[MutableObject] = manifest_builders.env({"HOME": TEMPORARY_FOLDER, **chart.value("environment")})
    environment += [{"name": name_variable(index), "value": ChartFile(file)} for index, file in enumerate(step.files)]
    own_announcement = chart.text("ownAnnouncement")
    if own_announcement:
        source = {"configMapKeyRef": {"name": own_announcement, "key": NODES_KEY}}
        environment.append({"name": OWN_VARIABLE, "valueFrom": source})
    container = {
        **manifest_builders.container(action, TOOLS_IMAGE, env=environment),
        "command": ["bash", "-c", read_script(__file__, _SCRIPTS[action])],
    }
    labels = manifest_builders.labels(
        chart.release, chart.namespace, name=CHART, component=f"{action}-job", part_of=chart.release
    )
    job = build_job(chart, chart.release, labels, container, pull_secret=chart.pull_secret)
    return shared_charts.with_placement([job], chart)
