"""Creation of a Secret that charts need. An existing Secret is only written if its content differs."""

from __future__ import annotations

import time
from collections.abc import Mapping

from bevel_tui.clusters.create_missing import create_missing
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.task_scheduler import Result
from bevel_tui.records.labels import is_ours, network_labels
from bevel_tui.records.objects import KubeObject, Object
from bevel_tui.records.problem import Problem
from bevel_tui.records.steps import KeysStep, ObjectRef, SecretStep

_TOO_LATE = Problem(
    "The nodes have restarted too late for this change of the rules.", "Deploy again, which allows twice the time."
)


async def perform(ctx: RunContext, step: SecretStep) -> Result:
    """Create or update the Secret. One that bevel-tui did not create is left unchanged. Raises ApiError."""
    client = ctx.access(step).client
    data = ctx.tools.secrets.data(step)
    existing_secret = await client.get(ObjectRef("v1", "Secret", step.name, step.namespace))
    if existing_secret is None:
        new_secret = build_secret(ctx, step, data, step.secret_type)
        if step.too_late_at:  # the pods go by the cluster's clock, which a dry run tells
            server_time = KubeObject(await client.try_create(new_secret)).created_at
            if max(time.time(), server_time or 0) >= step.too_late_at:
                return Result("failed", problem=_TOO_LATE)
        if not await create_missing(client, new_secret):
            return await perform(ctx, step)
        return Result("ok")
    if KubeObject(existing_secret).data == data:
        return Result("unchanged")
    if not is_ours(existing_secret):
        text = f"Secret {step.namespace}/{step.name} exists, but bevel-tui did not create it and will not change it."
        ctx.warn(step, text)
        return Result("unchanged")
    existing_secret["data"] = data
    existing_secret["metadata"].pop("managedFields", None)
    await client.replace(existing_secret)
    if step.applied_by is not None:
        await client.delete(step.applied_by)
    return Result("ok")


def build_secret(ctx: RunContext, step: SecretStep | KeysStep, data: Mapping[str, str], kind: str = "Opaque") -> Object:
    """Return the Secret of a step. `data` is in base64."""
    metadata = {"name": step.name, "namespace": step.namespace, "labels": network_labels(ctx.plan.network_name)}
    return {"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "type": kind, "data": data}
