"""The CPU and memory of pods, from the metrics API. The API has only the latest sample, so the history is kept here."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterable, Sequence
from typing import NamedTuple

from bevel_tui.records.objects import KubeObject, Object
from bevel_tui.records.text.quantities import quantity

#: the samples in a chart
_SAMPLES = 4
#: higher bars would touch those of the row above
_BARS = "▁▂▃▄"
#: below this peak, a chart stays low: the noise of an idle node is no load
_QUIET_MILLICORES = 500.0


class Usage(NamedTuple):
    """`millicores` has the recent samples, the latest last. `memory` is in bytes."""

    millicores: tuple[float, ...]
    memory: float


class UsageHistory:
    """The samples of all pods whose namespaces were recorded."""

    def __init__(self) -> None:
        self._samples: dict[tuple[str, str], dict[str, deque[tuple[float, float]]]] = {}

    def record(self, cluster: str, namespace: str, pod_metrics: Iterable[Object]) -> None:
        """Add one sample for each PodMetrics. The namespace's other pods are forgotten."""
        earlier = self._samples.get((cluster, namespace), {})
        pods = {}
        for metrics in map(KubeObject, pod_metrics):
            usages = [container.mapping("usage") for container in metrics.parts("containers")]
            cores, memory = (float(sum(quantity(usage.get(key, 0)) for usage in usages)) for key in ("cpu", "memory"))
            samples = pods[metrics.name] = earlier.get(metrics.name) or deque(maxlen=_SAMPLES)
            samples.append((1000 * cores, memory))
        self._samples[cluster, namespace] = pods

    def find(self, cluster: str, namespace: str, pod: str) -> Usage | None:
        """None if the pod has no sample."""
        samples = self._samples.get((cluster, namespace), {}).get(pod)
        return Usage(tuple(millicores for millicores, _ in samples), samples[-1][1]) if samples else None


def format_cpu(millicores: Sequence[float]) -> str:
    """A chart of the samples and the latest one, such as ``▁▂▄  310m``."""
    peak = max(_QUIET_MILLICORES, *millicores)
    chart = "".join(_BARS[min(len(_BARS) - 1, int(len(_BARS) * sample / peak))] for sample in millicores)
    return f"{chart:>{_SAMPLES}} {millicores[-1]:4.0f}m"


def format_memory(memory: float) -> str:
    """Bytes as ``92Mi`` or ``1.5Gi``."""
    return f"{memory / 2**30:.1f}Gi" if memory >= 2**30 else f"{memory / 2**20:.0f}Mi"
