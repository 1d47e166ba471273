"""Derive a remedy from what a message states about a thing that it names, and from who can change this thing.

A remedy needs both, the statement and the name, in one clause. knowledge/statements.toml has the statements. Who can change the thing depends on
who reports it: a cloud, a storage driver, a node or a program.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from functools import lru_cache
from typing import Literal, NamedTuple

from bevel_tui.diagnosis.finding import kubectl
from bevel_tui.diagnosis.knowledge.entries import Entry, load_table
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.messages.quoted_message import Complaint, Remedy
from bevel_tui.diagnosis.object_fields import list_claim_names
from bevel_tui.records.text.shell import quoted


class Reporter(NamedTuple):
    """Who reports a message. `title` names it in a sentence, `node` is where its pod is, and `settings` says where its settings are."""

    role: Literal["cloud", "storage", "node", "object", "program"]
    title: str
    node: str
    settings: str
    command: str


def find_reporter(complaint: Complaint) -> Reporter:
    """Return who reports a message, according to the finding's code."""
    finding = complaint.finding
    node = f"node {complaint.pod.pod_spec.node_name}".strip()
    if finding.code == "SVC-LBPEND":
        settings = f"The value comes from the spec or the annotations on Service {finding.name}, or from the cloud controller manager's settings."
        command = kubectl(finding.namespace, f"get service {quoted(finding.name)} -o yaml")
        return Reporter("cloud", "the cloud provider", node, settings, command)
    if finding.code in {"PVC-PROV", "PVC-RESIZE", "MOUNT-FAIL", "POD-ATTACH"}:
        storage_class = _find_storage_class(complaint)
        if storage_class:
            source = f"StorageClass {storage_class}"
            arguments = f"get storageclass {quoted(storage_class)} -o yaml"
        elif "secrets store" in complaint.text:
            source = "the SecretProviderClass"
            arguments = "get secretproviderclasses -A -o yaml"
        else:
            source = "the pod's volume or its PersistentVolume"
            arguments = "get persistentvolumes -o yaml"
        settings = f"The value comes from {source}, or from the storage driver's settings."
        return Reporter("storage", "the storage system", node, settings, kubectl(None, arguments))
    if finding.code in {"POD-CFG", "POD-START", "POD-SANDBOX", "POD-STATE"}:
        return Reporter("node", node, node, complaint.settings.text, "")
    if finding.kind not in {"Pod", "Job"}:
        title = f"{finding.kind} {finding.name}"
        return Reporter("object", title, node, f"This setting is in {title}.", "")
    settings = complaint.settings.text
    if not complaint.network:
        settings = f"The value comes from {' '.join(complaint.workload)}, or from the program's configuration or input."
    return Reporter("program", "the program", node, settings, complaint.settings.command)


def _find_storage_class(complaint: Complaint) -> str:
    """The StorageClass of the finding's claim, or of the first claim of its pod."""
    finding = complaint.finding
    claims = [finding.name] if finding.kind == "PersistentVolumeClaim" else []
    for claim_name in (*claims, *list_claim_names(complaint.pod)):
        claim = complaint.cluster.find("PersistentVolumeClaim", finding.namespace, claim_name)
        if claim and (storage_class := claim.spec.text("storageClassName")):
            return storage_class
    return ""


#: keys and certificates are no settings: a wrong one is never corrected by hand
_KEYS = LazyRegex(
    r"(?i)\b(?:certificates?|x509|(?:public|private|secret|signing|node)[- ]?keys?|key (?:data|pairs?|file)|key ?store|"
    r"identit(?:y|ies)|signatures?)\b"
)
#: names of resources of AWS, Azure and Google, whose certificates are selected by a setting
_OF_CLOUD = LazyRegex(r"\barn:aws|/subscriptions/|\bprojects/")
#: neither are the contents of a ledger
_LEDGER = LazyRegex(r"(?i)\b(?:blocks?|headers?|transactions?|nonce|state root|votes?)\b")
#: words and names that show that a message is about the input of a program
_SETTING = LazyRegex(
    r"(?i)\b(?:conf(?:ig\w*)?|option|flag|argument|property|parameter|variable|setting|directive|annotation|URL)s?\b|\s--[a-z]|(?-i:\b[A-Z]+_[A-Z_]+\b)"
)
#: settings that disable a protection, and messages that offer a choice of settings
_UNSAFE = LazyRegex(r"(?i)insecure|unsafe")
_CHOICE = LazyRegex(r"(?i)\beither\b")
#: a database has the setting that its client reports, and a failed system call is the cause of the errors after it
_OTHER_CAUSE = LazyRegex(r"SQLException: |\bfailed with error \d+; ")
_CLAUSES = LazyRegex(r"(?<=[^:\d]): |; | - | -- |\. (?=[A-Z])|, (?:but|because|code=)")


