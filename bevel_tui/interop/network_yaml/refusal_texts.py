"""Reword preset validation problems in terms of network.yaml, for users who only have that file."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.records.preset_problem import PresetProblem
from bevel_tui.text.printable import printable

#: cluster rules whose problems are just noise while an organization has no context
ABOUT_CLUSTERS = frozenset(
    {"domain-duplicate", "domain-missing", "gateway-none-clusters", "p2p-too-few", "cluster-same"}
)

#: rule -> the message substring and the codes of the follow-on problems that violating it causes
_CONSEQUENCES = {
    "validators-elsewhere": ("validator-", frozenset({"host-collision", "storage-class-collision"})),
    "channel-empty": ("", frozenset({"participant-unknown", "participant-without-peer"})),
    "orderers-missing": ("", frozenset({"participant-unknown"})),
}
#: rule -> the role that is missing if the file describes only part of a network
_ROLES = {"orderers-missing": "orderers", "validators-missing": "validators", "channel-empty": "peers"}


def drop_follow_on_problems(problems: Iterable[PresetProblem]) -> list[PresetProblem]:
    """Filter out the problems that are only a consequence of another problem."""
    all_problems = list(problems)
    causes = [_CONSEQUENCES[problem.code] for problem in all_problems if problem.code in _CONSEQUENCES]
    return [
        problem
        for problem in all_problems
        if not any(text in problem.message and problem.code in codes for text, codes in causes)
    ]


def explain_refusal(problem: PresetProblem, preset: dict[str, Any], *, exact: bool) -> str:
    """Return the message for a preset problem, worded in terms of network.yaml.

    `preset` is the document as plain data. If `exact` is true, the note already points to the offending value, so the
    message does not need to include the field name.
    """
    match problem.code:
        case "domain-missing":
            proxy = preset["gateway"]["type"]
            return f"external_url_suffix is missing: with proxy {proxy}, every hostname must end in this suffix"
        case "domain-duplicate":
            return _explain_duplicate_domain(problem, preset)
        case "gateway-none-clusters":
            places = ", ".join(_describe_cluster(preset, cluster) for cluster in preset["clusters"])
            supported_gateway = PLATFORMS[preset["platform"]["type"]].gateway
            return (
                f"proxy `none` works only within a single cluster, but this file has {len(preset['clusters'])}: "
                f"{places}; use {supported_gateway}, or a single context"
            )
        case code if code in _ROLES and not _has_role(preset, _ROLES[code]):
            return (
                f"no organization has {_ROLES[code]}, so this file describes only part of a network, such as a "
                "change to it. Import the file that describes the whole network, then edit the preset"
            )
        case "validators-elsewhere":
            return (
                "only the first organization can have validators, because Bevel's charts create their keys in its namespace. "
                "List all validators there, and use peers of type member for the other organizations"
            )
        case _:
            return problem.message if exact else _prefix_with_field(problem)


def _prefix_with_field(problem: PresetProblem) -> str:
    key = next((part for part in reversed(problem.path) if isinstance(part, str)), "")
    return problem.message if key in problem.message else f"{key}: {problem.message}"


def _has_role(preset: dict[str, Any], role: str) -> bool:
    """Return whether any organization has nodes with the given role, such as `orderers`."""
    field = PLATFORMS[preset["platform"]["type"]].roles_field
    return any(organization.get(field, {}).get(role) for organization in preset["organizations"])


def _explain_duplicate_domain(problem: PresetProblem, preset: dict[str, Any]) -> str:
    second = preset["clusters"][problem.path[1]]
    first = next(cluster for cluster in preset["clusters"] if cluster.get("domain") == second["domain"])
    difference = "k8s.config_file differs" if first["context"] == second["context"] else "k8s.context differs"
    return (
        f"{_describe_cluster(preset, first)} and {_describe_cluster(preset, second)} count as two clusters, because {difference}, and both have "
        f"external_url_suffix {second['domain']}. A DNS name can point to only one gateway. "
        "If these are the same cluster, use the same values in both; otherwise, use a different suffix for each"
    )


def _describe_cluster(preset: dict[str, Any], cluster: dict[str, Any]) -> str:
    names = [o["name"] for o in preset["organizations"] if o["cluster"] == cluster["name"]]
    file = f" in {printable(cluster['kubeconfig'], 200)}" if cluster.get("kubeconfig") else ""
    return f"{', '.join(names)} (context {printable(cluster['context'], 200)}{file})"
