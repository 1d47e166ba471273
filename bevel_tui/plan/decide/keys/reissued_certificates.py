"""Describe the lost Secrets that an organization's CA can replace, and select those that a run replaces.

The ledger trusts the CA, so it accepts a new certificate for any identity that it doesn't list by key. The repair reruns
the Job that first created the Secret, which leaves existing Secrets and all volumes alone.
"""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.plan.decide.obsolete_releases import PREFIX
from bevel_tui.plan.decide.proposal import PlannedProposal
from bevel_tui.records.effects import Effect, Fact, locate_in_cluster
from bevel_tui.records.steps import ObjectRef, Produced, ReleaseStep

#: `Effect.code` of a lost Secret that the CA can replace
REISSUED = "certificate-reissued"


def describe_reissue(lost: Effect, secret: Produced) -> Effect:
    """Return the loss of a Secret that can be reissued. The gate only guards it if the Secret holds a signing key."""
    consent = f"reissue/{lost.organization}/{secret.ref.name}"
    return replace(
        lost,
        action="replace-key",
        code=REISSUED,
        kind="risk" if secret.reissue and secret.reissue.needs_consent else "warning",
        objects=(locate_in_cluster(lost.cluster, secret.ref),),
        name=consent,
        consents=frozenset({consent}),
        facts=Fact.NONE,
        words={**lost.words, "secret": secret.ref.name},
    )


def list_reissued(proposal: PlannedProposal, step: ReleaseStep) -> list[ObjectRef]:
    """Return the lost Secrets of a release that the run replaces."""
    places: set[str] = set()
    for loss in proposal.last.losses:
        is_allowed = not loss.is_guarded or not loss.consents.isdisjoint(proposal.command.allowed)
        if loss.code == REISSUED and is_allowed and not proposal.attendance.is_absent(loss.organization):
            places.update(loss.objects)
    if not places or any(removed.id.removeprefix(PREFIX) == step.id for removed in proposal.removals.early):
        return []
    return [product.ref for product in step.produces if locate_in_cluster(step.cluster, product.ref) in places]


def announce_reissues(proposal: PlannedProposal, step: ReleaseStep) -> list[Effect]:
    """Return a warning for each lost Secret of a release that the run replaces."""
    return [
        Effect(
            kind="warning",
            code=REISSUED,
            subject=f"{step.organization}/{ref.name}",
            reason=f"{step.organization}'s CA issues a new key and certificate for the lost Secret {ref.name}; "
            "all other keys and all data are kept",
            result=f"{step.organization}'s CA issued a new key and certificate for Secret {ref.name}; "
            "a pod that kept running uses the old certificate until you restart it",
            objects=(locate_in_cluster(step.cluster, ref),),
        )
        for ref in list_reissued(proposal, step)
    ]
