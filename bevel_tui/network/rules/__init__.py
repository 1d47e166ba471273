"""Rules for several fields of a document, each with the reason for its refusal.

A rule is a pure function Network -> problems. To add one, write it in the module of its subject and add it to that
module's `RULES`. Rules get any Network that the models accept, for example with unknown references, without nodes, or
with a range whose end is before its start.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import replace

from bevel_tui.network.model import Network
from bevel_tui.network.rules import (
    clusters,
    dns_vault_charts,
    exposure,
    gateway,
    load_balancers,
    name_conflicts,
    name_lengths,
    organizations,
    pods,
)
from bevel_tui.platforms.common.computed_once import compute_once
from bevel_tui.platforms.common.versions.supported_node_versions import CANNOT_START
from bevel_tui.platforms.registry import PLATFORMS, platform
from bevel_tui.records.preset_problem import UNUSABLE, PresetProblem

Rule = Callable[[Network], Iterator[PresetProblem]]

_BEFORE: tuple[Rule, ...] = (
    *load_balancers.RULES,
    *gateway.RULES,
    *clusters.RULES,
    *organizations.RULES,
    *name_conflicts.RULES,
    *name_lengths.RULES,
)


def rules_of(platform_name: str) -> tuple[Rule, ...]:
    """The rules for a platform, in the display order of their problems."""
    return (*_BEFORE, *platform(platform_name).rules().RULES, *dns_vault_charts.RULES, *exposure.RULES, *pods.RULES)


def all_rules() -> tuple[Rule, ...]:
    """The rules of all platforms, without duplicates."""
    return tuple(dict.fromkeys(rule for name in PLATFORMS for rule in rules_of(name)))


#: codes of rules about names and counts that cannot change in a running organization
_RUNNING = frozenset(
    {"host-too-long", "members-many", "name-too-long", "storage-class-collision", "storage-word", "substring-trap"}
    | {"organization-msp", "stewards-few", "validators-many"}
)


def is_refusal(problem: PresetProblem) -> bool:
    """Whether no network can have this problem. A running network may keep what a new one cannot start or work with."""
    return problem.severity == "error" and problem.code not in (CANNOT_START, UNUSABLE)


def problems(network: Network) -> list[PresetProblem]:
    """All problems: errors first, otherwise in the order of `rules_of`."""
    return list(_find_problems(network))


@compute_once  # a preset is checked when it is read, and again when it is planned
def _find_problems(network: Network) -> tuple[PresetProblem, ...]:
    all_problems = [
        _tolerate_running_names(network, problem)
        for rule in rules_of(network.platform.type)
        for problem in rule(network)
    ]
    return tuple(sorted(all_problems, key=lambda problem: problem.severity != "error"))


def _tolerate_running_names(network: Network, problem: PresetProblem) -> PresetProblem:
    """Turn an error about the names of an adopted organization into a warning, because it runs with these names."""
    match problem.path:
        case ("organizations",) if problem.code in _RUNNING and network.organizations[0].state == "existing":
            return replace(problem, severity="warning")
        case ("organizations", int(index), *_) if problem.code in _RUNNING:
            if network.organizations[index].state == "existing":
                fact = problem.message.rpartition("; ")[0] or problem.message
                return replace(problem, severity="warning", message=f"{fact}; the running network keeps its names")
    return problem


__all__ = ["CANNOT_START", "Rule", "all_rules", "is_refusal", "problems", "rules_of"]
