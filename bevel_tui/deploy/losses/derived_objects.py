"""Create deleted objects again whose content follows from Secrets that still exist."""

from __future__ import annotations

import base64
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from bevel_tui.clusters.connected_cluster import Access
from bevel_tui.clusters.create_missing import create_missing
from bevel_tui.deploy.run.run_context import RunContext
from bevel_tui.plan.running.mounted_objects import read_secret_data
from bevel_tui.platforms.registry import platform
from bevel_tui.records.events import Notice
from bevel_tui.records.objects import WITHOUT_HELM_RECORDS
from bevel_tui.records.steps import ObjectRef, ReleaseStep


@dataclass(frozen=True, slots=True)
class DerivedObject:
    """A deleted object, its data as text, and the Secrets from which it follows, in words."""

    ref: ObjectRef
    data: Mapping[str, str]
    source: str

    def manifest(self) -> dict[str, Any]:
        """The object to create."""
        is_secret = self.ref.kind == "Secret"
        data = {key: base64.b64encode(text.encode()).decode() if is_secret else text for key, text in self.data.items()}
        metadata = {"name": self.ref.name, "namespace": self.ref.namespace}
        return {"apiVersion": "v1", "kind": self.ref.kind, "metadata": metadata, "data": data}


async def find_derived_objects(access: Access, platform_name: str, step: ReleaseStep) -> list[DerivedObject]:
    """Return the missing objects of a release that the platform can derive. Raises ApiError."""
    record = platform(platform_name)
    if record.derived_config_maps is None and record.derived_secrets is None:
        return []
    listed_secrets = await access.client.list("v1", "Secret", step.namespace, fields=WITHOUT_HELM_RECORDS)
    secrets = read_secret_data(listed_secrets)
    derived_objects = []
    for ref in [product.ref for product in step.produces]:
        if ref.kind == "Secret" and ref.name not in secrets and record.derived_secrets is not None:
            data = record.derived_secrets(ref.name, secrets)
            if data is not None:
                derived_objects.append(DerivedObject(ref, data, "the other keys of its identity"))
        if ref.kind == "ConfigMap" and record.derived_config_maps is not None:
            source = record.derived_config_maps.source(ref.name)
            if source not in secrets or await access.client.get(ref) is not None:
                continue
            try:
                data = record.derived_config_maps.data(secrets[source])
            except ValueError:  # the release creates both, or fails with a reason
                continue
            derived_objects.append(DerivedObject(ref, data, f"Secret {source}"))
    return derived_objects


async def create_derived_objects(ctx: RunContext, step: ReleaseStep) -> None:
    """Create the missing objects of a release that the platform can derive. Raises ApiError."""
    for derived in await find_derived_objects(ctx.access(step), ctx.network.platform.type, step):
        if await create_missing(ctx.access(step).client, derived.manifest()):
            name = f"{derived.ref.kind} {derived.ref.namespace}/{derived.ref.name}"
            text = f"{name} was deleted. bevel-tui is recreating it from {derived.source}."
            ctx.emit(Notice(cluster=step.cluster, step=step.id, text=text))
