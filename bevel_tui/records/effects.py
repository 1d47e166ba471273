"""What a deployment does to a running ledger, in the ledger's words.

One list of effects serves the gate, `plan --diff`, the question before a change, and the screens. So the user reads the
very facts by which the program decides.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import Literal

#: The gate refuses these without consent. ``found``: the whole ledger is created again; ``move``: the organization's
#: releases are removed and installed again; ``risk``: nothing is removed, but something stops working or is withdrawn;
#: ``never``: no consent helps
Guarded = Literal["found", "move", "never", "risk"]
#: These are only announced. ``warning``: the user may not expect it, or cannot undo it
Announced = Literal["warning", "note"]
Kind = Guarded | Announced

#: the name that the user passes to allow a new ledger
GENESIS = "genesis"
#: the beginning of the names that overrule a rule about one contract
CONTRACT = "contract/"
#: the beginning of the names that overrule the record of one channel
CHANNEL = "channel/"
#: the beginnings of the names that revoke; the organization follows, and then a name or a serial number
USER, IDENTITY, CERTIFICATE = "user/", "identity/", "certificate/"
#: `Effect.code`: a certificate gives a user rights that the preset does not
USER_STAYS = "user-stays-valid"
#: `Notice.code`: a removal concerned only some organizations of the network
OTHERS_STAY = "others-stay"


@dataclass(frozen=True, slots=True)
class Effect:
    """One thing that happens to the ledger. `name` is the value for ``--allow-destructive``.

    `path`, `before` and `after` describe the field of the preset that causes it; all are empty if `reason` says enough.
    `code` tells programs which effect it is, and `subject` whom it concerns.
    """

    path: str
    before: str
    after: str
    kind: Kind
    name: str
    reason: str
    code: str = ""
    subject: str = ""

    @property
    def is_guarded(self) -> bool:
        """Whether the gate refuses the effect without consent."""
        return self.kind not in {"warning", "note"}

    def __str__(self) -> str:
        return f"{self.path}: {self.before} -> {self.after}: {self.reason}" if self.path else self.reason


def make_effect(code: str, subject: str, sentence: str, kind: Kind = "note", consent: str = "") -> Effect:
    """Return an effect that one sentence describes, such as "insurer joins channel trade"."""
    return Effect("", "", "", kind, consent, sentence, code, subject)


def format_value(value: object) -> str:
    """A field's value as text for a list of changes."""
    if isinstance(value, bool):
        return "set" if value else "not set"
    return "none" if value is None else str(value)
