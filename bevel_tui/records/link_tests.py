"""The stored form of a link test: one annotation for each target, on the inventory of the cluster whose pod ran it.

The inventory's data is not involved, so a test is neither drift nor a change, and `destroy` deletes it with the inventory.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import lru_cache

from pydantic import BaseModel, ConfigDict, ValidationError

from bevel_tui.records.checks import HOST_FACT, LINK_CHECK, PATH_CHECK, CheckResult
from bevel_tui.records.link_faults import get_fault, is_blocked_link

#: followed by the name of the target cluster
LINK_TEST = "link-tests.bevel-tui.dev/"


class StoredLinkTest(BaseModel):
    """The last test of one link."""

    model_config = ConfigDict(frozen=True)

    result: CheckResult
    #: the addresses that the target's gateway had, or none if they were not known
    gateway: tuple[str, ...] = ()
    #: whether the ledger's check failed too. If the ledger has recovered since, a failed test is out of date
    was_ledger_impaired: bool = False


def is_link_test(result: CheckResult) -> bool:
    """Return whether a result is about the link from a cluster's pods to a gateway."""
    return result.id in (LINK_CHECK, PATH_CHECK) and result.vantage != "here"


def format_link_test(result: CheckResult, gateway: Sequence[str], *, was_ledger_impaired: bool = False) -> str:
    """Return the annotation's value. It has no command, because that would name the tester's contexts and files."""
    changes: dict[str, object] = {
        "id": LINK_CHECK,
        "command": None,
        "facts": {key: value for key, value in result.facts.items() if not key.startswith(HOST_FACT)},
    }
    if is_blocked_link(result):
        changes["code"] = get_fault(result)
    else:
        changes |= {"code": None, "remedy": None, "evidence": (), "trace": None}
        changes["status"] = "ok" if result.status in ("ok", "warning") else "skipped"
    stored = StoredLinkTest(
        result=result.model_copy(update=changes), gateway=tuple(gateway), was_ledger_impaired=was_ledger_impaired
    )
    return stored.model_dump_json(exclude_defaults=True)


@lru_cache(maxsize=1024)
def parse_link_test(text: str) -> StoredLinkTest | None:
    """Parse an annotation's value. One that was edited, or has a newer form, counts as no test."""
    try:
        return StoredLinkTest.model_validate_json(text)
    except ValidationError:
        return None
