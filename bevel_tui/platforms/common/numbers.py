"""Keep Helm from rendering large numbers in chart values with an exponent.

Helm reads every number in a values file as a 64-bit float and prints it with Go's ``%v``. As a result, 12500000 becomes
``1.25e+07`` in a configuration file, which most ledger software rejects. Strings are not affected.
"""

from __future__ import annotations

import operator
from collections.abc import Mapping
from decimal import Decimal
from typing import Any

#: the smallest number that Go's ``%v`` prints with an exponent
LARGE = 10**6

#: Kubernetes fields that the charts copy as YAML, so their numbers render correctly and must stay numbers
KUBERNETES_FIELDS = frozenset(
    {"affinity", "nodeSelector", "placement", "podSecurityContext", "resources", "securityContext", "tolerations"}
)


def format_value(value: object) -> str:
    """Format a value as ``{{ .Values.x }}`` would: numbers like Go's ``%v``, booleans in lower case, and null as ""."""
    if type(value) is str:  # the most common case
        return value
    if value is None:
        return ""
    if isinstance(value, bool):
        return str(value).lower()
    if not isinstance(value, int | float):
        return str(value)
    shortest = Decimal(repr(float(value))).normalize()
    sign, digits, exponent = shortest.as_tuple()
    power = len(digits) + int(exponent) - 1
    if shortest == 0 or -4 <= power < 6:
        return f"{shortest:f}"
    first = str(digits[0])
    decimals = "".join(map(str, digits[1:]))
    return f"{'-' if sign else ''}{first}{'.' if decimals else ''}{decimals}e{'-' if power < 0 else '+'}{abs(power):02}"


def stringify_large_numbers(tree: Any) -> Any:
    """Replace each number that Helm would print with an exponent with a string of its digits.

    Subtrees without such numbers are returned as they are, so that a large plan can share them.
    """
    if type(tree) is bool or (type(tree) is int and -LARGE < tree < LARGE):
        return tree
    if type(tree) is dict or isinstance(tree, Mapping):
        # skip strings, because they are most of the values and recursing into each would double the planning time of a
        # large network
        changed_items = {}
        for key, item in tree.items():
            if type(item) is not str and key not in KUBERNETES_FIELDS:
                converted = stringify_large_numbers(item)
                if converted is not item:
                    changed_items[key] = converted
        return {**tree, **changed_items} if changed_items else tree
    if isinstance(tree, list | tuple):
        items = [item if type(item) is str else stringify_large_numbers(item) for item in tree]
        return type(tree)(items) if any(map(operator.is_not, items, tree)) else tree
    if isinstance(tree, int | float) and "e" in format_value(tree):
        return f"{Decimal(repr(tree)):f}".removesuffix(".0")
    return tree
