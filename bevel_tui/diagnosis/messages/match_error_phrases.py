"""Derive a remedy from a message that names something, such as an option or a resource, and says what is wrong with it.

The phrase that says what is wrong is called a statement, and must be in the same clause as the name. The statements are
listed in knowledge/statements.toml. Where to apply the fix depends on the source of the message: a cloud provider, a
storage driver, a node or a program.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from functools import lru_cache
from typing import Literal, NamedTuple

from bevel_tui.diagnosis.knowledge.entries import Entry, load_table
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.messages.quoted_message import QuotedMessage
from bevel_tui.diagnosis.object_fields import list_claim_names
from bevel_tui.records.commands import ShellCommand, kubectl
from bevel_tui.records.remedy import Remedy, make_remedy
from bevel_tui.records.text.shell import quoted


class Reporter(NamedTuple):
    """The source of a message.

    `title` is its name for use in a sentence, `node` is the Kubernetes node that runs its pod, and `settings` is a
    sentence about where it is configured.
    """

    role: Literal["cloud", "storage", "node", "object", "program"]
    title: str
    node: str
    settings: str
    command: ShellCommand | None


def find_reporter(quotation: QuotedMessage) -> Reporter:
    """Return the source of a message, based on the finding's code."""
    finding = quotation.finding
    node = f"node {quotation.pod.pod_spec.node_name}".strip()
    if finding.code == "SVC-LBPEND":
        settings = f"The value comes from the spec or annotations of Service {finding.name}, or from the cloud controller manager's settings."
        command = kubectl(finding.namespace, f"get service {quoted(finding.name)} -o yaml")
        return Reporter("cloud", "the cloud provider", node, settings, command)
    if finding.code in {"PVC-PROV", "PVC-RESIZE", "MOUNT-FAIL", "POD-ATTACH"}:
        storage_class = _find_storage_class(quotation)
        if storage_class:
            source = f"StorageClass {storage_class}"
            arguments = f"get storageclass {quoted(storage_class)} -o yaml"
        elif "secrets store" in quotation.text:
            source = "the SecretProviderClass"
            arguments = "get secretproviderclasses -A -o yaml"
        else:
            source = "the pod's volume or its PersistentVolume"
            arguments = "get persistentvolumes -o yaml"
        settings = f"The value comes from {source}, or from the storage driver's settings."
        return Reporter("storage", "the storage system", node, settings, kubectl(None, arguments))
    if finding.code in {"POD-CFG", "POD-START", "POD-SANDBOX", "POD-STATE"}:
        return Reporter("node", node, node, quotation.settings.text, None)
    if finding.kind not in {"Pod", "Job"}:
        title = f"{finding.kind} {finding.name}"
        return Reporter("object", title, node, f"This setting is in {title}.", None)
    settings = quotation.settings.text
    if not quotation.network:
        settings = f"The value comes from {' '.join(quotation.workload)}, or from the program's configuration or input."
    return Reporter("program", "the program", node, settings, quotation.settings.command)


def _find_storage_class(quotation: QuotedMessage) -> str:
    """Return the StorageClass of the finding's claim, or of its pod's first claim."""
    finding = quotation.finding
    claims = [finding.name] if finding.kind == "PersistentVolumeClaim" else []
    for claim_name in (*claims, *list_claim_names(quotation.pod)):
        claim = quotation.cluster.find("PersistentVolumeClaim", finding.namespace, claim_name)
        storage_class = claim.spec.text("storageClassName") if claim else ""
        if storage_class:
            return storage_class
    return ""


#: keys and certificates, which do not count as settings because a wrong one is never fixed by hand
_KEYS = LazyRegex(
    r"(?i)\b(?:certificates?|x509|(?:public|private|secret|signing|node)[- ]?keys?|key (?:data|pairs?|file)|key ?store|"
    r"identit(?:y|ies)|signatures?)\b"
)
#: AWS, Azure and Google resource names; cloud certificates are an exception, because a setting selects them
_CLOUD_RESOURCE = LazyRegex(r"\barn:aws|/subscriptions/|\bprojects/")
#: the contents of a ledger, which do not count as settings either
_LEDGER = LazyRegex(r"(?i)\b(?:blocks?|headers?|transactions?|nonce|state root|votes?)\b")
#: words and names that indicate that a message is about a program's input
_SETTING = LazyRegex(
    r"(?i)\b(?:conf(?:ig\w*)?|option|flag|argument|property|parameter|variable|setting|directive|annotation|URL)s?\b|\s--[a-z]|(?-i:\b[A-Z]+_[A-Z_]+\b)"
)
#: settings that disable a protection, and messages that offer a choice of settings
_UNSAFE = LazyRegex(r"(?i)insecure|unsafe")
_CHOICE = LazyRegex(r"(?i)\beither\b")
#: messages whose cause lies elsewhere: in the database's own settings, or in an earlier failed system call
_OTHER_CAUSE = LazyRegex(r"SQLException: |\bfailed with error \d+; ")
_CLAUSES = LazyRegex(r"(?<=[^:\d]): |; | - | -- |\. (?=[A-Z])|, (?:but|because|code=)")


