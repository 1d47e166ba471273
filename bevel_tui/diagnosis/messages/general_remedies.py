"""Find the remedy for a known kind of error, such as a missing permission or an exhausted resource.

Any other message is only quoted. That includes its own instructions, which may not apply or may lose data.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from functools import lru_cache

from bevel_tui.diagnosis.knowledge.advice import CONNECT, CONNECT_LOCALLY, KEEP_IDENTITY
from bevel_tui.diagnosis.knowledge.entries import Entry, load_table, match_entries
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.messages.failed_connections import LOCAL_ADDRESS, states_protocol_error
from bevel_tui.records.remedy import Remedy

#: wrapper text that identifies who reports a message rather than what is wrong [apimachinery: api/errors; helm:
#: pkg/action; gRPC]
_ENVELOPES = LazyRegex(
    r"""\b[\w.]+ "[^"]*" is (?:forbidden|invalid): (?!User )|\b(?:Upgrade|Release|Rollback) "[^"]*" failed: |"""
    r"""\b(?:INSTALLATION|UPGRADE|ROLLBACK) FAILED: |\badmission webhook "[^"]*" denied the request: |"""
    r"""\brpc error: code = \w+ desc = |\?timeout=\w+"""
)
#: keys and identities, which are irreplaceable because other nodes recognize a component only by them
_IDENTITY = LazyRegex(
    r"(?i)\b(?:private[- ]?key|key ?material|(?:legal|node|signing|validator|network)[- ]?(?:identity|key)|key ?store|"
    r"wallet(?! item)|authority key)(?:NotFound)?\b|\bKeysNotFound"
)
#: Signs that the key itself is not lost: only its setting is missing, or a request refers to a different key. Java's
#: KeyStoreException means an unknown format.
_KEY_SETTING = LazyRegex(
    r"(?i)pass(?:word|phrase)|--[\w-]*(?:key|identity|wallet)|\b(?:option|flag|argument|propert(?:y|ies)|parameter|"
    r"variable)\b|KeyStoreException: \w+ not found|permission denied|recipient key|searching for private key|"
    r"plugin"
)
_LOST = LazyRegex(
    r"(?i)KeyNotFound|\b(?:not found|no such|does(?:n't| not) exist|missing|lost|cannot (?:find|load|read)|"
    r"could not (?:find|load|read)|does not have|no (?:\w+ ){1,3}key|undefined)\b"
)
_FIX_JOB = Remedy("Fix the first error in the Job's log, because the later ones may follow from it. Then deploy again.")


def without_envelopes(message: str) -> str:
    """Remove the wrapper text that only identifies who reports a message, unless nothing else would be left."""
    text = " ".join(message.split())
    return _ENVELOPES.sub("", text) or text


#: the address or name of another program
_REMOTE_ADDRESS = LazyRegex(r"://|\d{1,3}(?:\.\d{1,3}){3}|\w\.[a-z][\w.-]*\w(?::\d|\b)|\w:\d{2,5}\b|\b[Pp]ort \d")


#: source code locations, which look like addresses
_SOURCE_FILE = LazyRegex(r"\S+\.(?:go|java|kt|py|js|rs|erl)\b(?::\d+)*|\bline:\d+")
#: words that indicate a network problem, since locks, processes and queries can also time out
_NETWORK = LazyRegex(r"(?i)conn|dial|://|\b(?:tcp|udp|i/o|route|unreachable|ETIMEDOUT|EHOSTUNREACH)\b")


@lru_cache(maxsize=4096)  # many containers fail with the same message
def find_remedy(message: str, *, is_job: bool = False) -> Remedy:
    """Return a remedy for a message, or an empty one if it is not a known kind of error.

    The remedy never suggests replacing a lost key or identity.
    """
    text = without_envelopes(message)
    if _IDENTITY.search(text) and _LOST.search(text) and not _KEY_SETTING.search(text):
        return KEEP_IDENTITY
    for error_kind, parts in find_error_kinds(text):
        if is_job and error_kind.is_about_node:
            return _FIX_JOB
        if error_kind.remedy is not CONNECT:
            return error_kind.remedy.fill(**parts)
        if _is_about_connection(text):
            return CONNECT_LOCALLY if LOCAL_ADDRESS.search(text) else CONNECT
    return Remedy()


def _is_about_connection(text: str) -> bool:
    """Return whether a message is about a failed connection to a specific address."""
    return bool(
        _NETWORK.search(text) and _REMOTE_ADDRESS.search(_SOURCE_FILE.sub("", text)) and not states_protocol_error(text)
    )


def is_known_error(text: str) -> bool:
    """Return whether there may be a remedy for a message."""
    return _is_known_shape(_unify_numbers(text))


@lru_cache(maxsize=4096)
def _is_known_shape(text: str) -> bool:
    return any(match_entries((*load_table("errors"), *load_table("options")), text))


def find_error_kinds(text: str) -> Iterator[tuple[Entry, dict[str, str]]]:
    """Yield the kinds of error that a message matches, most specific first, each with its pattern's named groups."""
    for kind, match in match_entries(load_table("errors"), text):
        if not (kind.is_symptom and has_inner_cause(match)):
            yield kind, {key: value for key, value in match.groupdict().items() if value}


#: numbers that may differ between pods, excluding HTTP status codes and digits within words
_NUMBER = LazyRegex(r"(?<![\w.])(?![45]\d\d\b)\d+(?:\.\d+)*")


def _unify_numbers(text: str) -> str:
    """Replace the numbers in a message, so that the messages of many pods share a cached result."""
    return _NUMBER.sub(lambda match: "10.10" if "." in match[0] else "10", text)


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
