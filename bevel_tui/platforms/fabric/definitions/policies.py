"""Signature policies in the notation of Fabric's commands [hyperledger/fabric: common/policydsl/policyparser.go]. Pure.

Fabric accepts any name in a policy. A misspelt one shows only when the first transaction is refused, so the rules check it before.
"""

from __future__ import annotations

import re
from collections.abc import Container, Iterator
from dataclasses import dataclass
from typing import NamedTuple

ROLES = ("member", "peer", "admin", "client", "orderer")
#: the roles that the certificate of an endorsing peer has
_PEER_ROLES = ("member", "peer")
_OPERATORS = ("AND", "And", "and", "OR", "Or", "or", "OutOf", "OUTOF", "outof")
_TOKEN = re.compile(r"'[^']*'|[A-Za-z0-9]+|\S")
_END = "the end"


class Principal(NamedTuple):
    """An identity of an organization, such as ``carrierMSP.peer``."""

    msp: str
    role: str

    def is_satisfied_by(self, msps: Container[str]) -> bool:
        """Whether a peer of one of these organizations has this identity."""
        return self.msp in msps and can_endorse(self)


@dataclass(frozen=True, slots=True)
class Policy:
    """Satisfied if `needed` of its `parts` are."""

    needed: int
    parts: tuple[Policy | Principal, ...]

    def list_principals(self) -> Iterator[Principal]:
        """All principals, in the order of the text."""
        for part in self.parts:
            if isinstance(part, Principal):
                yield part
            else:
                yield from part.list_principals()

    def is_satisfied_by(self, msps: Container[str]) -> bool:
        """Whether peers of these organizations can satisfy the policy, if each has enough of them."""
        return len([part for part in self.parts if part.is_satisfied_by(msps)]) >= self.needed


def can_endorse(principal: Principal) -> bool:
    """Whether a peer can have the principal's role."""
    return principal.role in _PEER_ROLES


def parse_policy(text: str) -> Policy:
    """Read a policy such as ``OR('aMSP.peer', AND('bMSP.peer', 'cMSP.peer'))``. Raises ValueError with a sentence for users."""
    tokens = [_END, *reversed(_TOKEN.findall(text))]
    policy = _read_policy(tokens)
    _expect(tokens, _END)
    return policy


def _read_policy(tokens: list[str]) -> Policy:
    """Take a policy from the end of `tokens`."""
    operator = tokens.pop()
    if operator not in _OPERATORS:
        raise ValueError(f"expected AND, OR, OutOf or a quoted name such as 'carrierMSP.peer', but found {operator}")
    _expect(tokens, "(")
    needed = 1
    if operator.lower() == "outof":
        number = tokens.pop()
        if not number.isdecimal():
            raise ValueError(f"{operator} begins with a number, but found {number}")
        needed = int(number)
        _expect(tokens, ",")
    parts = [_read_part(tokens)]
    while tokens[-1] == ",":
        tokens.pop()
        parts.append(_read_part(tokens))
    _expect(tokens, ")")
    return Policy(len(parts) if operator.lower() == "and" else needed, tuple(parts))


def _read_part(tokens: list[str]) -> Policy | Principal:
    if not tokens[-1].startswith("'"):
        return _read_policy(tokens)
    quoted_name = tokens.pop()
    msp, _, role = quoted_name.strip("'").rpartition(".")
    if not re.fullmatch(r"[A-Za-z0-9.-]+", msp) or role not in ROLES:
        raise ValueError(f"{quoted_name} must be an MSP id, a dot, and one of {', '.join(ROLES)}")
    return Principal(msp, role)


def _expect(tokens: list[str], expected: str) -> None:
    token = tokens.pop()
    if token != expected:
        raise ValueError(f"expected {expected}, but found {token}")