def derive_option(quotation: QuotedMessage) -> Remedy | None:
    """Return a remedy that explains where to remove an unrecognized option or fix its value."""
    if "tcp://" in quotation.text:  # an environment variable that Kubernetes sets for a Service
        return None
    for statement in load_table("options"):
        what = _find_subject(statement, quotation.text)
        if what:
            settings = quotation.settings
            return make_remedy(statement.remedies["other"].fill(what=what, settings=settings.text), settings.command)
    return None


def derive_from_statement(quotation: QuotedMessage) -> Remedy | None:
    """Return the remedy for the innermost clause of a message that names something and says what is wrong with it."""
    message = quotation.finding.facts.quotation
    if not states_problem(unify_numbers(message)) or _OTHER_CAUSE.search(message):
        return None
    reporter: Reporter | None = None
    for statement, what in find_statements(message):
        reporter = reporter or find_reporter(quotation)
        if statement.needs_setting and reporter.role in {"program", "node"} and not _SETTING.search(message):
            continue
        if _UNSAFE.search(what) or (statement.needs_setting and _CHOICE.search(message)):
            return None
        text = statement.remedies.get(reporter.role, statement.remedies.get("other"))
        if text is not None:
            return make_remedy(text.fill(what=what, **reporter._asdict()), reporter.command) if text else None
    return None


#: numbers that may differ between pods, excluding HTTP status codes and digits within words
_NUMBER = LazyRegex(r"(?<![\w.])(?![45]\d\d\b)\d+(?:\.\d+)*")


def unify_numbers(text: str) -> str:
    """Replace the numbers in a message, so that the messages of many pods share a cached result."""
    return _NUMBER.sub(lambda match: "10.10" if "." in match[0] else "10", text)


def states_problem(text: str) -> bool:
    """Return whether a line reports a problem with a specific subject, such as a file, a host or an option."""
    return any(_find_subject(statement, text) for statement in load_table("options")) or bool(find_statements(text))


@lru_cache(maxsize=4096)  # many containers fail with the same message
def find_statements(message: str) -> tuple[tuple[Entry, str], ...]:
    """Return a (statement, subject) pair for each problem that a message reports.

    The first pair is the most specific match in the innermost clause.
    """
    if _KEYS.search(message) and not _CLOUD_RESOURCE.search(message):
        return ()
    statements: list[tuple[Entry, str]] = []
    for clause, context in _list_clauses(message):
        if not _LEDGER.search(context):
            subjects = ((each, _find_subject(each, clause)) for each in load_table("statements"))
            statements += [(each, what) for each, what in subjects if what]
    return tuple((each, what) for each, what in statements if not _is_explained_symptom(each, message))


def _is_explained_symptom(statement: Entry, message: str) -> bool:
    matches = filter(None, (pattern.search(message) for pattern in statement.patterns))
    return statement.is_symptom and any(map(has_inner_cause, matches))


#: a clause that states a problem of its own
_PROBLEM = LazyRegex(
    r"(?i)\b(?:no|not|cannot|\w+n't|invalid|unknown|unsupported|missing|denied|refused|exceeded|expired|too|timeout|timed out|mismatch|"
    r"only|must|already|disabled|deleted|suspended|rejected|unexpected|malformed|different|loop|required|full)\b"
)
#: the start of a server's response body, after its status
_BODY = LazyRegex(r"\. (?=Body:|Message:|Errors:)")


def has_inner_cause(match: re.Match[str]) -> bool:
    """Return whether the clauses after a match report a problem that its pattern does not cover."""
    ending = _BODY.sub(" ", match.string[match.end() :]).partition("; ")[0].partition(". ")[0]
    clauses = ending.partition(": ")[2]
    return _PROBLEM.search(clauses) is not None and match.re.search(clauses) is None


_WORD = LazyRegex(r"\w{3,}")
#: the rest of the clause after a match, unless it contains a number or parentheses
_PLAIN_ENDING = LazyRegex(r"^[^\d(:.;]*(?=[:.;]|$)")


def has_unexplained_words(match: re.Match[str], paraphrase: str) -> bool:
    """Return whether the text after a match adds details that are missing from `paraphrase`."""
    ending = _PLAIN_ENDING.sub("", match.string[match.end() :])
    return not set(_WORD.findall(ending.lower())) <= set(_WORD.findall(f"{match[0]} {paraphrase}".lower()))


def _find_subject(statement: Entry, clause: str) -> str:
    match = statement.search(clause)
    what = re.sub(r"[\"'`()\[\]]", "", match["what"]) if match else ""
    return what.replace(" nor ", " or ").replace(": ", " ").strip(" .,:(){}")


def _list_clauses(message: str) -> Iterator[tuple[str, str]]:
    """Yield (clause, context) for each clause of a message, where the context also includes the preceding clause.

    Clauses are yielded last to first, because the earlier ones mostly describe what was attempted. Each context is also
    yielded as a clause, because some statements span two clauses.
    """
    clauses = [clause for clause in _CLAUSES.split(message) if clause.strip()]
    for number in range(len(clauses) - 1, -1, -1):
        context = ": ".join(clauses[max(number - 1, 0) : number + 1])
        yield clauses[number], context
        if number:
            yield context, context
