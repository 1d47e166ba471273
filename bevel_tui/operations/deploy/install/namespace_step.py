"""Creation of a namespace. An existing one is used without changes, and never deleted."""

from __future__ import annotations

from bevel_tui.clusters.create_missing import create_missing
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.task_scheduler import Result
from bevel_tui.records.labels import network_labels
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import NamespaceStep, ObjectRef
from bevel_tui.records.text.shell import kubectl


async def perform(ctx: RunContext, step: NamespaceStep) -> Result:
    """Create the namespace if it does not exist. Raises ApiError."""
    client = ctx.access(step).client
    name = str(step.namespace)
    namespace = KubeObject(await client.get(ObjectRef("v1", "Namespace", name)))
    if not namespace:
        labels = {**dict(step.labels), **network_labels(ctx.plan.network_name)}
        new_namespace = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name, "labels": labels}}
        return Result("ok" if await create_missing(client, new_namespace) else "unchanged")
    if namespace.phase != "Terminating":
        return Result("unchanged")
    reasons = [
        condition.message.rstrip(".") for condition in namespace.conditions if condition.is_true and condition.message
    ]
    why = f": {'; '.join(reasons)}" if reasons else ""
    command = f"{kubectl(ctx.access(step).context)} get namespace {name} -o yaml"
    remedy = f"Wait until the namespace is deleted. If this takes too long, find out why: {command}"
    return Result.failed(f"Namespace {name} is being deleted{why}.", remedy)
