"""The current format number of each kind of stored data.

A number rises when a reader of the previous format would misread the data, or would drop a fact by writing it back.
"""

from __future__ import annotations

from dataclasses import dataclass

from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.events import EVENT_VERSION

#: the key of the number in a ConfigMap's data. Data without it has format 1
FORMAT_KEY = "format"


@dataclass(frozen=True, slots=True)
class StoredFormat:
    """The newest format of one kind of data. In the data, `prefix` precedes the number."""

    number: int
    prefix: str = ""

    @property
    def mark(self) -> str:
        """The text that identifies this format in the data."""
        return f"{self.prefix}{self.number}"

    def parse_mark(self, mark: object) -> int | None:
        """Return the format number in a mark, or None if it is not a mark of this kind of data."""
        text = str(mark)
        digits = text.removeprefix(self.prefix)
        is_valid = text.startswith(self.prefix) and digits.isdecimal() and len(digits) < 10 and int(digits) > 0
        return int(digits) if is_valid else None

    def refuse_newer(self, mark: object, subject: str) -> None:
        """Raise BevelError(NEWER_FORMAT) if `mark` names a later format. `subject` begins the message."""
        number = self.parse_mark(mark)
        if number is not None and number > self.number:
            raise BevelError(
                Code.NEWER_FORMAT,
                f"{subject} was written by a newer version of bevel-tui. It has format {number}, and this version "
                f"reads up to format {self.number}.",
            )


INVENTORY = StoredFormat(1)
#: also covers the handoff material in the clusters, which a run only reads after this record
FOUNDING_RECORD = StoredFormat(2)
#: a value in the founding record
REVISIONS = StoredFormat(1)
CHAIN_POSITIONS = StoredFormat(2)
JOURNAL = StoredFormat(EVENT_VERSION)
SNAPSHOT = StoredFormat(1)
#: format 1 is the same without signatures, and with a single receiving operator
HANDOFF_BUNDLE = StoredFormat(2, "bevel-tui/v")
#: format 1 is the same without volumes and Vault's secrets
BACKUP = StoredFormat(2, "bevel-tui/backup/v")
