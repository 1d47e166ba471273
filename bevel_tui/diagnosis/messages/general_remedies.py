"""Find a remedy for a message that is not in the knowledge base.

The remedy is either an instruction that the message itself contains, or general advice for that kind of error. Messages
change with each version of a program, but there are only a few kinds of errors: a missing permission, password or
version, a resource that is in use or exhausted, or a mismatch between two sides.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from functools import lru_cache
from itertools import chain

from bevel_tui.diagnosis.knowledge.advice import CONNECT, CONNECT_LOCALLY, INSTRUCTION, KEEP_IDENTITY
from bevel_tui.diagnosis.knowledge.entries import Entry, load_table, match_entries
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.messages.failed_connections import LOCAL_ADDRESS, states_protocol_error
from bevel_tui.diagnosis.messages.match_error_phrases import has_inner_cause, states_problem, unify_numbers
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

#: an instruction to the reader, up to the end of its sentence or of the enclosing quotation
_INSTRUCTION = LazyRegex(
    r"(?i)(?:^|[.;:!,(]\s+|\) (?=please)|(?<=[\d)])\.)(?P<said>(?:to (?:resolve|fix|solve|correct)\b|please\b|make sure\b|ensure\b|"
    r"you (?:must|should|need to)\b|"
    r"(?:use|set|run|add|remove one|reduce|specify|provide|increase|upgrade|enable|install|configure|update|"
    r"(?:call|pass|change|switch|rename|restart|rerun)(?= ))\b(?! (?:of|is|was|to|for|by|failed)\b))(?:\w\(\w*\)|"
    r"[^;]){8,240}?)(?=[.;!)](?:\s|$)|[.!]?\\*[\"'][)\]}]|\.\\*\"|\" \w+=|\s\[|$)"
)
#: links, hashes and counts in brackets, which interrupt an instruction
_ASIDE = LazyRegex(r" \([^()]*(?:https?://|\d times|\b[0-9A-Fa-f]{32,})[^()]*\)")
#: instructions that are truncated, refer to other sources, are mere guesses, or are meant for client developers
_UNHELPFUL = LazyRegex(
    r"(?i)…|\bwas properly\b|\bconsider \w+ing it$|\bvalid \w+ instance\b|https?://|(?:properly|"
    r"correctly) (?:configured|set up)$|configured (?:properly|correctly)$|--help|more information|"
    r"correct access rights|has been successfully (?:defined|instantiated)|client token|\bunsure\b|\bthe logs?\b|"
    r"\b(?:see|visit|refer|contact|report|support)\b|^(?:please )?(?:try again|retry|apply your changes)\b|"
    r"installed correctly|^please (?:double.)?(?:check|verify|review)\b|\bif you(?:'re| are| understand)\b"
)
#: a condition or a list of alternatives, which means that the following instruction may not apply
_CONDITION = LazyRegex(r"\bIf [^.;]+, $|(?i:\bpossible (?:solutions|causes|reasons|fixes)\b)")
#: failure reports that start with a verb but are not instructions
_REPORT = LazyRegex(r"(?i)\b(?:error|refused|denied|failed|failure|not ready|timed out|exceeded|cannot|could not)\b")
#: verbs that, mostly in lower case, can also describe what a program attempted: "configure interface: no such device",
#: "install retries exhausted"
_ATTEMPT = LazyRegex(
    r"(?:set|run|add|increase|upgrade|enable|install|configure|update|verify|(?i:call|pass|change|switch|rename|restart|rerun))\b"
)
#: an article, option, function or quoted name after the verb, which distinguishes an instruction from an attempt
_OBJECT = LazyRegex(r"\w+ (?:(?:the|an?|your|it|that)\b|[-\"'`]|\S+(?:=| to |\w\())")
#: messages about actions that could lose data or disable a safeguard against that
_HARMFUL = LazyRegex(
    r"(?i)unrecoverable|own risk|GODEBUG|\bWARN\b.*deprecated|\binitial-registration\b|\b(?:re-?)?(?:register|"
    r"enrol\w*|generate)\b.{0,40}\b(?:node|keys?|certificates?|identity|again)\b|data loss|\bwarning\b|--force|"
    r"--purge|\b(?:disable|skip|ignore|bypass|insecure|unsafe|nolock|verify none)\b|"
    r"\b(?:delete|remove|wipe|purge|reset|clear|prune|format)\b(?:\s+\w+){0,3}?\s+(?:data\w*|database|chain\w*|"
    r"ledgers?|volumes?|claims?|director\w+|folders?|keys?\w*|wallets?|state)\b"
)
#: instructions to recreate an identity or a ledger
_RECREATE = LazyRegex(
    r"(?i)\b(?:re-?)?(?:enroll?|register)|\b(?:create|generate|init)\w*keys?\b|\b(?:create|generate|"
    r"init\w*)\b.{0,40}\b(?:keys?|certificates?|identity|wallet|key ?store)\b|"
    r"\bre-?(?:sync|create|init)|purge|removedb|\brm -|from scratch|different data director|\b(?:delete|remove) (?:it|them)\b"
)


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
def find_remedy(message: str) -> Remedy:
    """Return a remedy for a message, or an empty one if it has neither an instruction nor a known kind of error.

    The remedy never repeats an instruction that could lose data, and never suggests replacing a lost key or identity.
    """
    text = without_envelopes(message)
    if _IDENTITY.search(text) and _LOST.search(text) and not _KEY_SETTING.search(text):
        return KEEP_IDENTITY
    known_errors = find_error_kinds(text)
    first_error = next(known_errors, None)
    if (
        first_error is not None and "right" in first_error[1]
    ):  # a missing permission is more specific than an instruction
        return first_error[0].remedy.fill(**first_error[1])
    instruction = _find_instruction(text)
    if instruction:
        return INSTRUCTION + f" {instruction}."
    for error_kind, parts in chain((first_error,) if first_error else (), known_errors):
        if error_kind.remedy is not CONNECT:
            return error_kind.remedy.fill(**parts)
        if _is_about_connection(text):
            return CONNECT_LOCALLY if LOCAL_ADDRESS.search(text) else CONNECT
    return Remedy()


def _find_instruction(text: str) -> str:
    """Return the first instruction in a message that is safe to follow, or an empty string if there is none."""
    for match in _INSTRUCTION.finditer(_ASIDE.sub("", text)):
        instruction = match["said"].strip(" \"'")
        before = match.string[: match.start("said")]
        if _is_attempt(instruction, before) or _CONDITION.search(before) or _HARMFUL.search(text):
            continue
        if not any(pattern.search(instruction) for pattern in (_UNHELPFUL, _REPORT, _RECREATE)):
            return _close_bracket(instruction, match)
    return ""


def _is_attempt(instruction: str, before: str) -> bool:
    is_clause = ": " in instruction or before.rstrip().endswith(":")
    return bool(_ATTEMPT.match(instruction)) and (is_clause or not _OBJECT.match(instruction))


def _close_bracket(instruction: str, match: re.Match[str]) -> str:
    """Complete an instruction that was cut off inside its own parentheses."""
    if instruction.count("(") <= instruction.count(")"):
        return instruction
    return instruction + re.split(r"[.;!](?:\s|$)", match.string[match.end("said") :])[0]


def _is_about_connection(text: str) -> bool:
    """Return whether a message is about a failed connection to a specific address."""
    return bool(
        _NETWORK.search(text) and _REMOTE_ADDRESS.search(_SOURCE_FILE.sub("", text)) and not states_protocol_error(text)
    )


def is_known_error(text: str) -> bool:
    """Return whether there may be a remedy for a message."""
    return _is_known_shape(unify_numbers(text))


@lru_cache(maxsize=4096)
def _is_known_shape(text: str) -> bool:
    return any(match_entries(load_table("errors"), text)) or states_problem(text)


def find_error_kinds(text: str) -> Iterator[tuple[Entry, dict[str, str]]]:
    """Yield the kinds of error that a message matches, most specific first, each with its pattern's named groups."""
    for kind, match in match_entries(load_table("errors"), text):
        if not (kind.is_symptom and has_inner_cause(match)):
            yield kind, {key: value for key, value in match.groupdict().items() if value}
