"""Announce the claims that a deployment expands. Many fields affect a claim's size, so only the objects show this."""

from __future__ import annotations

from collections.abc import Iterable
from contextlib import suppress
from decimal import Decimal
from functools import partial

from bevel_tui.plan.observed.observed_state import Forbidden, ObservedState, collect_each, pair_each
from bevel_tui.plan.planned_claims import PlannedClaim, list_claim_refs, list_planned_claims
from bevel_tui.platforms.common.volumes import get_size
from bevel_tui.records.effects import Effect, locate_in_cluster
from bevel_tui.records.steps import ReleaseStep
from bevel_tui.text.quantities import quantity

VOLUMES_GROW = "volumes-grow"


def announce_grown_volumes(running: ObservedState, steps: Iterable[ReleaseStep]) -> list[Effect]:
    """Return one effect for all the claims that grow when `steps` are applied, or nothing if none does."""
    claims = dict(collect_each(partial(_list_growing_claims, running), filter(running.is_own, steps)))
    if not claims:
        return []
    before = _format_total(get_size(planned.claim or {}) for planned in claims.values())
    after = _format_total(planned.size for planned in claims.values())
    if len(claims) == 1:
        sentence = f"1 volume grows from {before} to {after}, and cannot shrink again"
        result = f"1 volume grew from {before} to {after}"
    else:
        sentence = f"{len(claims)} volumes grow from {before} to {after} in total, and cannot shrink again"
        result = f"{len(claims)} volumes grew from {before} to {after} in total"
    effect = Effect(
        kind="warning",
        reason=sentence,
        code=VOLUMES_GROW,
        subject="volumes",
        result=result,
        objects=tuple(sorted(claims)),
        is_one_way=True,
    )
    return [effect]


def _list_growing_claims(running: ObservedState, step: ReleaseStep) -> list[tuple[str, PlannedClaim]]:
    with suppress(Forbidden):  # the permission check reports all missing permissions later
        objects = dict(pair_each(partial(running.get, step.cluster), list_claim_refs(step)))
        claims = list_planned_claims(step, objects.get)
        return [(locate_in_cluster(step.cluster, planned.ref), planned) for planned in claims if planned.must_grow]
    return []


def _format_total(sizes: Iterable[str]) -> str:
    total = sum(map(quantity, sizes), Decimal())
    return f"{round(float(total) / 2**30, 2):g} GiB"
