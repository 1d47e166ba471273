"""The advice that the diagnosis gives for an expiring certificate."""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class RenewalAdvice:
    """Advice on replacing a certificate without harming the ledger.

    `is_manual` is true if `bevel-tui renew` cannot do it.
    """

    text: str
    is_manual: bool = False
