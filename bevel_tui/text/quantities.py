"""Parse Kubernetes resource quantities, such as ``500m``, ``1Gi`` and ``1e3``."""

from __future__ import annotations

import re
from decimal import Decimal

DECIMAL = ("n", "u", "m", "", "k", "M", "G", "T", "P", "E")
BINARY = ("", "Ki", "Mi", "Gi", "Ti", "Pi", "Ei")
FACTORS = {suffix: Decimal(10) ** (3 * n) for n, suffix in enumerate(DECIMAL, start=-3)} | {
    suffix: Decimal(1024) ** n for n, suffix in enumerate(BINARY) if suffix
}
#: groups: number, decimal exponent, suffix
QUANTITY = re.compile(r"([+-]?(?:[0-9]+\.?[0-9]*|\.[0-9]+))(?:[eE]([+-]?\d+)|(n|u|m|k|M|G|T|P|E|Ki|Mi|Gi|Ti|Pi|Ei))?")


def quantity(text: object) -> Decimal:
    """Parse a Kubernetes quantity. Raise ValueError if it is invalid."""
    match = QUANTITY.fullmatch(str(text))
    if not match:
        raise ValueError(f"{text!r} is not a quantity")
    try:
        return Decimal(match[1]) * (Decimal(10) ** int(match[2]) if match[2] else FACTORS[match[3] or ""])
    except ArithmeticError:
        raise ValueError(f"{text!r} is too large") from None


def number(text: object) -> float | None:
    """Parse a Kubernetes quantity as a float. Return None if it is missing or invalid."""
    try:
        return float(quantity(text))
    except ValueError:
        return None
