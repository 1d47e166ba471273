"""Creation of a node's keys, for charts whose own keys would be wrong.

The keys are written from this process's memory directly into the Secret. An existing Secret is never changed.
"""

from __future__ import annotations

import asyncio
import base64
import secrets
from collections.abc import Mapping

from bevel_tui.clusters.create_missing import create_missing
from bevel_tui.operations.deploy.install import passwords_step
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.task_scheduler import Result
from bevel_tui.platforms.registry import node_keys
from bevel_tui.records.labels import network_labels
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import KeysStep, ObjectRef, PasswordsStep
from bevel_tui.records.text.shell import kubectl


async def perform(ctx: RunContext, step: KeysStep) -> Result:
    """Create the Secret if it does not exist. If an existing one lacks a key, the step fails. Raises ApiError."""
    if isinstance(step, PasswordsStep):
        return await passwords_step.perform(ctx, step)
    client = ctx.access(step).client
    ref = ObjectRef("v1", "Secret", step.name, step.namespace)
    existing_secret = await client.get(ref)
    if existing_secret is not None:
        return _check_existing_keys(step, KubeObject(existing_secret).data, ctx.access(step).context)
    password = None if step.password is None else str(ctx.tools.secrets.fill(step.password))
    data = await asyncio.to_thread(make_keys, step.keys, password)
    new_secret = {
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": {"name": step.name, "namespace": step.namespace, "labels": network_labels(ctx.plan.network_name)},
        "type": "Opaque",
        "data": {key: base64.b64encode(value.encode()).decode() for key, value in data.items()},
    }
    if not await create_missing(client, new_secret):
        return await perform(ctx, step)
    return Result("ok")


def make_keys(kind: str, password: str | None) -> dict[str, str]:
    """Return the keys of a Secret and their values as text. Raises KeyError for an unknown kind."""
    return node_keys(kind).make(password or secrets.token_urlsafe(24))


def _check_existing_keys(step: KeysStep, data: Mapping[str, str], context: str) -> Result:
    lacking = sorted(key for key in node_keys(step.keys).NAMES if not data.get(key))
    if not lacking:
        return Result("unchanged")
    return Result.failed(
        f"Secret {step.namespace}/{step.name} exists, but has no value for {', '.join(lacking)}: Bevel's hook leaves "
        f"the Secret incomplete when the hook generates the keys.",
        f"If the node is installed, uninstall it. Then delete the Secret "
        f"({kubectl(context, step.namespace)} delete secret {step.name}) and run the same command again.",
    )
