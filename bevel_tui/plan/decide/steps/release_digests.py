"""Compute the digest that shows whether an installed release is unchanged.

The digest covers the chart, the values and the handoff files with policy ``follow``. If it is unchanged, a repeated run
does not upgrade the release. Secrets are represented by their references instead of their values, because the digest is
readable in the cluster and a hashed password could be brute-forced. Files with policy ``frozen`` are excluded, because
hooks modify the objects that are created from them.
"""

from __future__ import annotations

import hashlib
import json
from collections.abc import Mapping
from dataclasses import replace

from bevel_tui.records.steps import ClusterFact, ObjectValue, ReleaseStep, SecretValue

#: a label value is limited to 63 characters; 40 hexadecimal digits are 160 bits
LENGTH = 40


def release_digest(step: ReleaseStep, chart_digest: str, followed: Mapping[str, bytes]) -> str:
    """Return a release's digest. `followed` holds the handoff files with policy ``follow``, by their path in the chart."""
    document = {
        "chart": chart_digest,
        "values": _without_secret_values(step.values),
        "patches": list(step.patches),
        "files": {path: hashlib.sha256(content).hexdigest() for path, content in followed.items()},
    }
    text = json.dumps(document, sort_keys=True, separators=(",", ":"), ensure_ascii=False)
    return hashlib.sha256(text.encode()).hexdigest()[:LENGTH]


def expected_digest(
    step: ReleaseStep, chart_digest: str, followed: Mapping[str, bytes], installed: str | None
) -> tuple[str, str]:
    """Return the digest that an installed release should have, and the reason to upgrade it if its digest differs.

    `installed` is the current digest. It is returned as is if an earlier version of bevel-tui installed the same
    release in a form that needs no correction. The reason is empty for an ordinary change.
    """
    digest = release_digest(step, chart_digest, followed)
    if installed is not None and installed != digest:
        for form in step.earlier:
            previous = replace(step, values=form.values, patches=form.patches)
            if release_digest(previous, chart_digest, followed) == installed:
                return (digest, form.correction) if form.correction else (installed, "")
    return digest, ""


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
