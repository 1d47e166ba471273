"""Offer a deployment as the repair for findings that have no repair action of their own.

An example is a release that is not installed.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from bevel_tui.records.actions import Action
    from bevel_tui.records.findings import Finding
    from bevel_tui.records.snapshot import Snapshot


def add_deployment(
    actions: tuple[Action, ...], snapshot: Snapshot, finding: Finding, kubeconfig: str | None = None
) -> tuple[Action, ...]:
    """Prepend an action that deploys the finding's network, unless `actions` already includes one."""
    from bevel_tui.operations.watch.repair_actions import offer_deployment

    if any(action.kind == "retry-release" for action in actions):
        return actions
    return (*offer_deployment(snapshot, finding.cluster, finding.namespace, kubeconfig), *actions)
