"""Track the CPU and memory usage of pods.

The metrics API only returns the latest sample, so the history is kept here.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Iterable, Sequence
from typing import NamedTuple

from bevel_tui.records.objects import KubeObject, Object
from bevel_tui.text.quantities import quantity

#: the number of samples in a chart
_SAMPLES = 4
#: taller bars would touch the row above
_BARS = "▁▂▃▄"
#: the minimum scale of a chart, so that noise from an idle node does not look like load
_QUIET_MILLICORES = 100.0
#: keeps a steady load from filling the chart
_HEADROOM = 1.3


class Usage(NamedTuple):
    """A pod's resource usage. `millicores` holds the recent CPU samples, oldest first, and `memory` is in bytes."""

    millicores: tuple[float, ...]
    memory: float


class UsageHistory:
    """The recent usage samples for all pods in the recorded namespaces."""

    def __init__(self) -> None:
        self._samples: dict[tuple[str, str], dict[str, deque[tuple[float, float]]]] = {}

    def record(self, cluster: str, namespace: str, pod_metrics: Iterable[Object]) -> None:
        """Add a sample for each PodMetrics object, and drop the history of any other pods in the namespace."""
        earlier = self._samples.get((cluster, namespace), {})
        pods = {}
        for metrics in map(KubeObject, pod_metrics):
            usages = [container.mapping("usage") for container in metrics.parts("containers")]
            cores, memory = (float(sum(quantity(usage.get(key, 0)) for usage in usages)) for key in ("cpu", "memory"))
            samples = pods[metrics.name] = earlier.get(metrics.name) or deque(maxlen=_SAMPLES)
            samples.append((1000 * cores, memory))
        self._samples[cluster, namespace] = pods

    def find(self, cluster: str, namespace: str, pod: str) -> Usage | None:
        """Return a pod's usage, or None if there are no samples for it."""
        samples = self._samples.get((cluster, namespace), {}).get(pod)
        return Usage(tuple(millicores for millicores, _ in samples), samples[-1][1]) if samples else None


def format_cpu(millicores: float) -> str:
    """Format CPU usage as kubectl does, such as ``310m``."""
    return f"{millicores:.0f}m"


def draw_cpu_trend(millicores: Sequence[float]) -> str:
    """Draw CPU samples as a sparkline of fixed width."""
    peak = max(_QUIET_MILLICORES, _HEADROOM * max(millicores))
    chart = "".join(_BARS[min(len(_BARS) - 1, int(len(_BARS) * sample / peak))] for sample in millicores)
    return chart.ljust(_SAMPLES)


def format_memory(memory: float) -> str:
    """Format a number of bytes as kubectl does, such as ``1536Mi``. With one unit, the column sorts correctly."""
    return f"{memory / 2**20:.0f}Mi"
