"""Changes that a running network does not survive, or that are not possible: one record per reason."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Literal

#: ``found``: the whole ledger is created again; ``move``: the organization's releases are removed and installed
#: again; ``never``: only a new network can have this value; ``risk``: nothing is removed, but nodes may not start with
#: their data
Kind = Literal["found", "move", "never", "risk"]

#: the name that the user passes to allow a new ledger
GENESIS = "genesis"
#: the beginning of the names that overrule a rule about one contract
CONTRACT = "contract/"
#: `Notice.code`: a removal concerned only some organizations of the network
OTHERS_STAY = "others-stay"


@dataclass(frozen=True, slots=True)
class Consequence:
    """A field whose change destroys data. `name` is the value for ``--allow-destructive``."""

    path: str
    before: str
    after: str
    kind: Kind
    name: str
    reason: str

    def __str__(self) -> str:
        return f"{self.path}: {self.before} -> {self.after}: {self.reason}"


def format_value(value: object) -> str:
    """A field's value as text for a list of changes."""
    if isinstance(value, bool):
        return "set" if value else "not set"
    return "none" if value is None else str(value)
