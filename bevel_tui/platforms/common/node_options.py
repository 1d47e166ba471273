"""Look up what an environment variable or a chart value does to a node, in `node_options.toml`."""

from __future__ import annotations

import re
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import Literal

from bevel_tui.platforms.common.versions.supported_node_versions import parse_version
from bevel_tui.platforms.common.versions.version_facts import split_version
from bevel_tui.records.network import Network
from bevel_tui.records.steps import ReleaseStep

Section = Literal["env", "values"]
_SERIOUS_OUTCOMES = ("breaks", "widens")


@dataclass(frozen=True, slots=True)
class OptionRule:
    """A rule in `node_options.toml`, which explains the fields."""

    outcome: Literal["tunes", "replaces", "ignored", "widens", "breaks"]
    text: str
    env: str = ""
    values: str = ""
    value: str = ""
    unless: str = ""
    at_creation: str = ""
    is_location: bool = False
    patch: str = ""
    since: str = ""

    def is_about(self, section: Section, name: str, value: str | None) -> bool:
        """Return whether the rule covers a setting. An unknown value (None) meets every condition."""
        if not re.fullmatch(self.env if section == "env" else self.values, name, re.VERBOSE):
            return False
        if value is None:
            return True
        is_exempt = bool(self.unless and re.fullmatch(self.unless, value, re.IGNORECASE | re.DOTALL))
        return not is_exempt and re.search(self.value, value, re.IGNORECASE) is not None

    def is_valid_at_creation(self, value: str | None) -> bool:
        """Return whether a new network can work with the value, although a running one cannot switch to it."""
        return bool(value and re.fullmatch(self.at_creation, value, re.IGNORECASE))

    def is_for(self, network: Network, step: ReleaseStep) -> bool:
        """Return whether the release has the rule's patch and version. An unknown version counts as the newest."""
        if self.patch and not any(re.fullmatch(self.patch, patch) for patch in step.patches):
            return False
        version = parse_version(network.platform.read_version()) if self.since else None
        return version is None or version >= split_version(self.since)


def find_option_rules(
    network: Network, step: ReleaseStep, section: Section, name: str, value: str | None
) -> list[OptionRule]:
    """Return the first rule that applies to a setting of a release, or two if it breaks the node and widens access."""
    tables = load_option_rules()
    rules = [*tables.get(step.chart, ()), *tables["any-chart"]]
    rules = [rule for rule in rules if rule.is_about(section, name, value) and rule.is_for(network, step)]
    if not rules or rules[0].outcome not in _SERIOUS_OUTCOMES:
        return rules[:1]
    others = [rule for rule in rules if rule.outcome in _SERIOUS_OUTCOMES and rule.outcome != rules[0].outcome]
    return [rules[0], *others[:1]]


@cache
def load_option_rules() -> dict[str, list[OptionRule]]:
    """Return the rules by chart, in file order."""
    import tomllib

    tables = tomllib.loads(Path(__file__).with_suffix(".toml").read_text(encoding="utf-8"))
    kinds = tables.pop("kinds")
    rules: dict[str, list[OptionRule]] = {}
    for chart, rows in tables.items():
        for row in rows:
            defaults = kinds[row.pop("kind")] if "kind" in row else {}
            rules.setdefault(chart, []).append(OptionRule(**(defaults | row)))
    return rules
