"""Patches that modify the rendered pods of any chart.

The modules that implement them also apply them to placeholder charts.
"""

from __future__ import annotations

from bevel_tui.charts.patches import Patch
from bevel_tui.platforms.common import container_changes, pod_policy

POD_POLICY = Patch(pod_policy.POD_POLICY, (), pod_policy.add_pod_policy)
NO_TRACING = Patch(pod_policy.NO_TRACING, (), pod_policy.remove_tracing)
CONTAINER_CHANGES = Patch(container_changes.CONTAINER_CHANGES, (), container_changes.add_container_changes)
NO_DOWNLOADS = Patch(container_changes.NO_DOWNLOADS, (), container_changes.remove_downloads)
