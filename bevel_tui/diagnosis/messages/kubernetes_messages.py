"""Interpret messages from Kubernetes, container runtimes, CSI and CNI drivers, registries and cloud providers.

The wording of events and statuses differs between versions, so each pattern in knowledge/events covers all variants
since Kubernetes 1.28. If a pattern can have several causes, its entry quotes the message and its remedy does not assume
a particular one.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Literal, NamedTuple

from bevel_tui.diagnosis.finding import locate
from bevel_tui.diagnosis.knowledge.advice import CONNECT, CONNECT_LOCALLY, UNKNOWN_DRIVER, UNKNOWN_EVENT, UNKNOWN_NODE
from bevel_tui.diagnosis.knowledge.entries import Entry, load_table, match_entries
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.messages.general_remedies import find_remedy, has_inner_cause, has_unexplained_words
from bevel_tui.records.commands import ShellCommand, kubectl
from bevel_tui.records.findings import FindingDraft
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.remedy import Explanation, Remedy, make_remedy
from bevel_tui.records.snapshot import ClusterSnapshot
from bevel_tui.text.shell import quoted

#: What a message is about. In order: scheduling, pulling an image, creating or starting a container, mounting or
#: attaching a volume, a pod's network, provisioning or resizing a volume, a load balancer, an eviction, a pod that its
#: node rejected, a node that is not ready, a pod that is not ready although its containers are, a failed release,
#: inspecting an image, a readiness probe, and a Flux object.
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


class _Fallback(NamedTuple):
    """The object kind, finding code, remedy and kubectl arguments to use for a `Subject`'s unrecognized messages."""

    kind: str
    code: str
    remedy: str | Remedy
    command: str = "-n {ns} describe pod {pod}"


_DESCRIBE_NODE = "describe node {node}"
_DESCRIBE_CLAIM = "-n {ns} describe pvc {name}"
_FALLBACKS: dict[Subject, _Fallback] = {
    "schedule": _Fallback("Pod", "POD-SCHED", UNKNOWN_EVENT, "describe nodes"),
    "pull": _Fallback("Pod", "POD-IMG-TIMEOUT", UNKNOWN_NODE),
    "create": _Fallback("Pod", "POD-CFG", UNKNOWN_NODE),
    "start": _Fallback("Pod", "POD-START", UNKNOWN_EVENT),
    "mount": _Fallback("Pod", "MOUNT-FAIL", UNKNOWN_DRIVER),
    "attach": _Fallback("Pod", "POD-ATTACH", UNKNOWN_DRIVER, "get volumeattachments"),
    "network": _Fallback("Pod", "POD-SANDBOX", UNKNOWN_NODE, _DESCRIBE_NODE),
    "provision": _Fallback("PersistentVolumeClaim", "PVC-PROV", UNKNOWN_DRIVER, _DESCRIBE_CLAIM),
    "resize": _Fallback("PersistentVolumeClaim", "PVC-RESIZE", UNKNOWN_DRIVER, _DESCRIBE_CLAIM),
    "balancer": _Fallback("Service", "SVC-LBPEND", UNKNOWN_EVENT, "-n {ns} describe service {name}"),
    "evict": _Fallback(
        "Pod",
        "POD-EVICT",
        "Free up the resource that the node is low on, then delete the pod.",
        "-n {ns} delete pod {pod}",
    ),
    "reject": _Fallback("Pod", "POD-STATE", UNKNOWN_NODE),
    "node": _Fallback("Node", "NODE-NOTREADY", UNKNOWN_NODE, _DESCRIBE_NODE),
    "ready": _Fallback("Pod", "POD-STATE", UNKNOWN_EVENT),
    "release": _Fallback("Release", "HELM-FAILED", UNKNOWN_EVENT, ""),
    "inspect": _Fallback("Pod", "POD-START", UNKNOWN_NODE, _DESCRIBE_NODE),
    "flux": _Fallback("HelmRelease", "FLUX-NOTREADY", UNKNOWN_EVENT, ""),
}
#: placeholder for a registry whose URL is not in the message
_UNNAMED_REGISTRY = "REGISTRY"
#: a plugin cannot reach its agent, or is missing a file that the agent writes
_AGENT_DOWN = LazyRegex(
    r"(?i)\bdial\b|\bconnect(?:ion|:)|\bEOF\b|deadline|time(?:d )?out|no such file|not (?:ready|running)"
)
_REGISTRY = LazyRegex(r"https?://([^/\"\s]+)/")
_RPC = LazyRegex(
    r"rpc error: code = \w+ desc = |failed to pull and unpack image \"[^\"]+\": |failed to resolve reference \"[^\"]+\": "
)
#: the API server prints a rejected structure in full, which would crowd out the field's name
_STRUCTURE = LazyRegex(r"(?<=Invalid value): [\w.\[\]*&]*\{.{100,}\}(?=: )")
#: the maximum length of a message that is quoted in full, and the minimum and maximum length of an excerpt
_MAX_FULL_LENGTH = 400
_MIN_EXCERPT_LENGTH = 90
_MAX_EXCERPT_LENGTH = 520
#: a clause that gives a reason rather than just a failed attempt, and the maximum length at which it is kept
_REASON = LazyRegex(
    r"(?i)\b(?:not found|does not|is not|no such|invalid|unsupported|unknown|missing|exceed\w+|already)\b"
)
_MAX_REASON_LENGTH = 160
#: request IDs that cloud providers append after the cause, and that would crowd it out
_REQUEST_IDS = LazyRegex(
    r'(?i)(?:\\[rn]|[, ])+"?(?:(?:trace|correlation|request)[ _-]?id|timestamp)"?: ?"?[\w:.-]+(?: [\d:]+Z)?"?|Retriable: \w+, RetryAfter: \w+, '
)
#: AWS has colons within a clause: "User: ROLE is not authorized to perform: ACTION on resource: NAME"
_CLAUSE_END = LazyRegex(r"(?<=[^:])(?<!User)(?<!to perform)(?<!on resource): ")
#: the system error that a tool appends to its own message [strerror(3)]
_ERRNO = LazyRegex(r"(?<=[.\w?]) (?:\w+: )?[\w ]+ failed: \(\d+\) [A-Z][\w ]+$")
#: the end of a message that only reports a timeout
_TIMEOUT = LazyRegex(r"(?i)(?:deadline exceeded|timed out(?: waiting for [^:]+)?)\W*$")


