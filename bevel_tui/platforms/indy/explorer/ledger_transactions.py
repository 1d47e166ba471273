"""Parse the transactions of Indy's ledgers from a node's responses to GET_TXN (no I/O)."""

from __future__ import annotations

import json
from collections.abc import Mapping

from bevel_tui.records.ledger import DetailValue, LedgerBlock, LedgerTransaction
from bevel_tui.records.objects import JsonView

#: [plenum: common/transactions.py; indy-node: indy_common/transactions.py]
_TYPES = {
    "0": "NODE",
    "1": "NYM",
    "4": "TXN_AUTHOR_AGREEMENT",
    "5": "TXN_AUTHOR_AGREEMENT_AML",
    "8": "TXN_AUTHOR_AGREEMENT_DISABLE",
    "9": "LEDGERS_FREEZE",
    "100": "ATTRIB",
    "101": "SCHEMA",
    "102": "CLAIM_DEF",
    "109": "POOL_UPGRADE",
    "110": "NODE_UPGRADE",
    "111": "POOL_CONFIG",
    "113": "REVOC_REG_DEF",
    "114": "REVOC_REG_ENTRY",
    "120": "AUTH_RULE",
    "122": "AUTH_RULES",
    "130": "FLAG",
    "200": "JSON_LD_CONTEXT",
    "201": "RICH_SCHEMA",
    "202": "RICH_SCHEMA_ENCODING",
    "203": "RICH_SCHEMA_MAPPING",
    "204": "RICH_SCHEMA_CRED_DEF",
    "205": "RICH_SCHEMA_PRES_DEF",
}
#: the roles of identities [indy-node: indy_common/constants.py]
_ROLES = {"0": "TRUSTEE", "2": "STEWARD", "101": "ENDORSER", "201": "NETWORK_MONITOR"}
#: how many characters of each value to show
_MAX_VALUE_LENGTH = 300


def read_entry(ledger: str, answer: Mapping[str, object], organizations: Mapping[str, str]) -> LedgerBlock | None:
    """Parse a transaction as a block of its own, or return None if the ledger does not have it yet.

    `organizations` maps DIDs to the organization names in the preset.
    """
    document = JsonView(answer).part("data")
    if "txn" not in document:
        return None
    transaction = document.part("txn")
    metadata = document.part("txnMetadata")
    number = metadata.number("seqNo") or int(JsonView(answer)["seqNo"])
    sender = transaction.text("metadata", "from")
    content = transaction.part("data")
    kind = _TYPES.get(str(transaction.get("type")), f"type {transaction.get('type')}")
    time = metadata.get("txnTime")
    subject = _find_subject(content)
    entry = LedgerTransaction(
        id=str(metadata.get("txnId") or number),
        kind=f"{kind} {subject}" if subject else kind,
        sender=sender,
        organization=organizations.get(sender, ""),
        details={"ledger": ledger, "number": str(number), "type": kind, **_describe_content(content)},
    )
    return LedgerBlock(
        channel=ledger,
        number=number,
        time=None if time is None else float(time),
        organization=entry.organization,
        transactions=(entry,),
    )


def _find_subject(content: JsonView) -> str:
    """Return a short label for a transaction: the alias of a node or identity, or the name of a schema."""
    names = content.part("data")
    name = names.get("alias") or names.get("name") or content.get("alias") or content.get("dest") or content.get("id")
    return " ".join(str(word) for word in (name, names.get("version")) if word)


def _describe_content(content: Mapping[str, object]) -> dict[str, DetailValue]:
    details: dict[str, DetailValue] = {}
    for key, value in content.items():
        if isinstance(value, dict):
            details |= {name: detail for name, detail in _describe_content(value).items() if name not in details}
        elif key == "role":
            details[key] = _ROLES.get(str(value), str(value or "none"))
        elif isinstance(value, list) and all(isinstance(item, str) for item in value):
            details[key] = tuple(_shorten(item) for item in value[:20])
        elif value is not None:
            details[key] = _shorten(value if isinstance(value, str) else json.dumps(value))
    return details


def _shorten(text: str) -> str:
    return text if len(text) <= _MAX_VALUE_LENGTH else f"{text[:_MAX_VALUE_LENGTH]}…"
