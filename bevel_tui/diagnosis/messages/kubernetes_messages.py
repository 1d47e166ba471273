"""The meanings of messages from Kubernetes, container runtimes, CSI and CNI drivers, registries and cloud providers.

The texts of events and statuses differ between versions, so each pattern in knowledge/events contains all variants from Kubernetes
1.28 on. If a pattern fits several causes, its entry quotes the message, and its remedy does not assume one.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Literal, NamedTuple

from bevel_tui.diagnosis.finding import kubectl, locate
from bevel_tui.diagnosis.knowledge.advice import (
    CONNECT,
    CONNECT_LOCALLY,
    UNKNOWN_DRIVER,
    UNKNOWN_EVENT,
    UNKNOWN_NODE,
    Advice,
)
from bevel_tui.diagnosis.knowledge.entries import Entry, load_table, match_entries
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.messages.general_remedies import find_remedy
from bevel_tui.diagnosis.messages.match_error_phrases import has_inner_cause, has_unexplained_words
from bevel_tui.records.findings import Finding
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.problem import Problem
from bevel_tui.records.snapshot import ClusterSnapshot
from bevel_tui.records.text.shell import quoted

#: subjects of messages: scheduling, pulling an image, creating or starting a container, mounting, attaching, a pod's
#: network, creating or resizing a volume, a load balancer, an eviction, a pod that its node rejected, a node that is
#: not ready, a pod that is not ready although its containers are, a failed release, inspecting an image, a
#: readiness probe, an object of Flux
Subject = Literal[
    "schedule",
    "pull",
    "create",
    "start",
    "mount",
    "attach",
    "network",
    "provision",
    "resize",
    "balancer",
    "evict",
    "reject",
    "node",
    "ready",
    "release",
    "inspect",
    "probe",
    "flux",
]


class _Unknown(NamedTuple):
    """The kind of object that a subject's messages are about, and the code, remedy and kubectl arguments for an unknown one."""

    kind: str
    code: str
    remedy: str
    command: str = "-n {ns} describe pod {pod}"


