"""Releases whose digest differs from the plan, although the values in Helm's record say that they must stay as they are.

- A chart of bevel-tui is generated from its values. If these are equal, a later version generates it differently. That is
  a correction, which waits for its owner.
- A finished Job must not run again for a new label or mirror: it has cast a vote or committed a chaincode. A Job that has
  not finished may need exactly this change, because it cannot pull its image or finds no node.
"""

from __future__ import annotations

import base64
from collections.abc import Mapping
from typing import Literal

from bevel_tui.plan.corrections import has_only_jobs
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.object_values import put_object_values
from bevel_tui.plan.running.release_records import unpacked
from bevel_tui.plan.running.running_cluster import RunningCluster
from bevel_tui.plan.running.step_questions import GivenSecrets
from bevel_tui.records.errors import BevelError
from bevel_tui.records.objects import JsonView
from bevel_tui.records.release_revision import Record
from bevel_tui.records.steps import ClusterFact, ObjectValue, ReleaseStep

#: ``chart``: only the generated chart differs. ``policy``: only the pod policy of Jobs differs
Difference = Literal["chart", "policy", "other"]


def find_difference(
    proposal: Proposal, cluster: RunningCluster, step: ReleaseStep, installed: Record, followed: Mapping[str, bytes]
) -> Difference:
    """Return why a release has another digest than planned."""
    if step.origin != "own" and not has_only_jobs(step):
        return "other"
    release = read_release(cluster, step, installed)
    if release is None or not followed.items() <= list_chart_files(release).items():
        return "other"
    try:
        planned = proposal.running.answer(GivenSecrets()).fill(put_object_values(step.values, cluster.get))
    except BevelError:  # the step that creates the object has not run
        return "other"
    recorded = release.mapping("config")
    if has_values(recorded, planned):
        return "chart" if step.origin == "own" else "other"
    is_policy = has_only_jobs(step) and has_values(_without_policy(recorded), _without_policy(planned))
    return "policy" if is_policy else "other"


def read_release(cluster: RunningCluster, step: ReleaseStep, record: Record) -> JsonView | None:
    """Return Helm's record with its values, which must not be shown. None if it is damaged."""
    try:
        return JsonView(cluster.unpack(step, record, unpacked))
    except ValueError:
        return None


def list_chart_files(release: JsonView) -> dict[str, bytes]:
    """Return the templates and files in Helm's record by their paths. It has no subcharts."""
    entries = release.parts("chart", "templates") + release.parts("chart", "files")
    return {entry["name"]: base64.b64decode(entry.text("data")) for entry in entries}


def has_values(installed: object, planned: object) -> bool:
    """Whether two trees of values are equal. As in the digest, values that only the cluster knows do not count."""
    if isinstance(planned, ClusterFact | ObjectValue):
        return True
    if isinstance(planned, Mapping) and isinstance(installed, Mapping | None):
        installed = installed or {}
        return all(has_values(installed.get(key), planned.get(key)) for key in {*installed, *planned})
    if isinstance(planned, list | tuple) and isinstance(installed, list):
        return len(planned) == len(installed) and all(map(has_values, installed, planned))
    return bool(installed == planned)


def _without_policy(values: Mapping[str, object]) -> dict[str, object]:
    return {**values, "global": {**JsonView(values).part("global"), "podPolicy": None}}
