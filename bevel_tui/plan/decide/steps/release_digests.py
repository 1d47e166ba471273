"""Compute the digests that show whether a release has changed.

Secrets are represented by their references instead of their values, because the digests are readable in the cluster and
a hashed password could be brute-forced.
"""

from __future__ import annotations

import hashlib
import json
from collections.abc import Mapping

from bevel_tui.plan.corrections import has_only_jobs
from bevel_tui.records.steps import ClusterFact, ObjectValue, ReleaseStep, SecretValue
from bevel_tui.records.value_paths import omit_paths

#: a label value is limited to 63 characters; 40 hexadecimal digits are 160 bits
LENGTH = 40
#: the founding record holds two plan digests for each release
_PLAN_LENGTH = 16
#: A finished Job has done its work, such as casting a vote, so a new label, mirror or image must not make it run again.
_POD_PATHS = ("global.podPolicy", "global.containerChanges")


def release_digest(step: ReleaseStep, chart_digest: str, followed: Mapping[str, bytes]) -> str:
    """Return the digest of everything that Helm gets for a release.

    `followed` holds the handoff files with policy ``follow``, by their path in the chart. Files with policy ``frozen``
    are excluded, because hooks modify the objects that are created from them.
    """
    document = {
        "chart": chart_digest,
        "values": step.values,
        "patches": step.patches,
        "files": {path: hashlib.sha256(content).hexdigest() for path, content in followed.items()},
    }
    return _digest_document(document)[:LENGTH]


def digest_plan(step: ReleaseStep) -> str:
    """Return the digest of those parts of a planned release whose change is an edit."""
    patches = () if has_only_jobs(step) else sorted({*step.patches}.difference(step.incidental_patches))
    document = {
        "chart": (step.chart, step.chart_version),
        "values": omit_paths(step.values, list_incidental_paths(step)),
        "patches": patches,
        "files": [name for name in step.files if name not in step.incidental_files],
    }
    return _digest_document(document)[:_PLAN_LENGTH]


def list_incidental_paths(step: ReleaseStep) -> tuple[str, ...]:
    """Return the paths of the values whose change is no reason to upgrade the release."""
    return (*step.incidental_values, *(_POD_PATHS if has_only_jobs(step) else ()))


def shorten(chart_digest: str) -> str:
    """Return a chart's digest as it is stored in a label."""
    return chart_digest.removeprefix("sha256:")[:LENGTH]


def _digest_document(document: Mapping[str, object]) -> str:
    text = json.dumps(_without_secret_values(document), sort_keys=True, separators=(",", ":"), ensure_ascii=False)
    return hashlib.sha256(text.encode()).hexdigest()


def _without_secret_values(tree: object) -> object:
    if isinstance(tree, SecretValue):
        return {"$secret": str(tree)}
    if isinstance(
        tree, ClusterFact
    ):  # the value from the first installation is kept, because a StorageClass cannot be changed
        return {"$cluster": str(tree)}
    if isinstance(tree, ObjectValue):  # a node's identity, which is derived from keys that are never replaced
        return {"$object": str(tree)}
    if isinstance(tree, Mapping):
        return {str(key): _without_secret_values(value) for key, value in tree.items()}
    if isinstance(tree, list | tuple):
        return [_without_secret_values(value) for value in tree]
    return tree
