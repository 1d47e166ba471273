"""Determine the effect of a remedy's command on clusters: it reads, restarts pods, changes objects, or destroys data.

No finding contains a command that destroys data. Such a remedy is a last resort, and only its text describes it, with
the data that would be lost (tests/diagnosis/test_remedies.py).
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator

from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.records.findings import Effect

_QUOTE = LazyRegex(r"[\"'\\]")
_ORDER: tuple[Effect, ...] = ("reads", "restarts", "changes", "destroys")
#: options of kubectl and helm whose value is the next word
_VALUED = {"--context", "--kube-context", "--kubeconfig", "-n", "--namespace", "-l", "-o", "-c", "--field-selector"}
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
#: kinds whose deletion is final, because they contain data, keys or other objects
_DATA = LazyRegex(
    r"^(?:pvc|pv|persistentvolume|namespace|ns|secret|volumeattachment|crd|customresourcedefinition|node)"
)


def find_effect(command: str | None) -> Effect:
    """The most severe effect of a shell line from a finding. ``reads`` without a command."""
    return max(map(_effect_of_part, re.split(r"&&|\|\||;|\|", command or "")), key=_ORDER.index)


def _effect_of_part(part: str) -> Effect:
    text = part.strip(" ()")
    try:  # mostly there are no quotes, and `split` is faster
        tokens = shlex.split(text) if _QUOTE.search(text) else text.split()
    except ValueError:
        return "changes"
    if not tokens or tokens[0] in {"curl", "openssl", "dig"}:
        return "reads"
    tool = tokens[0]
    verb, target, *_ = (*_list_operands(tokens[1:]), "", "")
    if tool == "kubectl":
        return _effect_of_kubectl(verb, target, is_forced="--force" in tokens)
    if (tool, verb) in {("helm", "uninstall"), ("bevel-tui", "destroy")}:
        return "destroys"
    return "reads" if verb in _READS.get(tool, ()) else "changes"


def _list_operands(arguments: list[str]) -> Iterator[str]:
    is_value = False
    for argument in arguments:
        if not is_value and not argument.startswith("-"):
            yield argument
        is_value = not is_value and argument in _VALUED


def _effect_of_kubectl(verb: str, target: str, *, is_forced: bool) -> Effect:
    if verb in _READS["kubectl"] or (verb == "rollout" and target in {"status", "history"}):
        return "reads"
    if (verb, target) == ("rollout", "restart"):
        return "restarts"
    if verb != "delete":
        return "changes"
    kind = target.partition("/")[0].lower()
    if is_forced or _DATA.match(kind):
        return "destroys"
    return "restarts" if kind in {"pod", "pods", "po"} else "changes"
