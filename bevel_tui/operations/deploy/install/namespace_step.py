"""Creation of a namespace. An existing one is used without changes, and never deleted."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from bevel_tui.clusters.create_missing import create_missing
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.task_scheduler import Result
from bevel_tui.records.labels import network_labels
from bevel_tui.records.objects import get_status
from bevel_tui.records.problem import Problem
from bevel_tui.records.steps import NamespaceStep, ObjectRef
from bevel_tui.records.text.shell import kubectl


async def perform(ctx: RunContext, step: NamespaceStep) -> Result:
    """Create the namespace if it does not exist. Raises ApiError."""
    client = ctx.access(step).client
    name = str(step.namespace)
    existing_namespace = await client.get(ObjectRef("v1", "Namespace", name))
    if existing_namespace is None:
        labels = {**dict(step.labels), **network_labels(ctx.plan.network_name)}
        new_namespace = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name, "labels": labels}}
        return Result("ok" if await create_missing(client, new_namespace) else "unchanged")
    if get_status(existing_namespace).get("phase") == "Terminating":
        return Result(
            "failed",
            problem=Problem(
                f"Namespace {name} is being deleted{_deletion_reasons(existing_namespace)}.",
                f"Wait until the namespace is deleted. If this takes too long, find out why: {kubectl(ctx.access(step).context)} "
                f"get namespace {name} -o yaml",
            ),
        )
    return Result("unchanged")


def _deletion_reasons(namespace: Mapping[str, Any]) -> str:
    """Return the reasons for a pending deletion, from the conditions of the namespace."""
    conditions = get_status(namespace).get("conditions") or ()
    reasons = [str(c.get("message")).rstrip(".") for c in conditions if c.get("status") == "True" and c.get("message")]
    return f": {'; '.join(reasons)}" if reasons else ""
