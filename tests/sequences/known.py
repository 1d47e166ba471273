"""Faults that are known and not yet mended. Tests do not fail for them, and the player names them only in one line."""

from __future__ import annotations

import re

#: By fault, a pattern for ``PLATFORM STEP,STEP RULE: FACT``.
OPEN: dict[str, str] = {
    # found-consortium,backup,set:channel.batch.timeout,wait-for-rules,delete-records,delete-namespace/56,recover
    # `restore-staging` also begins by deleting a namespace
    "after the consent to orderers without volumes, other peers keep the former ledger": (
        r"(?s)^fabric \S*(delete-namespace|restore-staging)\S* what was deployed is healthy.*is stuck \d+ blocks? behind"
    ),
}


def is_open(platform: str, steps: tuple[str, ...], rule: str, fact: str) -> bool:
    """Whether a broken rule is a known fault."""
    words = f"{platform} {','.join(steps)} {rule}: {fact}"
    return any(re.search(pattern, words) for pattern in OPEN.values())
