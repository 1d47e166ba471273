"""The objects of a planned release, as Helm renders them without a cluster. No secret is read."""

from __future__ import annotations

import tempfile
from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any

from bevel_tui.clusters.helm.driver import HelmDriver, HelmOperation
from bevel_tui.clusters.helm.release_charts import ReleaseCharts
from bevel_tui.plan.running.release_records import objects
from bevel_tui.records.objects import Object
from bevel_tui.records.steps import ClusterFact, ObjectValue, ReleaseStep, SecretValue

#: plain words, because charts put values into YAML without quotes
SECRET, UNKNOWN = "masked", "unknown"


async def render_release(step: ReleaseStep, charts: ReleaseCharts, driver: HelmDriver) -> tuple[Object, ...]:
    """Return the objects, hooks included. Raises BevelError for the chart.

    Secrets of the preset are `SECRET`, values that only a cluster knows are `UNKNOWN`, and handed-off files are empty.
    """
    step = replace(step, values=_fill_references(step.values))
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


def _fill_references(value: Any) -> Any:
    if isinstance(value, SecretValue):
        return SECRET
    if isinstance(value, ClusterFact | ObjectValue):
        return {} if isinstance(value, ClusterFact) and value.what == "parameters" else UNKNOWN
    if isinstance(value, Mapping):
        return {key: _fill_references(item) for key, item in value.items()}
    return [_fill_references(item) for item in value] if isinstance(value, list | tuple) else value