_DESCRIBE_NODE = "describe node {node}"
_DESCRIBE_CLAIM = "-n {ns} describe pvc {name}"
_UNKNOWN: dict[Subject, _Unknown] = {
    "schedule": _Unknown("Pod", "POD-SCHED", UNKNOWN_EVENT, "describe nodes"),
    "pull": _Unknown("Pod", "POD-IMG-TIMEOUT", UNKNOWN_NODE),
    "create": _Unknown("Pod", "POD-CFG", UNKNOWN_NODE),
    "start": _Unknown("Pod", "POD-START", UNKNOWN_EVENT),
    "mount": _Unknown("Pod", "MOUNT-FAIL", UNKNOWN_DRIVER),
    "attach": _Unknown("Pod", "POD-ATTACH", UNKNOWN_DRIVER, "get volumeattachments"),
    "network": _Unknown("Pod", "POD-SANDBOX", UNKNOWN_NODE, _DESCRIBE_NODE),
    "provision": _Unknown("PersistentVolumeClaim", "PVC-PROV", UNKNOWN_DRIVER, _DESCRIBE_CLAIM),
    "resize": _Unknown("PersistentVolumeClaim", "PVC-RESIZE", UNKNOWN_DRIVER, _DESCRIBE_CLAIM),
    "balancer": _Unknown("Service", "SVC-LBPEND", UNKNOWN_EVENT, "-n {ns} describe service {name}"),
    "evict": _Unknown(
        "Pod",
        "POD-EVICT",
        "Free up the resource that the node is low on, then delete the pod.",
        "-n {ns} delete pod {pod}",
    ),
    "reject": _Unknown("Pod", "POD-STATE", UNKNOWN_NODE),
    "node": _Unknown("Node", "NODE-NOTREADY", UNKNOWN_NODE, _DESCRIBE_NODE),
    "ready": _Unknown("Pod", "POD-STATE", UNKNOWN_EVENT),
    "release": _Unknown("Release", "HELM-FAILED", UNKNOWN_EVENT, ""),
    "inspect": _Unknown("Pod", "POD-START", UNKNOWN_NODE, _DESCRIBE_NODE),
    "flux": _Unknown("HelmRelease", "FLUX-NOTREADY", UNKNOWN_EVENT, ""),
}
#: stands for a registry whose URL is not in the message
_UNNAMED_REGISTRY = "REGISTRY"
#: a plugin does not reach its agent, or lacks a file that the agent writes
_AGENT_DOWN = LazyRegex(
    r"(?i)\bdial\b|\bconnect(?:ion|:)|\bEOF\b|deadline|time(?:d )?out|no such file|not (?:ready|running)"
)
_REGISTRY = LazyRegex(r"https?://([^/\"\s]+)/")
_RPC = LazyRegex(
    r"rpc error: code = \w+ desc = |failed to pull and unpack image \"[^\"]+\": |failed to resolve reference \"[^\"]+\": "
)
#: the API server prints a rejected structure in full, which would displace the field's name
_STRUCTURE = LazyRegex(r"(?<=Invalid value): [\w.\[\]*&]*\{.{100,}\}(?=: )")
#: numbers of characters up to which a message is quoted whole, and that are quoted of a longer one at least and at most
_CORE = 400
_SHORTEST = 90
_LONGEST = 520
#: a clause that states a reason, not only an attempt that has failed, and the number of characters up to which it is kept
_REASON = LazyRegex(
    r"(?i)\b(?:not found|does not|is not|no such|invalid|unsupported|unknown|missing|exceed\w+|already)\b"
)
_CLAUSE = 160
#: fields with which cloud providers identify a request. They follow the cause, and would displace it
_REQUEST_IDS = LazyRegex(
    r'(?i)(?:\\[rn]|[, ])+"?(?:(?:trace|correlation|request)[ _-]?id|timestamp)"?: ?"?[\w:.-]+(?: [\d:]+Z)?"?|Retriable: \w+, RetryAfter: \w+, '
)
#: AWS has colons within a clause: "User: ROLE is not authorized to perform: ACTION on resource: NAME"
_CLAUSE_END = LazyRegex(r"(?<=[^:])(?<!User)(?<!to perform)(?<!on resource): ")
#: the reason for which a tool has ended, after its own words [strerror(3)]
_ERRNO = LazyRegex(r"(?<=[.\w?]) (?:\w+: )?[\w ]+ failed: \(\d+\) [A-Z][\w ]+$")
#: the end of a message that only says that its writer has stopped waiting
_TIMEOUT = LazyRegex(r"(?i)(?:deadline exceeded|timed out(?: waiting for [^:]+)?)\W*$")


def is_bare_timeout(message: str) -> bool:
    """Whether a message ends with a timeout, so that another message about the same object may have the reason."""
    return _TIMEOUT.search(message) is not None


def find_meaning(subject: Subject, message: str) -> tuple[Entry, dict[str, str]] | None:
    """Find the meaning of a message and the values of its groups, including ``registry`` if the message contains a
    registry's URL."""
    for entry, match in match_entries(load_table(f"events/{subject}"), message):
        if not (is_bare_timeout(match[0]) and has_inner_cause(match)):
            parts = {key: (value or "").strip(" .,") for key, value in match.groupdict().items()}
            registry = _REGISTRY.search(message)
            if registry:
                parts.setdefault("registry", registry[1])
            return entry, parts
    return None


#: a program's synopsis after its error, which has options in brackets
_USAGE_TEXT = LazyRegex(r" [Uu]sage: [^:\[]+\[.*")


def extract_core_message(message: object) -> str:
    """The part of a message that contains the cause. These are its last clauses, because the earlier ones mostly wrap
    them. An earlier clause with a reason of its own is kept."""
    text = _STRUCTURE.sub("", _REQUEST_IDS.sub("", _RPC.sub("", str(message or ""))))
    text = _USAGE_TEXT.sub("", " ".join(text.split())).removesuffix(": unknown").rstrip(" .")
    if len(text) <= _CORE:
        return text
    clauses = _CLAUSE_END.split(text)
    ending = clauses.pop()
    # a short last clause, such as an exit status, is rarely the whole cause
    while clauses and (len(ending) + len(clauses[-1]) + 2 <= _CORE or len(ending) < _SHORTEST):
        ending = f"{clauses.pop()}: {ending}"
    if len(ending) > _LONGEST:
        ending = f"… {ending[-_LONGEST:]}"
    own_reasons = [clause for clause in clauses if _REASON.search(clause) and len(clause) < _CLAUSE]
    return f"{own_reasons[-1]}: … {ending.removeprefix('… ')}" if own_reasons else ending


