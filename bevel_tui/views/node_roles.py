"""Name the role of a node of which only the release is known."""

from __future__ import annotations

import re


def name_role(release: str, organization: str) -> str:
    """Derive a node's role from its release name, such as ``member`` from ``member-carrier-1`` or ``peer`` from
    ``peer0``.
    """
    if release.endswith("-p2p"):
        return "p2p"
    if organization:
        release = re.sub(rf"(^|-){re.escape(organization)}(?=-|$|console)", "", release)
    words = [word for word in re.split(r"[-0-9]+", release) if word]
    roles = [word for word in words if word != "node"] or words or ["service"]
    return "CA" if roles[-1] == "ca" else roles[-1]
