"""Fill in the values that objects of the cluster contain, just before Helm gets them."""

from __future__ import annotations

from typing import Any

from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.plan.object_values import put_object_values, read_value
from bevel_tui.records.steps import ObjectValue, find_placeholders

__all__ = ["fill_object_values", "read_value"]


async def fill_object_values(tree: Any, client: ClusterClient) -> Any:
    """Return a copy of a tree of values with every `ObjectValue` replaced. Raises BevelError(STEP_FAILED) and ApiError."""
    refs = dict.fromkeys(value.ref for value in find_placeholders(tree, ObjectValue))
    return put_object_values(tree, {ref: await client.get(ref) for ref in refs}.get)
