"""Tell whether other operators are on the same terms as this one, on earlier or later ones, or on different ones.

Operators deploy at any time and may skip presets, so there is no common counter. Instead, each one publishes its terms
with the digests of those that it knows to be earlier, and a number that exceeds theirs. Operators who meet on the same
terms pool what they know. The number tells a return to earlier terms from never having left them.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, field
from typing import Annotated

from pydantic import Field

from bevel_tui.network.consortium.terms import Terms, digest_terms
from bevel_tui.records.fields import Model

_KEPT_ANCESTORS = 500


class TermsRevision(Model):
    """An operator's terms. `ancestors` has the digests of earlier ones, oldest first."""

    number: Annotated[int, Field(ge=1)] = 1
    terms: dict[str, str]
    ancestors: Annotated[tuple[Annotated[str, Field(max_length=64)], ...], Field(max_length=_KEPT_ANCESTORS)] = ()

    @property
    def digest(self) -> str:
        """The digest of the terms."""
        return digest_terms(self.terms)

    def is_before(self, other: TermsRevision) -> bool:
        """Return whether `other` has replaced this revision."""
        return self.digest in other.ancestors and self.number < other.number

    def has_member(self, name: str) -> bool:
        """Return whether the terms list an organization."""
        return f"organizations.{name}.name" in self.terms


@dataclass(frozen=True, slots=True)
class Agreement:
    """How this operator's terms relate to those of each other organization that has published any."""

    own: TermsRevision
    agreeing: Mapping[str, TermsRevision] = field(default_factory=dict)
    earlier: Mapping[str, TermsRevision] = field(default_factory=dict)
    later: Mapping[str, TermsRevision] = field(default_factory=dict)
    differing: Mapping[str, TermsRevision] = field(default_factory=dict)
    #: whether the exchange could not be read, so that all of this may be outdated
    is_unconfirmed: bool = False

    @property
    def may_sign(self) -> bool:
        """Whether the preset is known to be the newest, so that the ledger may be changed to match it."""
        return not (self.later or self.differing or self.is_unconfirmed)


def compare_terms(
    terms: Terms,
    recorded: Terms | None,
    own_names: Collection[str],
    published: Mapping[str, TermsRevision],
    overruled: Collection[str] = (),
) -> Agreement:
    """Return the agreement if this operator deploys `terms`. `recorded` are those of its last deployment.

    `published` has the newest revision of each organization in the preset, including this operator's own. The terms
    replace those of the `overruled` organizations, whatever these are.
    """
    others = {name: revision for name, revision in published.items() if name not in own_names}
    own = max((published[name] for name in own_names if name in published), key=_get_number, default=None)
    if own is None and recorded is not None:
        own = TermsRevision(terms=dict(recorded))
    if own is None:  # a newcomer's terms follow all those that it is not part of
        own = _follow(terms, [one for one in others.values() if not any(map(one.has_member, own_names))])
    own = _pool(own, others.values())
    if own.terms != terms:
        own = _pool(_follow(terms, [own]), others.values())
    rivals = [one for name, one in others.items() if name in overruled and one.terms != terms]
    if any(not rival.is_before(own) for rival in rivals):
        own = _follow(terms, [own, *rivals])

    rest = {name: one for name, one in others.items() if one.terms != terms}
    return Agreement(
        own,
        agreeing={name: one for name, one in others.items() if name not in rest},
        earlier={name: one for name, one in rest.items() if one.is_before(own)},
        later={name: one for name, one in rest.items() if own.is_before(one)},
        differing={name: one for name, one in rest.items() if not one.is_before(own) and not own.is_before(one)},
    )


def _get_number(revision: TermsRevision) -> int:
    return revision.number


def _follow(terms: Terms, predecessors: Collection[TermsRevision]) -> TermsRevision:
    ancestors = (digest for one in predecessors for digest in (*one.ancestors, one.digest))
    number = 1 + max(map(_get_number, predecessors), default=0)
    return TermsRevision(number=number, terms=dict(terms), ancestors=_keep_newest(ancestors))


def _pool(own: TermsRevision, others: Iterable[TermsRevision]) -> TermsRevision:
    """Add what the operators on the same terms know about earlier ones. Ours come last, so they are dropped last."""
    alike = [one for one in others if one.terms == own.terms]
    learned = (digest for one in alike for digest in one.ancestors if digest not in own.ancestors)
    number = max(map(_get_number, (own, *alike)))
    return TermsRevision(number=number, terms=own.terms, ancestors=_keep_newest((*learned, *own.ancestors)))


def _keep_newest(digests: Iterable[str]) -> tuple[str, ...]:
    return tuple(dict.fromkeys(digests))[-_KEPT_ANCESTORS:]
