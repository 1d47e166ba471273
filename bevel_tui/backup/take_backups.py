"""Back up the keys of the organizations that this operator manages. This is read-only, so it does not need a Lease."""

from __future__ import annotations

from collections.abc import Callable, Collection
from dataclasses import replace
from functools import partial

from bevel_tui.backup import vault_secrets
from bevel_tui.backup.backup_file import Backup
from bevel_tui.backup.decide.select_objects import select_backup
from bevel_tui.clusters.observe import apply_rule
from bevel_tui.clusters.operation import NetworkOperation
from bevel_tui.network.model import Network
from bevel_tui.operations.connections import open_reachable_clusters
from bevel_tui.records.errors import BevelError


async def take_backups(
    network: Network,
    kubeconfig: str | None = None,
    vault: str | None = None,
    on_failure: Callable[[str, BevelError], None] | None = None,
    retired_contexts: Collection[str] = (),
) -> tuple[Backup, ...]:
    """Return a backup of each managed organization. See `api.take_backup` for details."""
    saved: list[Backup] = []
    failures: dict[str, BevelError] = {}
    async with open_reachable_clusters(network, kubeconfig) as (clusters, unreachable):
        proposal = await NetworkOperation(network, clusters, "back-up").propose()
        for organization in (organization for organization in network.organizations if organization.managed):
            try:
                if organization.cluster in unreachable:
                    cause = unreachable[organization.cluster]
                    message = f"{organization.name} was not backed up. {cause.message}"
                    raise BevelError(cause.code, message, remedy=cause.advice, details=cause.details)
                rule = partial(select_backup, organization, retired_contexts=retired_contexts)
                backup = await apply_rule(rule, proposal, clusters)
                saved.append(replace(backup, vault=await vault_secrets.read(proposal.network, organization, vault)))
            except BevelError as error:
                failures[organization.name] = error
    for name, failure in failures.items():
        if on_failure is None or not saved:
            raise failure
        on_failure(name, failure)
    return tuple(saved)
