"""Validation rules that involve several fields of a preset. Each problem explains why the preset is refused.

A rule is a pure function from a Network to its problems. To add one, write it in the module for its topic and add it to
that module's `RULES`. A rule must handle any Network that the models accept, including one with unknown references, no
nodes, or a reversed range. A platform's rules only receive networks of that platform.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterator
from dataclasses import replace

from bevel_tui.network.model import Network
from bevel_tui.network.rules import (
    clusters,
    dns_vault_charts,
    exposure,
    gateway,
    gateway_address,
    load_balancers,
    names,
    organizations,
    pods,
    rejected_values,
)
from bevel_tui.platforms.common.computed_once import compute_once
from bevel_tui.platforms.common.versions.supported_node_versions import CANNOT_START
from bevel_tui.platforms.registry import platform
from bevel_tui.records.preset_problem import REJECTED, UNUSABLE, PresetProblem

Rule = Callable[[Network], Iterator[PresetProblem]]


def list_rules(platform_name: str) -> tuple[Rule, ...]:
    """Return the rules for a platform, in the order in which their problems are displayed."""
    own = platform(platform_name).rules()
    subjects = (
        load_balancers,
        gateway,
        gateway_address,
        clusters,
        organizations,
        names,
        own,
        dns_vault_charts,
        exposure,
        pods,
        rejected_values,
    )
    return tuple(rule for subject in subjects for rule in subject.RULES)


#: codes of rules about names and counts that cannot change in a running organization
_TOLERATED_IF_ADOPTED = frozenset(
    {"host-too-long", "members-many", "name-too-long", "storage-class-collision", "storage-word", "substring-trap"}
    | {"organization-msp", "stewards-few", "validators-many"}
)


def is_refusal(problem: PresetProblem) -> bool:
    """Return whether the problem is fatal for any network. Some errors only block new networks, not running ones."""
    return problem.severity == "error" and problem.code not in (CANNOT_START, UNUSABLE, REJECTED)


def problems(network: Network) -> list[PresetProblem]:
    """Return all problems with a network, errors first and otherwise in the order of `list_rules`."""
    return list(_find_problems(network))


def list_rejected_values(network: Network, earlier: Network | None = None) -> list[PresetProblem]:
    """Return the values that another program would reject, except for those that `earlier` already had."""
    rejected = [problem for problem in problems(network) if problem.code == REJECTED]
    if earlier is None or not rejected:
        return rejected
    added = Counter(map(_identify_value, rejected)) - Counter(map(_identify_value, problems(earlier)))
    return [problem for problem in rejected if _identify_value(problem) in added]


def _identify_value(problem: PresetProblem) -> tuple[str, ...]:
    """Return a key that stays the same when the entries of a list move."""
    return (*(part for part in problem.path if isinstance(part, str)), problem.message)


@compute_once  # a preset is checked when it is read, and again when it is planned
def _find_problems(network: Network) -> tuple[PresetProblem, ...]:
    all_problems = [
        _tolerate_running_names(network, problem)
        for rule in list_rules(network.platform.type)
        for problem in rule(network)
    ]
    # a more specific rule may already have refused the same field
    refused_paths = {problem.path for problem in all_problems if is_refusal(problem)}
    all_problems = [
        problem for problem in all_problems if problem.code != REJECTED or problem.path not in refused_paths
    ]
    return tuple(sorted(all_problems, key=lambda problem: problem.severity != "error"))


def _tolerate_running_names(network: Network, problem: PresetProblem) -> PresetProblem:
    """Downgrade a naming error to a warning for an adopted organization, which is already running with those names."""
    match problem.path:
        case ("organizations",) if (
            problem.code in _TOLERATED_IF_ADOPTED and network.organizations[0].state == "existing"
        ):
            return replace(problem, severity="warning")
        case ("organizations", int(index), *_) if problem.code in _TOLERATED_IF_ADOPTED:
            if network.organizations[index].state == "existing":
                fact = problem.message.rpartition("; ")[0] or problem.message
                return replace(problem, severity="warning", message=f"{fact}; the running network keeps its names")
    return problem


__all__ = ["CANNOT_START", "is_refusal", "list_rejected_values", "list_rules", "problems"]
