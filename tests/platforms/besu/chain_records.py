"""Besu networks, and their records during and after a deployment."""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.network.changes.history import of_data, to_data
from bevel_tui.plan.build import build
from bevel_tui.platforms.besu import history
from tests.platforms.networks import besu

NOW = 1_800_000_000


def chain(validators=(3, 1), **settings):
    organizations = [
        {"name": name, "cluster": cluster, "besu": {"validators": count, "members": 1}}
        for name, cluster, count in zip(("mint", "buyer"), ("east", "west"), validators, strict=True)
    ]
    return besu(platform=settings, organizations=organizations)


def observe(recorded_state, wanted, now=NOW, read=lambda cluster, ref: None):
    return replace(recorded_state, ledger=history.observe(recorded_state, wanted, now, read))


def begin(recorded_state, wanted, now=NOW):
    """The past that a run stores before its first step, as the next run reads it."""
    begun = observe(recorded_state, wanted, now).after(wanted).as_begun(recorded_state)
    return of_data(to_data(begun), begun.applied)


def complete(recorded_state, wanted, now=NOW):
    return begin(recorded_state, wanted, now).settle({}, "complete")


def plan_steps(recorded_state):
    return {step.id: step for step in build(recorded_state.applied, recorded_state).steps}
