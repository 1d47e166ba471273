"""Explain why the rule for a sandbox fault never fired.

A common reason is invisible in the rule: `watched_kinds.py` strips every field that it does not list, before any rule
sees the object. The explanation therefore compares the objects in the cluster with what a snapshot keeps of them.
"""

from __future__ import annotations

import copy
from collections.abc import Iterable, Iterator
from pathlib import Path

import bevel_tui
from bevel_tui.clusters.kube.api_errors import suppress_status
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.operations.watch.watched_kinds import KINDS, reduce_object
from bevel_tui.records.objects import MutableObject
from bevel_tui.sandbox.workloads.fault import Fault

DIAGNOSIS = Path(bevel_tui.__file__).parent / "diagnosis"
WATCHED_KINDS = "bevel_tui/operations/watch/watched_kinds.py"


class UnreportedFaultError(AssertionError):
    """The diagnosis never reported a fault's code as a root cause."""


async def list_watched_objects(client: KubeClient, namespace: str | None) -> list[MutableObject]:
    """Return the complete objects of the watched kinds in a namespace, or in the whole cluster if it is None."""
    objects: list[MutableObject] = []
    for watched in KINDS:
        if watched.namespaced or namespace is None:
            with suppress_status(404):  # the cluster may not have this custom resource
                objects += await client.list(watched.api_version, watched.kind, namespace)
    return objects


def explain_unreported_fault(
    fault: Fault, found_codes: Iterable[str], objects: Iterable[MutableObject], rules: Path = DIAGNOSIS
) -> str:
    """Describe the expected code, the codes that were found instead, and the fields of `objects` that no rule can see."""
    found = ", ".join(sorted(set(found_codes))) or "nothing"
    lines = [f"The fault {fault.name} should have the root cause {fault.code}, but the diagnosis found {found}."]
    rule_sources = _read_sources_with_code(rules, fault.code)
    suspects = []
    lines.append(f"Rules cannot see these fields, because {WATCHED_KINDS} strips them:")
    for kind, paths in _find_stripped_fields(objects).items():
        lines.append(f"  {kind}: {', '.join(paths)}")
        for path in paths:
            field = path.rpartition(".")[2]
            if f'"{field}"' in rule_sources:
                suspects.append(f"{kind} {path}")
    if suspects:
        lines.append(f"The code that reports {fault.code} mentions {', '.join(suspects)}.")
    lines.append("If the rule reads a stripped field, or a kind that is not in KINDS, add it to that file.")
    return "\n".join(lines)


def _read_sources_with_code(folder: Path, code: str) -> str:
    """Return the source of the modules in a folder that contain a finding code."""
    sources = (path.read_text("utf-8") for path in folder.rglob("*.py"))
    return "\n".join(source for source in sources if f'"{code}"' in source)


def _find_stripped_fields(objects: Iterable[MutableObject]) -> dict[str, list[str]]:
    """Return the paths of the fields that a snapshot omits, by kind."""
    paths_by_kind: dict[str, set[str]] = {}
    for obj in objects:
        for path in _list_missing_paths(obj, reduce_object(copy.deepcopy(obj)), ()):
            paths_by_kind.setdefault(obj["kind"], set()).add(path)
    return {kind: sorted(paths) for kind, paths in sorted(paths_by_kind.items())}


def _list_missing_paths(complete: object, reduced: object, parents: tuple[str, ...]) -> Iterator[str]:
    if isinstance(complete, dict) and isinstance(reduced, dict):
        for key, value in complete.items():
            if key in reduced:
                yield from _list_missing_paths(value, reduced[key], (*parents, key))
            else:
                yield ".".join((*parents, key))
    elif isinstance(complete, list) and isinstance(reduced, list):
        if len(complete) != len(reduced):  # items were removed, so the rest cannot be paired
            yield ".".join(parents)
            return
        for item, reduced_item in zip(complete, reduced, strict=True):
            yield from _list_missing_paths(item, reduced_item, parents)