def explain(
    subject: Subject,
    message: str,
    about: KubeObject,
    *,
    remedy: str = "",
    registry: str = _UNNAMED_REGISTRY,
    retry: str = "deploy again",
    quotes: bool = True,
) -> Problem:
    """Explain a message about an object. For an unknown message, the result contains its own text, with `remedy`
    or else that of the subject. `registry` counts if the message names none.
    `retry` is the step that tries a release again. `quotes`: the cause includes the words that no entry explains.

    The cause completes a sentence, and the command has only the arguments for kubectl."""
    message = _ERRNO.sub("", message)
    names = {
        "ns": about.namespace or "default",
        "pod": about.name,
        "name": about.name,
        "node": about.name if subject == "node" else about.spec.text("nodeName") or "NODE",
    }
    meaning_and_parts = find_meaning(subject, message)
    if meaning_and_parts is None:
        unknown = _UNKNOWN[subject]
        remedy = find_remedy(message) or remedy or unknown.remedy
        command = _fill_command(unknown.command, names)
        return Problem(extract_core_message(message), remedy, code=unknown.code, command=command)
    known_meaning, parts = meaning_and_parts
    placeholders = {**names, "registry": registry, "retry": retry, **parts, "message": extract_core_message(message)}
    known_remedy = known_meaning.remedy.fill(**placeholders)
    if known_meaning.has_own_reason:
        known_remedy = _advise_on_failing_plugin(parts["why"], known_remedy)
    paraphrase = known_meaning.cause.format(**placeholders)
    return Problem(
        _add_unexplained_words(known_meaning, paraphrase, message) if quotes else paraphrase,
        known_remedy,
        code=known_meaning.code,
        command=_fill_command(known_meaning.command, placeholders),
        is_final=known_meaning.is_final,
    )


def report_message(
    subject: Subject,
    snapshot: ClusterSnapshot,
    about: KubeObject,
    message: str,
    effect: str,
    *,
    evidence: Sequence[str] = (),
    blames: Sequence[str] = (),
) -> Finding:
    """Create the finding for a message. Its cause is the clause `effect` and the meaning. The default evidence is the message."""
    problem = explain(subject, message, about)
    cause = f"{effect}: {problem.cause}." if problem.cause else f"{effect}."
    return locate(snapshot, _UNKNOWN[subject].kind, about).report(
        problem.code, cause, problem.remedy, command=problem.command, evidence=evidence or (message,), blames=blames
    )


def _advise_on_failing_plugin(reason: str, check_plugin: Advice) -> Advice:
    """The remedy for the reason that a network plugin gives. `check_plugin` only applies if the plugin's own agent may be down."""
    remedy = find_remedy(reason)
    if not _AGENT_DOWN.search(reason):
        return remedy or UNKNOWN_NODE
    if not remedy or remedy is CONNECT or remedy is CONNECT_LOCALLY:
        return check_plugin
    return remedy + " " + check_plugin


def _add_unexplained_words(meaning: Entry, cause: str, message: str) -> str:
    """Add the message to its paraphrase, from the clause of the match on, if it continues with other words."""
    message = _RPC.sub("", message).removesuffix(": unknown")
    match = meaning.search(message)
    if match is None or meaning.quotes_message or not has_unexplained_words(match, cause):
        return cause
    wrappers, separator, _ = message[: match.start()].rpartition(": ")
    quotation = extract_core_message(message.removeprefix(wrappers + separator))
    return f"{cause}: {quotation}" if cause.endswith(")") else f"{cause} ({quotation})"


def _fill_command(arguments: str, names: dict[str, str]) -> str:
    return kubectl(None, arguments.format(**{key: quoted(value) for key, value in names.items()})) if arguments else ""
