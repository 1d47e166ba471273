"""Names for the material that ledgers hand off, so that screens don't show internal ones such as ``msp``."""

from __future__ import annotations

import re

#: what a handoff copies, by a part of the name in its id
_MATERIALS = (
    (r"genesis|block", "genesis"),
    (r"^msp|-ca$|tls|^(doorman|nms|cenm)", "certificates"),
    (r"nodes?$|peers?\b|node-info", "node addresses"),
    (r"keys|-did$|verkey|steward", "public keys"),
    (r"-tx$|^update", "channel settings"),
    (r"definition", "chaincode definition"),
)


def describe_material(name: str) -> str:
    """Return what a user would call the material that has this name in the ID of a handoff."""
    return next((words for pattern, words in _MATERIALS if re.search(pattern, name)), "settings")
