"""Creation of a Secret that charts need. An existing Secret is only written if its content differs."""

from __future__ import annotations

from bevel_tui.clusters.create_missing import create_missing
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.task_scheduler import Result
from bevel_tui.records.events import Notice
from bevel_tui.records.labels import is_ours, network_labels
from bevel_tui.records.steps import ObjectRef, SecretStep


async def perform(ctx: RunContext, step: SecretStep) -> Result:
    """Create or update the Secret. One that bevel-tui did not create is left unchanged. Raises ApiError."""
    client = ctx.access(step).client
    data = ctx.tools.secrets.data(step)
    existing_secret = await client.get(ObjectRef("v1", "Secret", step.name, step.namespace))
    if existing_secret is None:
        new_secret = {
            "apiVersion": "v1",
            "kind": "Secret",
            "metadata": {
                "name": step.name,
                "namespace": step.namespace,
                "labels": network_labels(ctx.plan.network_name),
            },
            "type": step.secret_type,
            "data": data,
        }
        if not await create_missing(client, new_secret):
            return await perform(ctx, step)
        return Result("ok")
    if (existing_secret.get("data") or {}) == data:
        return Result("unchanged")
    if not is_ours(existing_secret):
        ctx.emit(
            Notice(
                level="warning",
                cluster=step.cluster,
                step=step.id,
                text=f"Secret {step.namespace}/{step.name} exists, but bevel-tui did not create it and will not change it.",
            )
        )
        return Result("unchanged")
    existing_secret["data"] = data
    existing_secret["metadata"].pop("managedFields", None)
    await client.replace(existing_secret)
    if step.applied_by is not None:
        await client.delete(step.applied_by)
    return Result("ok")
