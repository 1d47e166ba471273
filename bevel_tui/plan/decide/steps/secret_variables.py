"""Restart a release's pods when the Secret with their environment variables changes.

Containers only read these variables at startup, so the release's record and its pods are stamped with a hash of the
Secret. A new hash causes an ordinary upgrade, in which nodes restart in turn. If a run is interrupted after writing the
Secret, the next run sees the outdated hash and does the upgrade. The hash includes the Secret's UID, so someone who can
only read pods cannot use it to guess the values.
"""

from __future__ import annotations

import hashlib
import json
from collections.abc import Mapping
from typing import Any

from bevel_tui.plan.decide.proposal import ReviewedProposal
from bevel_tui.plan.decide.steps.release_digests import LENGTH
from bevel_tui.plan.observed.step_questions import PresetSecrets
from bevel_tui.platforms.common.pod_policy import extend_policy, read_policy
from bevel_tui.records.labels import is_ours
from bevel_tui.records.objects import JsonView, KubeObject, Object
from bevel_tui.records.release_revision import Record
from bevel_tui.records.steps import ReleaseStep, SecretStep

STAMP_VARIABLE = "BEVEL_TUI_ENV_STAMP"


def stamp_secret(secret: Object) -> str:
    """Return a hash that changes whenever the Secret's content changes."""
    secret = KubeObject(secret)
    text = json.dumps([secret.meta.value("uid"), secret.value("data")], sort_keys=True)
    return hashlib.sha256(text.encode()).hexdigest()[:LENGTH]


def has_old_secrets(proposal: ReviewedProposal, step: ReleaseStep, installed: Record) -> bool:
    """Return whether a release's secret variables have changed since it was installed, or will change in this run."""
    if step.env_secret is None:
        return False
    secret = proposal.running.get(step.cluster, step.env_secret)
    if secret is None:
        return True
    for source in (other for other in proposal.plan.steps if isinstance(other, SecretStep) and other.id in step.needs):
        if source.name == step.env_secret.name and is_ours(secret):
            secret = {**secret, "data": proposal.running.answer(PresetSecrets()).data(source)}
    return stamp_secret(secret) != installed.env_stamp


def add_stamp(values: Mapping[str, object], secret_name: str, stamp: str) -> dict[str, Any]:
    """Return the release's values with the stamp added to each container that reads the Secret."""
    variables = dict(read_policy(values)["variables"])
    for container, own in variables.items():
        if any(variable.text("valueFrom", "secretKeyRef", "name") == secret_name for variable in map(JsonView, own)):
            variables[container] = [*own, {"name": STAMP_VARIABLE, "value": stamp}]
    return extend_policy(values, variables=variables)
