"""Turn the stop of a pod whose claim is being deleted into the loss of that volume, for the gate.

Every command passes the pods that it would stop through `describe_volume_losses`, when it decides and again right before
each stop. `kubernetes_objects.deleted_claims` explains what Kubernetes does.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from dataclasses import replace

from bevel_tui.kubernetes_objects.deleted_claims import DeletedClaim, advise_on_rescue
from bevel_tui.plan.decide.gate import loss_gate
from bevel_tui.plan.observed.observed_state import ObservedState
from bevel_tui.records.commands import CommandAccess
from bevel_tui.records.effects import VOLUME_LOST, Effect, locate_in_cluster
from bevel_tui.records.remedy import Remedy


def describe_volume_losses(
    running: ObservedState, claims: Iterable[DeletedClaim], *, accepts_consent: bool = True
) -> list[Effect]:
    """Return an effect for each volume that is lost when the pods that hold `claims` stop.

    `accepts_consent` is False for a command without ``--allow-destructive``.
    """
    claims = list(claims)
    lost = [one for one in claims if not one.is_kept]
    remedy = advise_on_claims(running, claims) if lost else Remedy()
    return [
        Effect(
            action="stop-pod",
            code=VOLUME_LOST,
            subject=f"{one.claim.namespace}/{one.claim.name}",
            reason=_describe_loss(one),
            result=f"gave up the volume of claim {one.claim.namespace}/{one.claim.name} in {one.cluster}",
            name=one.consent if accepts_consent else "",
            consents=frozenset({one.consent} if accepts_consent else ()),
            objects=(locate_in_cluster(one.cluster, one.ref),),
            is_loss=True,
            cluster=one.cluster,
            remedy=remedy,
        )
        for one in lost
    ]


def _describe_loss(deleted: DeletedClaim) -> str:
    pod = f"{deleted.pod.namespace}/{deleted.pod.name}"
    outcome = "permanently deletes" if deleted.volume else "may permanently delete"
    return f"stopping pod {pod} in {deleted.cluster} {outcome} its volume, because claim {deleted.claim.name} is being deleted"


def advise_on_claims(running: ObservedState, claims: Sequence[DeletedClaim]) -> Remedy:
    """Return the advice that saves the claims' data, with its command in the text."""

    def find_access(name: str) -> CommandAccess:
        return CommandAccess(running.clusters[name].context, connected_kubeconfig=running.clusters[name].kubeconfig)

    advice = advise_on_rescue(claims, running.network, find_access)
    return replace(advice, command=None) + "\n  " + (advice.command or "")


def refuse_volume_losses(
    running: ObservedState, claims: Iterable[DeletedClaim], allowed: Collection[str] | None = None
) -> None:
    """Raise BevelError if a volume would be lost. `allowed` is None for a command without ``--allow-destructive``."""
    effects = describe_volume_losses(running, claims, accepts_consent=allowed is not None)
    loss_gate.enforce(loss_gate.evaluate(effects, allowed or ()))
