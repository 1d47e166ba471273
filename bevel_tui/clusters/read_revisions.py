"""Read the revisions of Helm releases. They are listed from their labels, to avoid unpacking every record."""

from __future__ import annotations

import asyncio
from typing import Any

from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.plan.observed.release_records import decode
from bevel_tui.plan.observed.step_questions import UnpackedRecord
from bevel_tui.records.objects import Object
from bevel_tui.records.release_revision import HELM_RECORDS, Record, group_revisions
from bevel_tui.records.steps import ObjectRef


async def release_records(client: ClusterClient, namespace: str) -> dict[str, tuple[Record, ...]]:
    """Return the revisions of each release in a namespace, based on the labels of Helm's Secrets.

    May raise ApiError.
    """
    return group_revisions(await client.list("v1", "Secret", namespace, labels=HELM_RECORDS))


async def installed_objects(client: ClusterClient, namespace: str, secret: str) -> tuple[Object, ...]:
    """Return the objects in a release revision, excluding hooks. May raise ApiError.

    The result is empty if the revision's record is missing or invalid.
    """
    record_secret = await client.get(ObjectRef("v1", "Secret", secret, namespace))
    try:
        return decode(record_secret).objects if record_secret else ()
    except ValueError:
        return ()


async def unpack_record(question: UnpackedRecord[Any]) -> object:
    """Unpack a release record in a thread, to avoid blocking other tasks. A ValueError is returned, not raised."""
    try:
        return await asyncio.to_thread(question.unpack, question.record)
    except ValueError as error:
        return error
