"""Render a planned release with Helm, without contacting a cluster or reading any secrets."""

from __future__ import annotations

import tempfile
from dataclasses import replace
from pathlib import Path

from bevel_tui.clusters.helm.driver import HelmDriver, HelmOperation
from bevel_tui.clusters.helm.release_charts import ReleaseCharts
from bevel_tui.plan.observed.release_records import objects
from bevel_tui.records.objects import Object
from bevel_tui.records.steps import ClusterFact, ObjectValue, ReleaseStep, SecretValue
from bevel_tui.text.json_trees import map_leaves

#: these must be plain words, because charts insert values into YAML unquoted
SECRET = "masked"  # noqa: S105 - a name, not a secret
UNKNOWN = "unknown"


async def render_release(step: ReleaseStep, charts: ReleaseCharts, driver: HelmDriver) -> tuple[Object, ...]:
    """Return the objects that a release renders, including hooks. Raise BevelError if the chart is missing or invalid.

    The preset's secrets are replaced with `SECRET`, and values that come from the cluster with `UNKNOWN`. Handoff files
    are empty.
    """
    step = replace(step, values=map_leaves(step.values, _fill_reference))
    with tempfile.TemporaryDirectory() as folder:
        operation = HelmOperation(
            verb="install",
            release=step.release,
            namespace=str(step.namespace),
            kubeconfig=None,
            context="",
            chart=await charts.prepare(step, Path(folder), {}),
            values=step.values,
        )
        return objects(await driver.render(operation))


def _fill_reference(value: object) -> object:
    if isinstance(value, SecretValue):
        return SECRET
    if isinstance(value, ClusterFact) and value.what == "parameters":
        return {}
    return UNKNOWN if isinstance(value, ClusterFact | ObjectValue) else value