def derive_option(complaint: Complaint) -> Remedy | None:
    """Return where to remove an option that the program does not know, or to correct its value."""
    if "tcp://" in complaint.text:  # a Service's variable
        return None
    for statement in load_table("options"):
        what = _find_subject(statement, complaint.text)
        if what:
            settings = complaint.settings
            return Remedy(statement.remedies["other"].fill(what=what, settings=settings.text), settings.command)
    return None


def derive_from_statement(complaint: Complaint) -> Remedy | None:
    """Return the remedy for the innermost clause that states something about a thing with a name."""
    message = complaint.finding.facts.quotation
    if not states_problem(unify_numbers(message)) or _OTHER_CAUSE.search(message):
        return None
    reporter: Reporter | None = None
    for statement, what in find_statements(message):
        reporter = reporter or find_reporter(complaint)
        if statement.needs_setting and reporter.role in {"program", "node"} and not _SETTING.search(message):
            continue
        if _UNSAFE.search(what) or (statement.needs_setting and _CHOICE.search(message)):
            return None
        text = statement.remedies.get(reporter.role, statement.remedies.get("other"))
        if text is not None:
            return Remedy(text.fill(what=what, **reporter._asdict()), reporter.command) if text else None
    return None


#: numbers that are neither status codes nor parts of words. They differ between pods
_NUMBER = LazyRegex(r"(?<![\w.])(?![45]\d\d\b)\d+(?:\.\d+)*")


def unify_numbers(text: str) -> str:
    """Replace the numbers in a message, so that the messages of many pods share a cached result."""
    return _NUMBER.sub(lambda match: "10.10" if "." in match[0] else "10", text)


def states_problem(text: str) -> bool:
    """Whether a line states a problem of a thing that it names."""
    return any(_find_subject(statement, text) for statement in load_table("options")) or bool(find_statements(text))


@lru_cache(maxsize=4096)  # many containers fail with the same message
def find_statements(message: str) -> tuple[tuple[Entry, str], ...]:
    """Return the things of which a message states a problem, each after its statement. The first is the most exact one of the
    innermost clause."""
    if _KEYS.search(message) and not _OF_CLOUD.search(message):
        return ()
    statements: list[tuple[Entry, str]] = []
    for clause, context in _list_clauses(message):
        if not _LEDGER.search(context):
            statements += [(each, what) for each in load_table("statements") if (what := _find_subject(each, clause))]
    return tuple((each, what) for each, what in statements if not _is_explained_symptom(each, message))


def _is_explained_symptom(statement: Entry, message: str) -> bool:
    matches = filter(None, (pattern.search(message) for pattern in statement.patterns))
    return statement.is_symptom and any(map(has_inner_cause, matches))


#: a clause that states a problem of its own
_PROBLEM = LazyRegex(
    r"(?i)\b(?:no|not|cannot|\w+n't|invalid|unknown|unsupported|missing|denied|refused|exceeded|expired|too|timeout|timed out|mismatch|"
    r"only|must|already|disabled|deleted|suspended|rejected|unexpected|malformed|different|loop|required|full)\b"
)
#: what a server has answered, after the status of its response
_BODY = LazyRegex(r"\. (?=Body:|Message:|Errors:)")


def has_inner_cause(match: re.Match[str]) -> bool:
    """Whether the clauses after a match state a problem that its pattern does not cover."""
    ending = _BODY.sub(" ", match.string[match.end() :]).partition("; ")[0].partition(". ")[0]
    clauses = ending.partition(": ")[2]
    return _PROBLEM.search(clauses) is not None and match.re.search(clauses) is None


_WORD = LazyRegex(r"\w{3,}")
#: the rest of the clause in which a match ends, unless it has a number or a remark in brackets
_PLAIN_ENDING = LazyRegex(r"^[^\d(:.;]*(?=[:.;]|$)")


def has_unexplained_words(match: re.Match[str], paraphrase: str) -> bool:
    """Whether a match is followed by a number, a remark or a clause with words that its paraphrase lacks."""
    ending = _PLAIN_ENDING.sub("", match.string[match.end() :])
    return not set(_WORD.findall(ending.lower())) <= set(_WORD.findall(f"{match[0]} {paraphrase}".lower()))


def _find_subject(statement: Entry, clause: str) -> str:
    match = statement.search(clause)
    what = re.sub(r"[\"'`()\[\]]", "", match["what"]) if match else ""
    return what.replace(" nor ", " or ").replace(": ", " ").strip(" .,:(){}")


def _list_clauses(message: str) -> Iterator[tuple[str, str]]:
    """The clauses of a message, each with the clause before it as its context. The last are first, because earlier ones mostly say
    what was attempted. Some statements begin in one clause and end in the next."""
    clauses = [clause for clause in _CLAUSES.split(message) if clause.strip()]
    for number in range(len(clauses) - 1, -1, -1):
        context = ": ".join(clauses[max(number - 1, 0) : number + 1])
        yield clauses[number], context
        if number:
            yield context, context
