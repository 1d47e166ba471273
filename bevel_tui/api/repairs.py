"""The repair for a finding whose object has none of its own, such as a release that is not installed."""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from bevel_tui.records.actions import Action
    from bevel_tui.records.findings import Finding
    from bevel_tui.records.snapshot import Snapshot


def add_deployment(
    actions: tuple[Action, ...], snapshot: Snapshot, finding: Finding, kubeconfig: str | None = None
) -> tuple[Action, ...]:
    """The actions, with a deployment of the finding's network if they have none."""
    from bevel_tui.operations.watch.repair_actions import offer_deployment

    if any(action.kind == "retry-release" for action in actions):
        return actions
    return (*offer_deployment(snapshot, finding.cluster, finding.namespace, kubeconfig), *actions)