def is_bare_timeout(message: str) -> bool:
    """Return whether a message ends with a timeout, in which case another message about the object may give the reason."""
    return _TIMEOUT.search(message) is not None


def find_meaning(subject: Subject, message: str) -> tuple[Entry, dict[str, str]] | None:
    """Return the table entry that matches a message and the values of its named groups, or None.

    The values include ``registry`` if the message contains a registry's URL.
    """
    for entry, match in match_entries(load_table(f"events/{subject}"), message):
        if not (is_bare_timeout(match[0]) and has_inner_cause(match)):
            parts = {key: (value or "").strip(" .,") for key, value in match.groupdict().items()}
            registry = _REGISTRY.search(message)
            if registry:
                parts.setdefault("registry", registry[1])
            return entry, parts
    return None


#: the usage synopsis that follows a program's error, recognized by its bracketed options
_USAGE_TEXT = LazyRegex(r" [Uu]sage: [^:\[]+\[.*")


def extract_core_message(message: object) -> str:
    """Return the part of a message that contains the cause.

    For a long message, this is its last clauses, because the earlier ones are mostly wrappers. An earlier clause is
    kept if it gives a reason of its own.
    """
    text = _STRUCTURE.sub("", _REQUEST_IDS.sub("", _RPC.sub("", str(message or ""))))
    text = _USAGE_TEXT.sub("", " ".join(text.split())).removesuffix(": unknown").rstrip(" .")
    if len(text) <= _MAX_FULL_LENGTH:
        return text
    clauses = _CLAUSE_END.split(text)
    ending = clauses.pop()
    # a short last clause, such as an exit status, is rarely the whole cause
    while clauses and (len(ending) + len(clauses[-1]) + 2 <= _MAX_FULL_LENGTH or len(ending) < _MIN_EXCERPT_LENGTH):
        ending = f"{clauses.pop()}: {ending}"
    if len(ending) > _MAX_EXCERPT_LENGTH:
        ending = f"… {ending[-_MAX_EXCERPT_LENGTH:]}"
    own_reasons = [clause for clause in clauses if _REASON.search(clause) and len(clause) < _MAX_REASON_LENGTH]
    return f"{own_reasons[-1]}: … {ending.removeprefix('… ')}" if own_reasons else ending


