"""The Role that `backup --volumes` prints for a user without permissions."""

from __future__ import annotations

from functools import partial
from typing import Any

import pytest

from bevel_tui.backup.decide.decide_volumes import require_volume_permissions
from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.operation import evaluate_in
from bevel_tui.plan.observed.rbac import MissingPermissions
from bevel_tui.records.errors import BevelError


class Reader:
    """A user who may read snapshot classes and nothing else."""

    async def list(self, *_: Any, **__: Any) -> Any:
        return [{"driver": "disk.example", "metadata": {"name": "disk"}}]


async def deny_all(question: MissingPermissions) -> Any:
    return tuple(question.needs)


async def test_the_printed_role_covers_all_objects_that_a_backup_reads() -> None:
    rule = partial(require_volume_permissions, cluster="east", namespace="mill-net", method="snapshot")
    with pytest.raises(BevelError) as refused:
        await evaluate_in(
            ConnectedCluster("east", "east", None, Reader()), rule, readers={MissingPermissions: deny_all}
        )
    role = "\n".join(refused.value.details)
    assert all(f"{kind}" in role for kind in ("persistentvolumeclaims", "persistentvolumes", "storageclasses"))
