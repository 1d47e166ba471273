"""Choose which of a log's error lines a finding should quote."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Sequence
from itertools import takewhile

from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.logs.log_lines import (
    NO_LEVEL,
    WARNING,
    clean_log_lines,
    extract_message,
    find_innermost_cause,
    has_header,
    is_below_warning,
    is_continuation,
    is_error,
    is_failure,
    is_problem_line,
    is_wrapper,
    mask_numbers,
    read_level,
    split_count,
)
from bevel_tui.diagnosis.messages.general_remedies import has_unexplained_words, is_known_error
from bevel_tui.diagnosis.object_fields import quote

#: a name, path, address or number, which shows that a line refers to a specific object
_NAMED = LazyRegex(r"[\"'`/]|\w:\d|\d{3}|\w\.\w+\.\w")
#: maximum number of lines in a message without a level
_MAX_MESSAGE_LINES = 3
#: maximum length of a quotation in characters
_MAX_QUOTATION_LENGTH = 500
#: maximum number of additional errors that a finding quotes
_MAX_OTHER_ERRORS = 2
#: a path, or a name with several parts
_LONG_NAME = LazyRegex(r"[a-z][\w-]+(?:[./_][\w-]+?){2,}\b")
#: length up to which a message is assumed to add nothing to its known meaning
_SHORT_MESSAGE = 45
#: length below which an exception's innermost cause is quoted together with the outer exception
_SHORT_CAUSE = 80

#: a sentence that continues on the next line
_WRAPPED = LazyRegex(r"[A-Z][^:\n]{40,}[a-z,]\n[a-z]+ ")
#: the class of an exception, which does not identify an object
_EXCEPTION = LazyRegex(r"\b[\w.$]*(?:Exception|Error)\b")
_LEADING_CLASS = LazyRegex(r"^[\w.$]+Exception: ")
_LEADING_ERROR = LazyRegex(r"[\w.$]+(?:Exception|Error): ")
#: the contents of a block or transaction, which Besu logs after the reason for rejecting it
_DUMP = LazyRegex(r"0x[0-9a-f]{200,}(?: … [0-9a-f]+)?(?: \(\d+ times\))?$")


def find_main_error(lines: Sequence[str]) -> str:
    """Return the message that best explains a failure, or an empty string if there are no lines.

    This is the innermost cause of an exception, or else the main error together with the context that it needs.
    """
    cause = find_innermost_cause(lines)
    if cause:
        return _add_outer_error(cause, lines)
    entries = _join_continued_lines(lines)
    if not entries:
        return ""
    candidates = _list_candidates(entries)
    known_error = next((line for line in reversed(candidates) if is_known_error(extract_message(line))), None)
    main_error = known_error or candidates[-1]
    parts = {main_error, *_list_context(entries, main_error)}
    if known_error is None:
        parts.update(_list_other_causes(entries, candidates))
    elif read_level(known_error) == 0:  # the error that led to a panic may have more details
        parts.update(_find_error_before(entries, known_error))
    # later errors mostly follow from the first one, but it must not crowd out a known error
    is_short_error = is_error(candidates[0]) and len(candidates[0] + main_error) < _MAX_QUOTATION_LENGTH
    if is_short_error or (known_error is None and _indicates_problem(candidates[0])):
        parts.add(candidates[0])
    return _join_messages([extract_message(line) for line in entries if line in parts])


def _add_outer_error(cause: str, lines: Sequence[str]) -> str:
    """Prefix a short or vague cause, such as "Connection refused", with the outer error that shows what was attempted."""
    outer_errors = [line for line in lines if cause not in line and is_error(line) and not is_wrapper(line)]
    if outer_errors and (_is_vague(cause) or len(cause) < _SHORT_CAUSE):
        return f"{extract_message(find_innermost_cause(outer_errors) or outer_errors[-1]).rstrip('.:')}; {cause}"
    return cause


def _find_error_before(entries: list[str], panic: str) -> list[str]:
    errors = [line for line in entries[: entries.index(panic)] if read_level(line) == 1]
    return errors[-1:] if errors and not is_wrapper(errors[-1]) else []


def describe_other_errors(lines: Sequence[str], message: str) -> str:
    """Return a sentence with the repeated errors that `message` does not quote, most severe first, or "" if there are
    none.

    A running program has no final error, so its most severe one is not necessarily the cause of a problem.
    """
    other_errors: list[str] = []
    for line in sorted(lines, key=lambda each: (is_below_warning(each), -split_count(each)[1])):
        text, count = split_count(quote(extract_message(line)))
        quoted_text = " ".join((message, *other_errors))
        is_quoted = mask_numbers(text).rstrip(".:")[-_SHORT_MESSAGE:] in mask_numbers(quoted_text)
        is_new = count > 1 and not is_quoted and not is_wrapper(line) and not _DUMP.search(line)
        if is_new and len(quoted_text) <= _MAX_QUOTATION_LENGTH and not (other_errors and is_below_warning(line)):
            other_errors.append(f"{text} ({count} times)")
    return f" It also reports: {'; '.join(other_errors[:_MAX_OTHER_ERRORS])}" if other_errors else ""


def describe_single_warnings(lines: Sequence[str], message: str) -> str:
    """Return a sentence with the warnings that `message` does not quote, or "" if there are none."""
    warnings = [warning for warning in map(quote, map(extract_message, lines)) if warning.rstrip(".:") not in message]
    return f" It also warns: {quote('; '.join(warnings))}" if warnings else ""


def _list_context(entries: list[str], error: str) -> list[str]:
    """Return the problem logged just before an error, if the error is vague or both mention the same path or name."""
    position = entries.index(error)
    if position == 0:
        return []
    above = entries[position - 1]
    message = extract_message(error)
    if len(message) < _SHORT_MESSAGE and above.endswith(f": {message.partition(': ')[2]}"):
        return [above]  # that line includes the request's name
    if not _indicates_problem(above) or _is_deprecation(above):
        return []
    is_related = read_level(above) == WARNING and _has_common_name(extract_message(above), message)
    return [above] if is_related or _is_vague(message) else []


def _has_common_name(first: str, second: str) -> bool:
    pairs = ((first, second), (second, first))
    return any(name in other for text, other in pairs for name in _LONG_NAME.findall(text))


def _list_other_causes(entries: list[str], candidates: list[str]) -> list[str]:
    """Return other entries that may contain the cause, for when the last candidate is not recognized."""
    error = candidates[-1]
    position = entries.index(error)
    level = read_level(error)
    above = entries[:position]
    below = entries[position + 1 :]
    if level == NO_LEVEL and not is_wrapper(error):  # no log level marks the line with the cause
        causes = _find_last(candidates, lambda line: is_failure(line) and not is_below_warning(line))
        causes += takewhile(lambda line: not has_header(line), reversed(candidates[-_MAX_MESSAGE_LINES:]))
    else:  # a fatal error may only announce the exit
        causes = _find_last(above, lambda line: level < read_level(line) < WARNING)
        causes += _find_last(below, _LEADING_CLASS.match)
    if level == WARNING:  # the warning may be unrelated to the exception that ended the program
        causes += _find_last(below, _LEADING_ERROR.match)
    if _indicates_problem(error):
        causes += filter(_has_no_level, below[:1])
    return causes


def _find_last(lines: list[str], is_wanted: Callable[[str], object]) -> list[str]:
    return list(filter(is_wanted, lines))[-1:]


def _has_no_level(line: str) -> bool:
    return read_level(line) == NO_LEVEL and not is_below_warning(line)


def _join_messages(messages: list[str]) -> str:
    """Join messages, skipping any that contain only a level or a ruler, or that a later message repeats."""
    kept_messages = [messages[-1]]
    for message in reversed(messages[:-1]):
        shape = mask_numbers(_LEADING_CLASS.sub("", split_count(message)[0]).rstrip(".:"))
        has_words = any(map(str.isalpha, shape)) and not shape.isupper()
        if has_words and not any(shape in mask_numbers(later) for later in kept_messages):
            kept_messages.insert(0, message.rstrip(".:"))
    return "; ".join(kept_messages)


def quote_details(match: re.Match[str], other_lines: Iterable[str]) -> str:
    """Return the log text to quote for a known problem.

    A pattern identifies the problem, but not what the program was trying to do. The quotation therefore consists of the
    matched line, if that adds detail, and the main error in `other_lines`.
    """
    message = extract_message(match.string)
    has_details = len(message) > _SHORT_MESSAGE or has_unexplained_words(match, "")
    messages = [message] if has_details and not is_below_warning(match.string) else []
    other_errors = [
        line
        for line in clean_log_lines(other_lines)
        if is_problem_line(line) and not is_wrapper(line) and not match.re.search(line)
    ]
    if other_errors:
        messages.append(find_main_error(other_errors))
    return "; ".join(map(quote, messages))


def _list_candidates(entries: list[str]) -> list[str]:
    """Return the most severe entries, plus any later failures that have no level."""
    errors = list(filter(_is_specific_error, entries))
    if not errors:
        notable_entries = [line for line in entries if not is_below_warning(line)] or entries
        return _list_lines_below_wrapper(notable_entries) or notable_entries
    level = min(map(read_level, errors))
    most_severe = [line for line in errors if read_level(line) == level]
    later_entries = filter(_has_no_level, entries[entries.index(most_severe[-1]) + 1 :])
    return most_severe + [line for line in later_entries if _indicates_problem(line) or is_known_error(line)]


def _is_specific_error(line: str) -> bool:
    return read_level(line) < NO_LEVEL and not is_wrapper(line) and not _DUMP.search(line)


def _is_deprecation(line: str) -> bool:
    return read_level(line) == WARNING and "deprecated" in line


def _is_vague(message: str) -> bool:
    return not _NAMED.search(_EXCEPTION.sub("", message))


def _indicates_problem(line: str) -> bool:
    return read_level(line) < NO_LEVEL or is_failure(line)


def _list_lines_below_wrapper(entries: list[str]) -> list[str]:
    """Return the lines after the last generic startup failure, which may contain the cause even though they have no
    level.
    """
    wrappers = [number for number, line in enumerate(entries) if is_wrapper(line)]
    return entries[wrappers[-1] + 1 :] if wrappers else []


def _join_continued_lines(lines: Iterable[str]) -> list[str]:
    entries: list[str] = []
    for line in lines:
        if entries and (is_continuation(line) or _WRAPPED.match(f"{entries[-1]}\n{line}")):
            entries[-1] = f"{entries[-1]} {line.strip()}"
        else:
            entries.append(line)
    return entries