def explain(
    subject: Subject,
    message: str,
    about: KubeObject,
    *,
    remedy: str | Remedy = "",
    registry: str = _UNNAMED_REGISTRY,
    retry: str = "deploy again",
    quotes: bool = True,
) -> Explanation:
    """Explain a message about an object.

    For an unrecognized message, the result contains the message itself, with `remedy` or the subject's default remedy
    as the fallback. `registry` is used if the message does not mention one. `retry` describes how to retry a release.
    If `quotes` is set, the cause also includes any part of the message that the table does not explain.

    In the result, the cause is a clause that completes a sentence.
    """
    message = _ERRNO.sub("", message)
    names = {
        "ns": about.namespace or "default",
        "pod": about.name,
        "name": about.name,
        "node": about.name if subject == "node" else about.spec.text("nodeName") or "NODE",
    }
    meaning_and_parts = find_meaning(subject, message)
    if meaning_and_parts is None:
        fallback = _FALLBACKS[subject]
        remedy = find_remedy(message) or remedy or fallback.remedy
        command = _fill_command(fallback.command, names)
        return Explanation(extract_core_message(message), make_remedy(remedy, command), fallback.code)
    known_meaning, parts = meaning_and_parts
    placeholders = {**names, "registry": registry, "retry": retry, **parts, "message": extract_core_message(message)}
    known_remedy = known_meaning.remedy.fill(**placeholders)
    if known_meaning.has_own_reason:
        known_remedy = _advise_on_failing_plugin(parts["why"], known_remedy)
    paraphrase = known_meaning.cause.format(**placeholders)
    return Explanation(
        _add_unexplained_words(known_meaning, paraphrase, message) if quotes else paraphrase,
        make_remedy(known_remedy, _fill_command(known_meaning.command, placeholders)),
        code=known_meaning.code,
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
) -> FindingDraft:
    """Create the finding for a message. Its cause is the clause `effect`, followed by the message's explanation.

    The evidence defaults to the message itself.
    """
    problem = explain(subject, message, about)
    cause = f"{effect}: {problem.cause}." if problem.cause else f"{effect}."
    return locate(snapshot, _FALLBACKS[subject].kind, about).report(
        problem.code, cause, problem.remedy, evidence=evidence or (message,), blames=blames
    )


def _advise_on_failing_plugin(reason: str, check_plugin: Remedy) -> Remedy:
    """Return the remedy for a network plugin's error. `check_plugin` is only used if the plugin's agent may be down."""
    remedy = find_remedy(reason)
    if not _AGENT_DOWN.search(reason):
        return remedy or UNKNOWN_NODE
    if not remedy or remedy is CONNECT or remedy is CONNECT_LOCALLY:
        return check_plugin
    return remedy + " " + check_plugin


def _add_unexplained_words(meaning: Entry, cause: str, message: str) -> str:
    """Append the original message to its paraphrase, `cause`, if the message contains more detail.

    The quotation starts at the clause that the entry's pattern matched.
    """
    message = _RPC.sub("", message).removesuffix(": unknown")
    match = meaning.search(message)
    if match is None or meaning.quotes_message or not has_unexplained_words(match, cause):
        return cause
    wrappers, separator, _ = message[: match.start()].rpartition(": ")
    quotation = extract_core_message(message.removeprefix(wrappers + separator))
    return f"{cause}: {quotation}" if cause.endswith(")") else f"{cause} ({quotation})"


def _fill_command(arguments: str, names: dict[str, str]) -> ShellCommand | None:
    return (
        kubectl(None, arguments.format(**{key: quoted(value) for key, value in names.items()})) if arguments else None
    )
