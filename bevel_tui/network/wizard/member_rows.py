"""A member's row: the line of text with which a company asks the founder for a place in the network.

It has only public data. Its words are ``name=value`` pairs, so it survives line breaks and quoting in a mail.
"""

from __future__ import annotations

import re
import uuid
from dataclasses import asdict, dataclass, fields

from pydantic import ValidationError

from bevel_tui.network.free_names import free_name
from bevel_tui.network.wizard.answers import Draft
from bevel_tui.network.wizard.choices import name_gateway
from bevel_tui.network.wizard.name_rows import has_domains
from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.network import Cluster, Organization
from bevel_tui.text.enumerations import join_names

_MARK = "bevel-tui-row"
_KEY_TYPE = "ssh-ed25519 "
_PASTE_AGAIN = "Paste the whole row again."


@dataclass(frozen=True, slots=True)
class MemberRow:
    """A company's organization and cluster. `domain` is empty if the ledger needs none, and `key` has no type prefix."""

    network: str
    ledger: str
    organization: str
    cluster: str
    domain: str
    key: str

    @property
    def signing_key(self) -> str:
        return _KEY_TYPE + self.key

    def format(self) -> str:
        """Return the row as one line."""
        return " ".join((_MARK, *(f"{name}={value}" for name, value in asdict(self).items() if value)))


def describe_key_place(draft: Draft) -> list[str]:
    """Return the answers that decide where a joining member's key is stored."""
    return [*draft.contexts, draft.get(("name",)), draft.platform, draft.get(("organizations", 0, "name"))]


def make_row(draft: Draft) -> MemberRow | None:
    """Return a joining member's row, or None if no key has been created for its current answers."""
    key = draft.find_answer(("organizations", 0, "signing_key"))
    if key is None or draft.key_place != describe_key_place(draft):
        return None
    return MemberRow(
        network=draft.get(("name",)),
        ledger=draft.platform,
        organization=draft.get(("organizations", 0, "name")),
        cluster=draft.get(("clusters", 0, "name")),
        domain=(draft.get(("clusters", 0, "domain")) or "") if has_domains(draft) else "",
        key=key.removeprefix(_KEY_TYPE),
    )


def parse_rows(text: str) -> list[MemberRow]:
    """Return the rows in a text, ignoring the words around them. Raise BevelError if there is none, or one is damaged."""
    parts = text.split(_MARK)[1:]
    if not parts:
        raise BevelError(Code.USAGE, "This is not a member's row.", remedy=f"A row begins with {_MARK}.")
    return [_parse_row(part) for part in parts]


def _parse_row(text: str) -> MemberRow:
    values = dict(reversed(re.findall(r"(\w+)=([\w.+/-]+)", text)))
    if values.get("ledger") in PLATFORMS and PLATFORMS[values["ledger"]].nodes_by_address:
        values["domain"] = ""
    names = [each.name for each in fields(MemberRow)]
    if missing := [name for name in names if name not in values]:
        raise BevelError(Code.USAGE, f"This row has no {join_names(missing, 'or')}.", remedy=_PASTE_AGAIN)
    row = MemberRow(**{name: values[name].rstrip(".") for name in names})
    try:
        Cluster.model_validate(_describe_cluster(row, row.cluster))
        Organization.model_validate({"name": row.organization, "cluster": row.cluster, "signing_key": row.signing_key})
    except ValidationError as error:
        name = str(error.errors()[0]["loc"][0]).replace("_", " ")
        raise BevelError(Code.USAGE, f"The {name} in this row is damaged.", remedy=_PASTE_AGAIN) from None
    return row


def _describe_cluster(row: MemberRow, name: str) -> dict[str, object]:
    return {"name": name, "domain": row.domain} if row.domain else {"name": name}


def add_rows(draft: Draft, text: str) -> str:
    """Add the companies whose rows are in a text, and return a sentence that says so.

    Raise BevelError and change nothing if a row is damaged or does not fit. No row ever replaces an organization's key.
    """
    rows = list(dict.fromkeys(parse_rows(text)))
    keys = {
        name: draft.find_answer(("organizations", index, "signing_key"))
        for index, name in enumerate(draft.list_names("organizations"))
    }
    new_rows = [row for row in rows if keys.get(row.organization) != row.signing_key]
    for row in new_rows:
        _check_row(draft, row, keys)
        keys[row.organization] = row.signing_key
    if not new_rows:
        return (
            f"The table already has {join_names([row.organization for row in rows])}. To change a row, remove it first."
        )
    if draft.find_answer(("consortium", "id")) is None:
        draft.set(("consortium", "id"), str(uuid.uuid4()))
    earlier_gateway = draft.gateway
    for row in new_rows:
        cluster = _describe_cluster(row, free_name(row.cluster, draft.list_names("clusters")))
        draft.add_partner(cluster, {"name": row.organization, "signing_key": row.signing_key})
    added = f"Added {join_names([row.organization for row in new_rows])}."
    if draft.gateway == earlier_gateway:
        return added
    return f"{added} To reach each other, the clusters now get {name_gateway(draft.gateway)}."


def _check_row(draft: Draft, row: MemberRow, keys: dict[str, str | None]) -> None:
    name = row.organization
    if row.ledger != draft.platform:
        message = f"The row of {name} is for {row.ledger}, but you have chosen {draft.platform}."
        raise BevelError(Code.USAGE, message, remedy="Choose that ledger, or ask for a new row.")
    if row.network != draft.get(("name",)):
        message = f"The row of {name} is for network {row.network}."
        raise BevelError(Code.USAGE, message, remedy="Give your network that name, or ask for a new row.")
    if keys.get(name):
        message = f"The table already has {name}, with another key."
        raise BevelError(Code.USAGE, message, remedy="Find out which is right. To use this one, remove the other.")
    if name in keys:
        raise BevelError(Code.USAGE, f"Your own organization is named {name} too.", remedy="Rename yours first.")
    if row.signing_key in keys.values():
        message = f"The row of {name} has the key of another organization."
        raise BevelError(Code.USAGE, message, remedy="Each company makes its own row.")
