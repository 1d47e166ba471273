"""Classify a remedy's command by whether it only reads, restarts pods, changes objects or destroys data.

No finding includes a command that destroys data. Such a remedy is a last resort, so it is only described in words,
along with the data that would be lost (see tests/diagnosis/test_remedies.py).
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator

from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.records.findings import Effect

_QUOTE = LazyRegex(r"[\"'\\]")
_ORDER: tuple[Effect, ...] = ("reads", "restarts", "changes", "destroys")
#: kubectl and helm options that take the next word as their value
_OPTIONS_WITH_VALUE = {
    "--context",
    "--kube-context",
    "--kubeconfig",
    "-n",
    "--namespace",
    "-l",
    "-o",
    "-c",
    "--field-selector",
}
_READS = {
    "kubectl": {
        "config",
        "get",
        "describe",
        "logs",
        "auth",
        "version",
        "top",
        "explain",
        "cluster-info",
        "events",
        "diff",
    },
    "helm": {"get", "history", "list", "status", "template"},
    "bevel-tui": {"check", "diagnose", "doctor", "plan", "report", "status", "bundle", "dashboard"},
    "vault": {"status"},
}
#: kinds whose deletion is irreversible, because they contain data, keys or other objects
_DATA_KINDS = LazyRegex(
    r"^(?:pvc|pv|persistentvolume|namespace|ns|secret|volumeattachment|crd|customresourcedefinition|node)"
)


def find_effect(command: str | None) -> Effect:
    """Return the most severe effect of a finding's shell command, or ``reads`` if there is no command."""
    return max(map(_classify_command, re.split(r"&&|\|\||;|\|", command or "")), key=_ORDER.index)


def _classify_command(part: str) -> Effect:
    text = part.strip(" ()")
    try:  # most commands have no quotes, and `str.split` is faster
        tokens = shlex.split(text) if _QUOTE.search(text) else text.split()
    except ValueError:
        return "changes"
    if not tokens or tokens[0] in {"curl", "openssl", "dig"}:
        return "reads"
    tool = tokens[0]
    verb, target, *_ = (*_list_operands(tokens[1:]), "", "")
    if tool == "kubectl":
        return _classify_kubectl(verb, target, is_forced="--force" in tokens)
    if (tool, verb) in {("helm", "uninstall"), ("bevel-tui", "destroy")}:
        return "destroys"
    return "reads" if verb in _READS.get(tool, ()) else "changes"


def _list_operands(arguments: list[str]) -> Iterator[str]:
    is_value = False
    for argument in arguments:
        if not is_value and not argument.startswith("-"):
            yield argument
        is_value = not is_value and argument in _OPTIONS_WITH_VALUE


def _classify_kubectl(verb: str, target: str, *, is_forced: bool) -> Effect:
    if verb in _READS["kubectl"] or (verb == "rollout" and target in {"status", "history"}):
        return "reads"
    if (verb, target) == ("rollout", "restart"):
        return "restarts"
    if verb != "delete":
        return "changes"
    kind = target.partition("/")[0].lower()
    if is_forced or _DATA_KINDS.match(kind):
        return "destroys"
    return "restarts" if kind in {"pod", "pods", "po"} else "changes"
