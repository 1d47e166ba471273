"""The rules of `loss_gate`, which are data in gate_table.toml, and the refusal that a rule gives."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from enum import IntEnum
from functools import cache
from pathlib import Path
from typing import Any, Literal, get_args

from bevel_tui.records.effects import Action, Effect, Fact, StateAction
from bevel_tui.records.errors import Code

#: the remedy for changes that only a new network could have
IMPOSSIBLE = "Restore the previous values in the preset, or use the allowed values shown."


class Cost(IntEnum):
    """What a way out loses."""

    NOTHING = 0
    DATA = 1
    LEDGER = 2


@dataclass(frozen=True, slots=True)
class WayOut:
    """An action with which the user can resolve a refusal."""

    cost: Cost
    text: str


@dataclass(frozen=True, slots=True)
class EffectCondition:
    """What an effect must have for a rule to apply. All conditions must hold."""

    fact: Fact = Fact.NONE
    #: a field of the effect that is not empty
    has: Literal["owner", "users", "name"] | None = None
    #: its value for ``--allow-destructive``. Empty: no consent helps
    consent: str | None = None
    consent_prefix: str = ""

    def is_met_by(self, effect: Effect) -> bool:
        """Whether the effect meets all conditions."""
        return (
            self.fact in effect.facts
            and (self.has is None or bool(getattr(effect, self.has)))
            and self.consent in (None, effect.name)
            and effect.name.startswith(self.consent_prefix)
        )


@dataclass(frozen=True, slots=True)
class GateRule:
    """A rule. ``refuse`` stops the command before its first change. ``keep`` lets it go on without this change, and
    warns. ``share`` does so without a warning.

    The sentences are templates with `flags` (the consents that are needed), and the texts and `words` of the change.
    """

    action: Action
    when: EffectCondition
    reason: str
    outcome: Literal["refuse", "keep", "share"] = "refuse"
    ways_out: tuple[WayOut, ...] = ()
    message: str = "The changed preset would destroy parts of the running network."
    code: Code = Code.DESTRUCTIVE


@cache
def load_rules() -> tuple[GateRule, ...]:
    """Return the rules in the order of the file. It is read on first use, because most runs have nothing to refuse."""
    import tomllib

    table = tomllib.loads(Path(__file__).with_suffix(".toml").read_text(encoding="utf-8"))
    return tuple(_parse_rule(row, table) for row in table["rule"])


def _parse_rule(row: Mapping[str, Any], table: Mapping[str, Any]) -> GateRule:
    fields = dict(row)
    consequence = fields.pop("consequence", None)
    if consequence:
        base = table["missing_keys"]
        fields["reason"] = f"{base['reason']}; {consequence}"
        fields["message"] = base["message"]
        fields["ways_out"] = [*base["ways_out"], *row["ways_out"]]
    ways = (table["ways_out"][way] if isinstance(way, str) else way for way in fields.get("ways_out", ()))
    fields["ways_out"] = tuple(WayOut(Cost[way["cost"].upper()], way["text"]) for way in ways)
    conditions = dict(row.get("when", {}))
    fields["when"] = EffectCondition(Fact[conditions.pop("fact", "NONE")], **conditions)
    fields["code"] = Code(row.get("code", Code.DESTRUCTIVE))
    return GateRule(**fields)


@dataclass(frozen=True, slots=True)
class Refusal:
    """A change that is not carried out, and the row that says so."""

    effect: Effect
    row: GateRule

    @property
    def reason(self) -> str:
        """Why the change is refused or left out."""
        return self.fill(self.row.reason)

    @property
    def is_about_state(self) -> bool:
        """Whether the state of the network causes the refusal, and no change of the preset."""
        return self.effect.action in get_args(StateAction)

    @property
    def remedy(self) -> str:
        """All ways out as one text."""
        return " ".join(way.text for way in self.list_ways_out())

    def list_ways_out(self, permissions: Iterable[str] = ()) -> list[WayOut]:
        """The ways out, the cheapest first; no new ledger while a node is known to have the old one.

        `permissions` are the names that all refused changes of the preset need together.
        """
        ways = (way for way in self.row.ways_out if way.cost < Cost.LEDGER or not self.effect.holder)
        return [WayOut(way.cost, self.fill(way.text, permissions)) for way in sorted(ways, key=lambda way: way.cost)]

    def fill(self, template: str, permissions: Iterable[str] = ()) -> str:
        """A sentence of the row with the facts of the change."""
        effect = self.effect
        flags = " ".join(f"--allow-destructive {name}" for name in permissions or (effect.name,))
        users = ", ".join(effect.users[:5]) + (f" and {len(effect.users) - 5} more" if len(effect.users) > 5 else "")
        texts = {name: getattr(effect, name) for name in ("cluster", "namespace", "organization", "owner")}
        texts["subject"] = str(effect)
        return template.format_map({**texts, "users": users, "flags": flags, "kubeconfig": "", **effect.words})
